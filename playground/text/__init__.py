"""Formats text for people: phrases, values, and documents for the terminal, Markdown and HTML.

`phrases` has names, counts and times as parts of sentences, and `values` formats any Python value. A report is a
`document`, which `console`, `markdown` and `html` render. `layout` pads and wraps plain text, `pages` fills in
templates, and `svg` draws. All of them escape text that comes from outside.

Nothing here knows about clusters.
"""

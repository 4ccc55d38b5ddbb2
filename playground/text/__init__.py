"""Formats text for people: phrases, values, terminal output, Markdown, HTML and SVG.

`phrases` has names, counts and times as parts of sentences, and `values` formats any Python value. `console`,
`markdown`, `pages` and `svg` each write one format, and escape all text that comes from outside.

Nothing here knows about clusters.
"""

"""Textual's widgets that the screen is made of.

Start with `part`, which shows a canvas, and `parts`, which holds one for each part of the view. `console`, `keybar` and
`tutor` take the user's input. A widget is given what it shows, and knows neither a run nor a system.
"""

"""Cells, glyphs and colours: what every picture is drawn with.

Start with `canvas`, a rectangle of the cells in `paper`. `glyphs` and `theme` give each symbol and each colour one
meaning, and `style` chooses among them. This is the screen's lowest layer, and it knows no running cluster.
"""

"""Frames: everything on the screen at one moment, as values. `tui.capture` builds them from a world."""

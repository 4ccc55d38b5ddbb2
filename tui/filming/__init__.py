"""The dashboard's pictures without a terminal: the tiles of exported pages, and the animation of the tour."""

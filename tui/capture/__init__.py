"""Observes a world, and builds its frames with the help of each system's pane."""

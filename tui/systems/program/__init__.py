"""Users' programs on the screen."""

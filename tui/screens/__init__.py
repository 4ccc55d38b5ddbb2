"""The main screen, the windows that show more of its cluster, and the controllers that open them."""

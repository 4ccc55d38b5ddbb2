"""The views of the main screen: each arranges its own widgets between the top line and the status line."""

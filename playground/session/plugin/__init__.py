"""The plug-in API: what a system provides (`system`), and where the playground finds it (`registry`)."""

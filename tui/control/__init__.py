"""The controllers of the main screen. Each has one concern, and the actions of the keys that belong to it."""

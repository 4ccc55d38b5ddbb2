"""Runs as things to move in and to compare: keyframes, branches, differences, and runs as lines and scenarios."""

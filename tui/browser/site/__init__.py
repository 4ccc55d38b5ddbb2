"""Writes the static folder. This runs on the computer of whoever publishes it, never in the page.

Start with `folder`. `packages` fetches what others have written, `bundle` packs the Python files, and `course` adds a
teacher's own lessons and scenarios.
"""

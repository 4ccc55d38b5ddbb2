"""Writes the static folder. This runs on the computer of whoever publishes it, never in the page.

Start with `folder`. `packages` fetches what others have written, and `bundle` packs the Python files.
"""

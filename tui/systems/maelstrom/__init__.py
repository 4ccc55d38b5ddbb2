"""How servers that people write themselves are shown.

Start with `display`, which is all of it. It knows nothing about the user's algorithm, and shows only what the nodes
report and send.
"""

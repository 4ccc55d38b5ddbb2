"""Load balancers and their workers on the screen.

`frame` reads the machines, and `tile` draws the queues and compares the policies. Start with `display`, which is all
that the rest of the screen knows.
"""

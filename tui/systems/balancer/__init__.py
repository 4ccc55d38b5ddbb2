"""Load balancers and their workers on the screen.

`tile` reads the machines, draws the queues and compares the policies. Start with `display`, which is all that the rest
of the screen knows.
"""

"""Files, tables, the terminal, signals, processes and the sandbox: what comes from outside, and what goes there.

This is the lowest layer, and it knows nothing about clusters.
"""

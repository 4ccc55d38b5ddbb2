"""Files, tables, the terminal, signals, processes and the sandbox: what comes from outside, and what goes there.

Start with `errors`, which separates bad input from a bug. A file that a user names is read through `input_file` and
written through `output_file`. `ranges` bounds the numbers in it, and `escaping` makes its texts safe to print.
`deadline` ends work for which a command has no more time.

This is the lowest layer, and it knows nothing about clusters.
"""

"""The bodies of the commands: they call the lower layers, print the results and choose the exit code.

A module here mostly has the name of its command, and is imported only when that command runs. Start with `run`. The
commands that take a scenario or a saved run get it from `opening`.

The options are declared one folder up. Whatever the screen or the pytest plugin needs too belongs in a lower layer.
"""

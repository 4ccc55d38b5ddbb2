"""The keeper on the screen.

`ensemble` reads the servers and the clients. `tile` draws them, with the tree of `znodes` and the latest transactions.
Start with `display`, which is all that the rest of the screen knows, then read `tile`.
"""

"""Single-decree Paxos on the screen.

`tile` draws the proposers and the acceptors, and says what has been chosen. Start with `display`, which is all that the
rest of the screen knows.
"""

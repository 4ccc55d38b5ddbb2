"""Raft on the screen.

`tile` reads the servers' logs, and draws them in the picture that Multi-Paxos shares (`tui.systems.log_picture`). Start
with `display`, which is all that the rest of the screen knows.
"""

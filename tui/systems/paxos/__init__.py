"""Multi-Paxos on the screen.

`tile` reads the slots, and draws them in the picture that Raft shares (`tui.systems.log_picture`). Start with
`display`, which is all that the rest of the screen knows.
"""

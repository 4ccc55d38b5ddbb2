"""The wording that replicated logs share.

The files have the names of those that build on them in each system's narration. Beside them, `quorum_write` tells the
way of a write to a quorum, and `raft_chapter` also serves the broker's controllers.
"""

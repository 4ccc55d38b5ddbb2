"""The details that a lesson's page can leave out of the screen, by the words of its `hide` line."""

from typing import Literal, get_args

Detail = Literal[
    "terms", "votes", "pre-votes", "timers", "logs", "commit", "match",
    "tree", "sessions", "stat", "zxids", "acls", "statistics",
    "notes", "captions", "status", "story",
    "table", "promises", "brokers", "clients", "messages", "steps",
]  # fmt: skip

DETAILS: tuple[Detail, ...] = get_args(Detail)

SPOILERS: frozenset[Detail] = frozenset({"notes", "captions", "status"})
"""They say what the cluster can or will do, so they are left out while a question is open."""

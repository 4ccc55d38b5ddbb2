"""The rules that the notes of single-decree Paxos cite. Ids never change: lessons and translations refer to them.

Sections are those of "Paxos Made Simple" (Lamport 2001).
"""

from __future__ import annotations

from algorithms.machine import Rule

NEXT_SERVER = Rule(
    "synod.2.1", "Paxos Made Simple 2.1", "@ get[s] no response from {silent} and [retries|retry] on {server}."
)
"""A client that gets no answer asks the next server."""
PHASE_1A = Rule(
    "synod.2.2.1a", "Paxos Made Simple 2.2, phase 1 (a)", "@ start[s] ballot {ballot} and send[s] Prepare requests."
)
"""A proposer asks the acceptors to promise a new ballot."""
P1A = Rule(
    "synod.2.2.p1a",
    "Paxos Made Simple 2.2, P1a",
    "@ reject[s] {candidate}'s ballot {ballot}, having already promised the higher ballot {promised}.",
)
"""An acceptor that has promised a higher ballot refuses a lower one."""
P2C = Rule(
    "synod.2.2.p2c",
    "Paxos Made Simple 2.2, phase 2 (a)",
    "@ must propose {value} in ballot {ballot}: the responses from {acceptors} show that {value} was already "
    "accepted in ballot {accepted}.",
)
"""A proposer must take the value of the highest proposal that was reported to it."""
FREE_CHOICE = P2C.worded("@ may propose {value} in ballot {ballot}, because {acceptors} reported no accepted value.")
CHOSEN = Rule(
    "synod.2.3.chosen",
    "Paxos Made Simple 2.3",
    "@ learn[s] that {value} is chosen: {acceptors} accepted it in ballot {ballot}.",
)
"""A value that a quorum has accepted in one ballot is chosen."""
FIND_OUT = Rule(
    "synod.2.3.find_out",
    "Paxos Made Simple 2.3",
    "@ propose[s] {value} again: some servers accepted {value} earlier, but @ cannot tell whether a quorum did.",
)
"""If the acceptors' answers do not show whether a value is chosen, a new proposal does."""
OVERTAKEN = Rule(
    "synod.2.4",
    "Paxos Made Simple 2.4",
    "@ learn[s] that {reason}, because ballot {promised} has started. @ will back off and retry with a higher ballot.",
)
"""A proposer whose ballot was overtaken tries a higher one."""
OVERTAKEN_WITHOUT_BACKOFF = OVERTAKEN.worded(
    "@ learn[s] that {reason}, because ballot {promised} has started. @ [retries|retry] with a higher ballot."
)
REJECTED = OVERTAKEN.worded("{other} has rejected ballot {ballot}")
PASSED = OVERTAKEN.worded("ballot {ballot} has been preempted")

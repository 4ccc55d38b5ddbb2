"""Ballots and quorums, on which single-decree Paxos (`synod`) and Multi-Paxos (`paxos`) both rest."""

from __future__ import annotations

from algorithms.machine import Record


class Ballot(Record, frozen=True, order=True):
    """A proposal's number: `round` (from 1) decides, then the proposer's name.

    The name makes ballots of two proposers different, as "Paxos Made Simple" demands in section 2.2.
    """

    round: int
    proposer: str

    def __str__(self) -> str:
        return f"{self.round}.{self.proposer}" if self.round else "-"


NO_BALLOT = Ballot(0, "")
"""Below every ballot that is ever proposed."""


class Quorums(Record, frozen=True):
    """How many acceptors make a quorum of phase 1, and how many one of phase 2.

    Paxos is safe if each quorum of phase 1 shares an acceptor with each of phase 2: a proposer that completes phase 1
    then hears of every value that may have been chosen. Two quorums of the same phase need not intersect, so majorities
    are not the only choice (Howard, Malkhi, Spiegelman 2016, "Flexible Paxos").
    """

    phase_1: int
    phase_2: int


def quorums_of(acceptors: int, phase_1: int = 0, phase_2: int = 0) -> Quorums:
    """The quorum sizes among `acceptors` acceptors; 0 is a majority."""
    majority = acceptors // 2 + 1
    return Quorums(phase_1 or majority, phase_2 or majority)


def why_broken(acceptors: int, quorums: Quorums) -> str:
    """Why these sizes are unsafe, or can never be reached; empty if they are sound."""
    for phase, size in ((1, quorums.phase_1), (2, quorums.phase_2)):
        if not 1 <= size <= acceptors:
            return f"a phase {phase} quorum of {size} is impossible with {acceptors} acceptors"
    one = quorums.phase_1
    two = quorums.phase_2
    if one + two > acceptors:
        return ""
    apart = f"quorums of {one} (phase 1) and {two} (phase 2) need not intersect among {acceptors} acceptors"
    return f"{apart}: their sum must be at least {acceptors + 1}"

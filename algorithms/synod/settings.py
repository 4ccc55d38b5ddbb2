"""The settings of single-decree Paxos: of its servers, and of their clients. Times are microseconds."""

from __future__ import annotations

from algorithms.ballots import Quorums, quorums_of
from algorithms.machine import Microseconds, Record


class SynodSettings(Record, frozen=True):
    """The defaults are majorities, and proposers that back off for each other."""

    phase_1_quorum: int = 0
    """Promises required to start phase 2; 0 means a majority."""
    phase_2_quorum: int = 0
    """Acceptances required to choose a value; 0 means a majority. Any two sizes whose sum exceeds the number of
    acceptors are safe (Howard, Malkhi, Spiegelman 2016, "Flexible Paxos")."""
    allow_broken_quorums: bool = False
    """Accept quorum sizes whose sum is too small. Two values can then be chosen. For lessons."""
    backoff: bool = True
    """A proposer whose ballot was preempted waits for a random time. If off, it retries immediately, and two proposers
    can duel indefinitely (Paxos Made Simple 2.4)."""
    backoff_shortest: Microseconds = 20_000
    """The minimum backoff of a preempted proposer."""
    backoff_longest: Microseconds = 200_000
    """The maximum backoff of a preempted proposer."""
    retry_timeout: Microseconds = 100_000
    """How long a proposer waits before it retries the acceptors that have not responded, and how long a learner waits
    for the acceptors when it serves a client's request."""
    learn_interval: Microseconds = 500_000
    """How often a learner that knows of a proposal but of no chosen value polls the acceptors; 0 means never."""

    def quorums(self, acceptors: int) -> Quorums:
        """The quorum sizes of both phases, for this many acceptors."""
        return quorums_of(acceptors, self.phase_1_quorum, self.phase_2_quorum)


class SynodClientSettings(Record, frozen=True):
    """How long a client waits for servers."""

    try_timeout: Microseconds = 500_000
    """How long one server may take to respond before the client tries the next one, or the same one again if the
    command named it."""
    request_timeout: Microseconds = 2_000_000
    """How long the client retries before it gives up."""

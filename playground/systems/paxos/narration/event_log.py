"""The events of Multi-Paxos in the event log: their sorts, and its chapter of `playground events`."""

from typing import ClassVar

from algorithms.paxos import rules
from playground.model import Chapter, Sort, rules_in
from playground.systems.replicated import ReplicatedLog

PAXOS = Chapter(
    "paxos",
    rules_in(rules),
    "Multi-Paxos. A ballot is like a Raft term, and is written as round.proposer: 2.n1 is round 2, started by "
    "n1. A slot is a position in the log, and an acceptor is a voting server. An acceptor that promises a "
    "ballot rejects all lower ones. A value is chosen (committed) once a quorum has accepted it. A new "
    "configuration (a new set of acceptors) takes effect with a delay: if it is chosen in slot 12, it may "
    "apply from slot 20 on.",
    {
        "chosen": "no-op",
        "proposed": "put k1 blue",
        "earlier": 11,
        "holes": (10, 11),
        "slots": "slots 9-12",
        "start": 20,
    },
)


class PaxosLog(ReplicatedLog):
    chapters = (PAXOS, *ReplicatedLog.chapters)
    routine_under_load = (*ReplicatedLog.routine_under_load, rules.TAKE_SNAPSHOT)
    notes: ClassVar = {
        rules.PRE_PREPARE: Sort.ELECTION, rules.PHASE_1A: Sort.ELECTION, rules.LEAD: Sort.LEADER,
        rules.HOLES: Sort.MOVE, rules.CHOSEN: Sort.COMMIT, rules.LEARN: Sort.COMMIT, rules.CATCH_UP: Sort.COMMIT,
    }  # fmt: skip
    steps_down = (rules.CHECK_QUORUM, rules.REMOVED, rules.PHASE_1B, rules.OUTSIDER, rules.P1A, rules.FOLLOW)

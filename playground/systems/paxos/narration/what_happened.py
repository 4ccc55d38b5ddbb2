"""What a Multi-Paxos service goes through: the sorts of its events, and its story."""

from __future__ import annotations

from typing import ClassVar

from algorithms.paxos import rules
from algorithms.paxos.messages import Prepare, PrePrepare, PrePromise, Promise, TakeOver
from playground.session.events.chapter import Chapter, rules_in
from playground.session.events.happening import Sort
from playground.status.election_story import ElectionNarrator
from playground.systems.replicated.narration.event_log import ReplicatedLog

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


class PaxosNarrator(ElectionNarrator):
    cues = (rules.PRE_PREPARE, rules.PHASE_1A, rules.LEAD, rules.CHECK_QUORUM, rules.FOLLOW, rules.CHANGE_DONE)
    episodes: ClassVar = dict.fromkeys((PrePrepare, PrePromise, Prepare, Promise, TakeOver), "election")

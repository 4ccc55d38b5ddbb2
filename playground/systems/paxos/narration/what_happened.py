"""The lines of Multi-Paxos under "what happened"."""

from typing import ClassVar

from algorithms.paxos import rules
from algorithms.paxos.messages import Prepare, PrePrepare, PrePromise, Promise, TakeOver
from playground.health import ElectionNarrator


class PaxosNarrator(ElectionNarrator):
    cues = (rules.PRE_PREPARE, rules.PHASE_1A, rules.LEAD, rules.CHECK_QUORUM, rules.FOLLOW, rules.CHANGE_DONE)
    episodes: ClassVar = dict.fromkeys((PrePrepare, PrePromise, Prepare, Promise, TakeOver), "election")

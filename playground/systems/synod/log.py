"""What the event log learns from the turns of single-decree Paxos."""

from __future__ import annotations

from collections import deque
from typing import ClassVar

from algorithms.ballots import Ballot
from algorithms.synod import messages as synod
from algorithms.synod import rules
from nodes.observation import Turn
from playground.session.events.happening import Sort
from playground.session.events.service_log import ServiceLog
from playground.systems.synod.sentences import SYNOD

MAX_BALLOTS = 64


class SynodLog(ServiceLog):
    """Remembers the latest ballots. A ballot counts once, however many acceptors it is sent to."""

    sentences = SYNOD
    notes: ClassVar = {rules.PHASE_1A: Sort.ELECTION, rules.CHOSEN: Sort.EPOCH}

    def __init__(self) -> None:
        super().__init__()
        self.ballots: deque[Ballot] = deque(maxlen=MAX_BALLOTS)
        self.begun = 0
        self.on_send[synod.Prepare] = self.prepares

    def prepares(self, _: Turn, __: str, message: synod.Prepare) -> None:
        """A proposer sends Prepare."""
        if message.ballot not in self.ballots:
            self.ballots.append(message.ballot)
            self.begun += 1

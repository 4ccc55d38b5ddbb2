"""The sorts of the events of single-decree Paxos, and its story."""

from collections import deque
from typing import Any, ClassVar

from algorithms.ballots import Ballot
from algorithms.machine import counted
from algorithms.synod import messages as synod
from algorithms.synod import rules
from algorithms.synod.view import SynodView
from nodes.observation import Turn
from playground.health import Health, Narrator, cites
from playground.io import brief
from playground.model import Chapter, Sort, rules_in
from playground.system_api import ServiceNotes
from playground.systems.synod.state import LONGEST_VALUE, SynodState
from playground.text import they

SYNOD = Chapter(
    "synod",
    rules_in(rules),
    "Single-decree Paxos: the servers agree on one value, such as red. A ballot is one attempt to get a value "
    "chosen, and is written as round.proposer: 2.n5 is round 2, started by n5. A server that promises a ballot "
    "rejects all lower ones. A value is chosen once a quorum of servers has accepted it.",
    {"accepted": "1.n2"},
    of_clients=(rules.NEXT_SERVER,),
)


MAX_BALLOTS = 64


class SynodLog(ServiceNotes):
    """Remembers the latest ballots. A ballot counts once, however many acceptors it is sent to."""

    chapters = (SYNOD,)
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


class SynodNarrator(Narrator):
    """Tells of ballots, of values that a proposer must adopt, and of the choice."""

    cues = (rules.PHASE_1A, rules.P2C, rules.CHOSEN)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._chosen: tuple[str, ...] = ()

    def narrate(self, state: SynodState, turn: Turn | None) -> None:
        if turn is not None and (view := state.views.get(turn.node)):
            self._tell_proposer(turn, view)
        for value in (choice for choice in state.chosen if choice not in self._chosen):
            self._tell_choice(state, value)
            self.timeline.memory = self._chosen = (*self._chosen, value)

    def _tell_proposer(self, turn: Turn, view: SynodView) -> None:
        name = turn.node
        if cites(turn, rules.PHASE_1A) and view.phase == "prepare":
            why = "to find out whether a value is chosen" if cites(turn, rules.FIND_OUT) else "and asks for promises"
            self.say(f"{name} begins ballot {view.ballot} {why}.", (name,))
        elif cites(turn, rules.P2C) and view.proposing is not None:
            value = brief(view.proposing, LONGEST_VALUE)
            what = f"proposes {value}"
            if view.wanted != view.proposing:
                what = f"must propose {value}, which an acceptor has accepted before"
            self.say(f"{name} has {counted(len(view.promises), 'promise')} and {what}.", (name,))

    def _tell_choice(self, state: SynodState, value: str) -> None:
        votes = ((ballot, names) for (ballot, vote_value), names in state.votes.items() if vote_value == value)
        ballot, names = max(votes, key=lambda vote: len(vote[1]), default=(None, []))
        how = ""
        if len(names) >= state.quorums.phase_2:
            how = f": {they(names, 'has', 'have', 5)} accepted it in ballot {ballot}"
        word, health = ("chosen too", Health.DOWN) if self._chosen else ("chosen", Health.OK)
        self.say(f"The value {brief(value, LONGEST_VALUE)} is {word}{how}.", names, health, is_outcome=True)

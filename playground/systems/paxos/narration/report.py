"""The report's section on a Paxos log, and what a session records for it. Times are true us."""

from algorithms.ballots import Ballot
from algorithms.machine import Received, Record, Send
from algorithms.paxos.messages import Accept, Prepare, Refused
from algorithms.paxos.view import PaxosView
from algorithms.replicated.messages import NoOp
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.health import Timeline
from playground.system_api import Section
from playground.systems.replicated import log_views, vacancy_section

TELLING = frozenset((Accept, Prepare))
"""The types of messages that give information."""


class PaxosLedger:
    """Records the ballots that were started, and the slots that were filled with no-ops."""

    sees_only_servers = True

    def __init__(self, world: World, service: str) -> None:
        self._world = world
        self._service = service
        self.prepared: dict[Ballot, None] = {}
        """The ballots that were sent to others. A cluster of one sends none."""
        self.no_ops: dict[int, None] = {}
        """Slots that a leader has filled with a no-op."""
        self.refused = 0

    @property
    def led(self) -> list[tuple[int, Ballot]]:
        """When each leader began to lead."""
        return [
            (leadership.since, Ballot(leadership.term, leadership.node))
            for leadership in Timeline.of(self._world, self._service).elected
        ]

    def observe(self, observation: Observation) -> None:
        if type(observation) is not Turn or observation.service != self._service:
            return
        if type(observation.event) is Received and type(observation.event.message) is Refused:
            self.refused += 1
        for effect in observation.effects:
            if type(effect) is Send and type(effect.message) in TELLING:
                self._sent(effect.message)

    def _sent(self, message: Record) -> None:
        if type(message) is Prepare:
            self.prepared[message.ballot] = None
        elif type(message) is Accept:
            for slot, value in enumerate(message.values, message.first_slot):
                if type(value) is NoOp:
                    self.no_ops[slot] = None


MOST = 6
"""The maximum number of leaders in the report."""


class PaxosFacts(Record, frozen=True):
    """The facts about one service."""

    leaders: int
    ballots: int
    """The number of ballots that were started."""
    highest_ballot: str
    refused: int
    chosen: int
    """The number of slots known to be chosen, according to the server that knows most."""
    no_ops: int


def section_of(world: World, service: str, ledger: PaxosLedger) -> Section:
    """The section at the end of a run."""
    views = [view for view in log_views(world, service).values() if isinstance(view, PaxosView)]
    ballots = {*ledger.prepared, *(ballot for _, ballot in ledger.led)}
    highest = str(max(ballots)) if ballots else "-"
    chosen = max((view.commit_index for view in views), default=0)
    facts = PaxosFacts(len(ledger.led), len(ballots), highest, ledger.refused, chosen, len(ledger.no_ops))
    vacancy = vacancy_section(world, service)
    lines = (_leaders(ledger), _slots(facts), *(vacancy.lines if vacancy else ()))
    return Section(service, tuple(filter(None, lines)), facts, (lines[0], *lines[2:]))


def _leaders(ledger: PaxosLedger) -> str:
    if not ledger.led:
        return "no server ever became the leader"
    shown = [f"{ballot.proposer} (ballot {ballot}, from {at / SECOND:.3f} s)" for at, ballot in ledger.led[:MOST]]
    more = f" and {len(ledger.led) - MOST} more" if len(ledger.led) > MOST else ""
    return f"leaders: {', '.join(shown)}{more}"


def _slots(facts: PaxosFacts) -> str:
    holes = f", {facts.no_ops} of them filled with a no-op" if facts.no_ops else ""
    return f"{facts.chosen:,} slots chosen{holes}; {facts.ballots} ballots started, {facts.refused} refusals"

"""The report's section on single-decree Paxos: what was chosen, by which ballot and when, and at what cost.

The session's ledger records that. Times are true us.
"""

from algorithms.ballots import NO_BALLOT, Ballot, Quorums
from algorithms.machine import Answer, Ok, Record, Send, counted
from algorithms.synod.messages import Prepare
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.io import write_duration
from playground.system_api import Section
from playground.systems.synod.checks.evidence import Choice, Evidence
from playground.systems.synod.lookup import views
from playground.text import join_with_and


class SynodLedger:
    """The record of one service. Attach `observe` to the world."""

    def __init__(self, world: World, service: str, clients: tuple[str, ...]) -> None:
        self._service = service
        self._clients = dict.fromkeys(clients)
        there = next(iter(views(world, service).values()), None)
        self.evidence = Evidence(world, service, there.quorums if there is not None else Quorums(1 << 30, 1 << 30))
        self.messages: dict[str, int] = {}
        """The number of messages by type."""
        self.ballots: dict[Ballot, int] = {}
        """When each ballot was started (true us)."""
        self.told_at: int | None = None
        """When a client first received the chosen value (true us)."""

    @property
    def highest(self) -> Ballot:
        """The highest ballot that was started."""
        return max(self.ballots, default=NO_BALLOT)

    def chosen(self) -> tuple[str, ...]:
        """Every value that was ever chosen; more than one is a violation of agreement."""
        self.evidence.confirm()
        return tuple(dict.fromkeys(choice.value for choice in self.evidence.choices))

    def observe(self, observation: Observation) -> None:
        if not isinstance(observation, Turn) or observation.service != self._service:
            return
        self.evidence.confirm()
        self.evidence.take(observation)
        for effect in observation.effects:
            if isinstance(effect, Send):
                self._count(effect, observation.at)
            elif isinstance(effect, Answer) and observation.node in self._clients:
                self._hear(effect, observation.at)

    def _count(self, sent: Send, at: int) -> None:
        name = type(sent.message).__name__
        self.messages[name] = self.messages.get(name, 0) + 1
        if isinstance(sent.message, Prepare):
            self.ballots.setdefault(sent.message.ballot, at)

    def _hear(self, answer: Answer, at: int) -> None:
        if isinstance(answer.result, Ok) and answer.result.value is not None and self.told_at is None:
            self.told_at = at


def between_servers(messages: dict[str, int]) -> dict[str, int]:
    """The messages of the algorithm itself, in the order in which it sends them, without those of clients."""
    order = ("Prepare", "Promise", "Accept", "Accepted", "Nack", "Inquire")
    return {name: messages[name] for name in order if name in messages}


MOST = 3
"""The maximum number of choices described in words."""


class ChoiceFacts(Record, frozen=True):
    """A proposal accepted by a quorum."""

    value: str
    ballot: str
    at: int
    acceptors: tuple[str, ...]


class MessageFacts(Record, frozen=True):
    """The number of messages of one type, including those of a node to itself."""

    message: str
    sent: int


class SynodFacts(Record, frozen=True):
    """The facts about one service."""

    choices: tuple[ChoiceFacts, ...]
    ballots: int
    """The number of ballots that were started."""
    highest_ballot: str
    first_ballot_at: int | None
    told_at: int | None
    learned: tuple[str, ...]
    """The running servers that have learned a value."""
    messages: tuple[MessageFacts, ...]


def section_of(world: World, service: str, ledger: SynodLedger) -> Section:
    """The section at the end of a run."""
    there = views(world, service)
    ledger.evidence.confirm()
    facts = SynodFacts(
        tuple(
            ChoiceFacts(choice.value, str(choice.ballot), choice.at, choice.acceptors)
            for choice in ledger.evidence.choices
        ),
        len(ledger.ballots),
        str(ledger.highest),
        min(ledger.ballots.values(), default=None),
        ledger.told_at,
        tuple(name for name, view in there.items() if view.chosen is not None),
        tuple(MessageFacts(name, sent) for name, sent in between_servers(ledger.messages).items()),
    )
    choices = _choices(ledger.evidence.choices, facts)
    lines = (*choices, _learned(facts, len(there)), _ballots(ledger), _messages(facts))
    return Section(service, tuple(filter(None, lines)), facts, (*choices, _ballots(ledger)))


def _choices(choices: list[Choice], facts: SynodFacts) -> tuple[str, ...]:
    """Describe the choices. A value that is chosen again in a later ballot is not repeated."""
    if not choices:
        return ("nothing was chosen",)
    news = [choice for place, choice in enumerate(choices) if all(choice.value != old.value for old in choices[:place])]
    after = facts.first_ballot_at or 0
    return tuple(_choice(choice, after) for choice in news[:MOST])


def _choice(choice: Choice, began: int) -> str:
    took = f", {_time(choice.at - began)} after the first ballot started" if began else ""
    return f"{choice.value} was chosen in ballot {choice.ballot} by {join_with_and(choice.acceptors)}{took}"


def _learned(facts: SynodFacts, up: int) -> str:
    if not facts.choices:
        return ""
    told = f"; a client was told {_time(facts.told_at)} into the run" if facts.told_at is not None else ""
    return f"{len(facts.learned)} of {up} running servers have learned it{told}"


def _ballots(ledger: SynodLedger) -> str:
    """How many ballots each proposer started."""
    if not ledger.ballots:
        return "no ballot was started"
    who: dict[str, int] = {}
    for ballot in ledger.ballots:
        who[ballot.proposer] = who.get(ballot.proposer, 0) + 1
    shares = join_with_and([f"{name} started {counted(count, 'ballot')}" for name, count in sorted(who.items())])
    return f"{shares}; the highest was ballot {ledger.highest}"


def _messages(facts: SynodFacts) -> str:
    if not facts.messages:
        return ""
    return f"messages: {', '.join(f'{traffic.sent:,} {traffic.message}' for traffic in facts.messages)}"


def _time(duration: int) -> str:
    """A duration rounded to milliseconds, or more precisely below ten milliseconds."""
    return write_duration(duration if duration < 10_000 else duration // 1_000 * 1_000)

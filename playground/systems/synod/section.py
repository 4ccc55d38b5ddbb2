"""The report's section on single-decree Paxos: what was chosen, by which ballot and when, and at what cost. Times are
true us."""

from __future__ import annotations

from algorithms.machine import Record, counted
from nodes.world import World
from playground.io.amounts import write_duration
from playground.io.wording import listed
from playground.session.plugin.system import Section
from playground.systems.synod.checks.evidence import Choice
from playground.systems.synod.ledger import SynodLedger, between_servers
from playground.systems.synod.overview import views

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
        tuple(ChoiceFacts(each.value, str(each.ballot), each.at, each.acceptors) for each in ledger.evidence.choices),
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
    news = [each for place, each in enumerate(choices) if all(each.value != old.value for old in choices[:place])]
    after = facts.first_ballot_at or 0
    return tuple(_choice(each, after) for each in news[:MOST])


def _choice(choice: Choice, began: int) -> str:
    took = f", {_time(choice.at - began)} after the first ballot started" if began else ""
    return f"{choice.value} was chosen in ballot {choice.ballot} by {listed(choice.acceptors)}{took}"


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
    shares = listed([f"{name} started {counted(count, 'ballot')}" for name, count in sorted(who.items())])
    return f"{shares}; the highest was ballot {ledger.highest}"


def _messages(facts: SynodFacts) -> str:
    if not facts.messages:
        return ""
    return f"messages: {', '.join(f'{each.sent:,} {each.message}' for each in facts.messages)}"


def _time(duration: int) -> str:
    """A duration rounded to milliseconds, or more precisely below ten milliseconds."""
    return write_duration(duration if duration < 10_000 else duration // 1_000 * 1_000)

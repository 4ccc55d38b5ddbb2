"""Names a step of the report from its recorded commands, for the first column of the impact table."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from operator import attrgetter
from typing import TYPE_CHECKING

from nodes.faults import Restart
from playground.cluster import Session, is_repair
from playground.config import nodes_in, zone_names
from playground.health import Line
from playground.language import ADD_NODE, REMOVE_NODE, faults_of, parse
from playground.model import Ask, Calm, SetLoad, names_in, nodes_of, verb_of
from playground.narration import action_lines
from playground.record import FaultSpan
from playground.text import listed
from tui.dashboard.action_names import names_of_actions
from tui.input.actions import idle_clients

if TYPE_CHECKING:
    from playground.report import Step

REQUESTS = {
    ADD_NODE: ("Added node {}.", "added {}"),
    REMOVE_NODE: ("Requested the removal of {}.", "remove {}"),
    "consume": ("Added consumer {}.", "added {}"),
    "consume stop": ("Removed consumer {}.", "removed {}"),
    "transfer": ("Requested a leadership transfer to {}.", "transfer to {}"),
    "add voter": ("Added voter {}.", "added voter {}"),
    "remove voter": ("Removed voter {}.", "removed voter {}"),
    "members": ("Changed the voters to {}.", "changed voters"),
}
"""By verb: a sentence and a short phrase for a request that changes the cluster. `{}` stands for its nodes."""


def names_of_step(session: Session, step: Step) -> tuple[str, ...]:
    """Return phrases for the actions of a step, from long to short."""
    servers = [name for name in session.world.names if name not in session.spec.clients]
    spans = {span.place: span for span in (*step.repairs, *step.faults)}
    lines = []
    for place in sorted({*spans, *_timed_repairs(session, step)}):
        recorded = session.interventions[place]
        match command := parse(recorded.text):
            case Ask():
                lines.append(_request_line(session, command, spans[place]))
            case Calm():
                lines.append(Line(recorded.at, "", "Ended all faults."))
            case SetLoad(factor):
                lines.append(_load_line(session, place, factor))
            case _:
                lines += action_lines(recorded.at, faults_of(command), servers)
    if lines:
        zones = {zone: nodes_in(session.spec, zone, tuple(servers)) for zone in zone_names(session.spec)}
        return names_of_actions(lines, servers, zones, hidden=idle_clients(session))
    if spans:
        return ("; ".join(span.in_words for span in spans.values()),)
    return ("; ".join(f"end of {span.in_words}" for span in step.ended),)


def _timed_repairs(session: Session, step: Step) -> Iterator[int]:
    """Yield the places of the commands that end a fault with a `for`. They have no span of their own."""
    commands = session.interventions
    by_time = attrgetter("at")
    repaired_at = {repair.since for repair in step.repairs}
    for at in {span.until for span in step.ended} - repaired_at:
        for place in range(bisect_left(commands, at, key=by_time), bisect_right(commands, at, key=by_time)):
            if commands[place].is_request:
                continue
            if all(is_repair(fault) or isinstance(fault, Restart) for fault in faults_of(parse(commands[place].text))):
                yield place


def _load_line(session: Session, place: int, factor: float) -> Line:
    """Describe the command at `place`, which sets the load to this factor."""
    earlier = (parse(command.text) for command in reversed(session.interventions[:place]) if not command.is_request)
    previous = next((command.factor for command in earlier if isinstance(command, SetLoad)), 1)
    at = session.interventions[place].at
    if factor == previous:
        return Line(at, "", f"Kept the load at {factor:g}x.", brief=f"load at {factor:g}x")
    verb, direction = ("Raised", "up") if factor > previous else ("Lowered", "down")
    return Line(at, "", f"{verb} the load to {factor:g}x.", brief=f"load {direction} to {factor:g}x")


def _request_line(session: Session, ask: Ask, span: FaultSpan) -> Line:
    """Describe a request that changes the cluster. One that no key sends is quoted."""
    verb = verb_of(ask.request)
    nodes: Sequence[str] = span.targets
    if verb == "members":
        changed = sorted(_voters_before(session, ask.service or "", span.place).symmetric_difference(nodes))
        if len(changed) == 1:
            verb = "add voter" if changed[0] in nodes else "remove voter"
            nodes = changed
    if verb not in REQUESTS or not nodes:
        return Line(span.since, "", f'Ran "{span.command}".', brief=span.command.removeprefix(f"{ask.service}: "))
    sentence, phrase = (template.format(listed(nodes)) for template in REQUESTS[verb])
    return Line(span.since, "", sentence, brief=phrase)


def _voters_before(session: Session, service: str, place: int) -> set[str]:
    """Return the voters of a service according to the requests that succeeded before the command at `place`."""
    answers = session.answers
    failed = answers.reasons()
    voters = set(session.spec.members(service))
    for earlier, request_id in sorted(answers.ids_by_place().items()):
        ask = answers.requests[request_id]
        if earlier >= place or earlier in failed or ask.service != service:
            continue
        verb = verb_of(ask.request)
        nodes = set(names_in(nodes_of(ask.request)))
        if verb == "members":
            voters = nodes
        elif verb == ADD_NODE:
            voters |= nodes
        elif verb == REMOVE_NODE:
            voters -= nodes
    return voters

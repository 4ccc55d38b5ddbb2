"""Builds the record of a run's script: its setup, its commands with their answers, and what its steps confirmed."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from msgspec.structs import replace

from algorithms.machine import Failed, Unknown
from algorithms.units import SECOND
from nodes.draws import typical
from playground.cluster import GivenCommand, Session, received_by
from playground.config import cluster_line, nodes_in, short_timeouts, zone_names
from playground.language import IT, parse, words_in, write_command, write_step
from playground.model import (
    Ask,
    Call,
    Condition,
    Expect,
    ExpectFor,
    InRole,
    Let,
    PlaceSelector,
    Show,
    Term,
    ValueComparison,
    WaitUntil,
    Word,
    busy_clients,
    names_in,
    request_of,
    usual_rate,
    verb_of,
)
from playground.narration import Naming, answer_caption, condition_clause
from playground.record import Account, AnswerCaption, Moment, Reply, RunSetup, StepKind, has_span, span_of
from playground.scripts.conditions import Nodes, Value, calls_in, with_any_unit
from playground.scripts.files import Scenario
from playground.scripts.steps import VALUE_PLACEHOLDER, EvaluatedStep, Script, open_questions, parts_of
from playground.system_api import system_of
from playground.text import join_with_and, lasting

OF_REQUESTS = ("answer", "reason", "refused", "file", "produced", "topics")
"""The questions whose answers stand beside the typed requests already."""


def account_of(scenario: Scenario, script: Script, commands: Sequence[GivenCommand], end: int) -> Account:
    """The account of a run whose last step was at the instant `end`."""
    session = script.session
    # The sort is stable, so a reading stays before the command that was recorded next.
    placed = [*_readings(script), *_commands(script, commands, end, is_random=scenario.chaos is not None)]
    story = "" if scenario.is_edited else scenario.story
    points = [line for block in script.shown if VALUE_PLACEHOLDER in block.label for line in block.lines]
    moments = [moment for _, moment in sorted(placed, key=lambda pair: pair[0])]
    return Account(
        story=story,
        points=points,
        names=(*session.world.names, *session.timelines),
        moments=moments,
        shown_checks=scenario.expect.shows,
    )


# ---------------------------------------------------------------- commands


def _commands(
    script: Script, commands: Sequence[GivenCommand], end: int, is_random: bool
) -> Iterator[tuple[int, Moment]]:
    """Each with its place in the recording. Random faults bring many repairs and requests, which are left out."""
    session = script.session
    session.answers.copy_outcomes_from(session.world)
    ids = session.answers.ids_by_place()
    typed = {request.request_id for request in script.asked}
    asks = {command: parse(command.recorded.text) for command in commands if command.recorded.is_request}
    has_one_client = len({ask.client for ask in asks.values() if isinstance(ask, Ask)}) == 1
    for given in commands:
        at = given.recorded.at
        # `add node` is a request to each service, and any of them may refuse it.
        places = range(given.place, given.place + 1 + len(given.further))
        replies = [_reply(session, ids[place], at, end) for place in places if place in ids]
        reply = min(replies, key=lambda response: response.is_success, default=None)
        if has_span(given):
            span = span_of(given, end)
            is_own = not is_random or ids.get(given.place) in typed
            verb = verb_of(ask.request) if isinstance(ask := asks.get(given), Ask) else ""
            moment = Moment(at, StepKind.FAULT, span.command, span, verb)
            if is_own:
                if reply is not None and _is_typed_as(given, verb):  # `add consumer` is recorded as `consume`.
                    reply = _with_received(reply, session, ids[given.place], end)
                moment = moment._replace(reply=reply, further_failures=_first_failures(replies)[1:])
            yield given.place, moment
        elif is_random and ids.get(given.place) not in typed:
            continue
        elif isinstance(ask := asks.get(given), Ask):
            service = ask.service if len(session.spec.services) > 1 else None
            text = write_command(replace(ask, service=service, client=None if has_one_client else ask.client))
            if (row := request_of(type(ask.request))) and row.read_in:  # The recording adds the file's hash.
                text = given.recorded.typed or text
            if reply is not None:
                reply = _with_received(reply, session, ids[given.place], end)
            sender = ask.client, ask.service
            yield given.place, Moment(at, StepKind.REQUEST, text, verb=verb_of(ask.request), sender=sender, reply=reply)
        else:
            yield given.place, Moment(at, StepKind.REPAIR, given.recorded.text)


def _is_typed_as(given: GivenCommand, verb: str) -> bool:
    return verb in words_in(given.recorded.typed or given.recorded.text)


def _with_received(reply: Reply, session: Session, request_id: int, end: int) -> Reply:
    """Replace the caption of a successful subscription by what it has received, even after the last step (`end`)."""
    received = received_by(session, request_id) if reply.is_success else None
    if received is None:
        return reply
    when = "by the end of the final healing, " if received.latest_at > end else ""
    caption = AnswerCaption(f"{when}received {received.text}")
    return reply._replace(caption=caption, took=0, is_late=False, lists_records=True)


def _first_failures(replies: Sequence[Reply]) -> list[Reply]:
    """The first reply of each service that is no success."""
    by_service: dict[str, Reply] = {}
    for reply in replies:
        if not reply.is_success:
            by_service.setdefault(reply.service, reply)
    return list(by_service.values())


def _reply(session: Session, request_id: int, at: int, end: int) -> Reply:
    ask = session.answers.requests[request_id]
    outcome = session.answers.outcome(request_id)
    if outcome is None:
        return Reply(AnswerCaption("no response"), is_success=False, service=ask.service or "")
    answered_at = session.world.answered_at.get(request_id, at)
    caption = answer_caption(ask, outcome, session.system(ask.service or ""))
    reply = Reply(caption, took=answered_at - at, is_late=answered_at > end, service=ask.service or "")
    if isinstance(outcome, Failed | Unknown):
        return reply._replace(is_success=False, error=outcome.reason)
    row = request_of(type(ask.request))
    if row is not None and row.is_intact is not None:
        is_whole = row.is_intact(ask.request, outcome, session)
        caption = AnswerCaption("the file is intact" if is_whole else "the file is damaged")
        return reply._replace(caption=caption, is_success=is_whole)
    return reply


# ---------------------------------------------------------------- what the steps saw


def _readings(script: Script) -> Iterator[tuple[int, Moment]]:
    failed = {claim.line for claim in script.claims if not claim.held}  # Some fail only after the final healing.
    naming = Naming([service.name for service in script.session.spec.services])
    shown = {(it.at, it.place, it.line.step.what) for it in script.readings if isinstance(it.line.step, Show)}
    said_at: dict[str, int] = {}
    for reading in script.readings:
        naming.meanings = {name: join_with_and(names_in(nodes)) for name, nodes in reading.names.items()}
        naming.it = naming.meanings.get(IT, "")
        if reading.shown:
            yield reading.place, Moment(reading.at, StepKind.SHOWN, reading.shown)
        elif reading.line.number not in failed:
            for clause in _clauses(reading, naming, shown):
                is_known = clause in said_at and reading.at - said_at[clause] < SECOND
                said_at[clause] = reading.at
                if not (is_known and isinstance(reading.line.step, Let)):
                    yield reading.place, Moment(reading.at, StepKind.CONFIRMED, clause)


def _clauses(reading: EvaluatedStep, naming: Naming, shown: Collection[tuple[int, int, Term]]) -> Iterator[str]:
    """What a step has confirmed, unless the answer to a request says so, or a term that is `shown` at that time."""

    def is_news(call: Call) -> bool:
        return call.function not in OF_REQUESTS and (reading.at, reading.place, call) not in shown

    match step := reading.line.step:
        case Let(name, InRole() | PlaceSelector() as who):
            yield f"{naming.name(name)} is {naming.who(who)}"
        case Expect(condition) | ExpectFor(condition) | WaitUntil(condition):
            for part in parts_of(condition):
                clause = _clause(part, reading.values, naming)
                if isinstance(step, ExpectFor):
                    yield f"for the last {lasting(step.duration)}, {clause}"
                elif any(map(is_news, calls_in(part))):
                    yield clause


def _clause(condition: Condition, values: Mapping[Call, Value], naming: Naming) -> str:
    """A condition that has held, with the node or the numbers that have made it true."""
    calls = list(open_questions(condition))
    numbers = []
    for call in calls:
        value = values[call]
        if isinstance(value, Nodes) and len(value.names) == len(calls) == 1:
            return condition_clause(ValueComparison("==", Word(value.names[0]), call), naming)
        if isinstance(value, int | float) and not isinstance(value, bool):
            numbers.append(with_any_unit(call, value))
    clause = condition_clause(condition, naming)
    separator = " vs. " if isinstance(condition, ValueComparison) else ", "
    return f"{clause} ({separator.join(numbers)})" if numbers else clause


def setup_of(scenario: Scenario, nodes: Sequence[str]) -> RunSetup:
    """Describe a scenario whose cluster ends up with these `nodes`."""
    spec = scenario.spec
    network = spec.network
    rates = {}
    topics: list[str] = []
    for service in spec.services:
        topics += system_of(service.kind).inspection.declared_topics(service, spec)
        workload = spec.work(service.name)
        if workload is not None and workload.kind == "open":
            rates[service.name] = usual_rate(spec, service.name)
    return RunSetup(
        servers=spec.nodes,
        zones={zone: nodes_in(spec, zone, tuple(nodes)) for zone in zone_names(spec)},
        latency=typical(network.latency),
        latency_between_zones=typical(network.between_zones) if network.between_zones else None,
        cluster=cluster_line(spec, scenario.cluster, with_advice=False) or short_timeouts(spec),
        clients=tuple(dict.fromkeys(client for client, _ in busy_clients(spec))),
        rates=rates,
        question=scenario.question,
        script=_script(scenario) if scenario.is_script else "",
        topics=tuple(topics),
    )


def _script(scenario: Scenario) -> str:
    """Write the scenario as a script. Unlike the script's file, this includes the settings from the command line."""
    lines = [f"use {scenario.cluster}"] if scenario.cluster else []
    lines += [f"set {setting}" for setting in scenario.stated]
    lines += [write_step(line.step) for line in scenario.lines]
    return "\n".join(lines)

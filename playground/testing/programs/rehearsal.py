"""Runs the programs without faults, to learn what the user has not said.

It shows which services they really use, which programs end by themselves, which topics they read that nobody writes,
and how they say that they have processed a record. Each conclusion is told, so that the user can correct it. A test in
which the programs cannot work is refused.
"""

from __future__ import annotations

import re
import sys
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.checks.evidence import Evidence, Remark
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.wording import listed
from playground.runs.run import LOOK
from playground.runs.scenario import Scenario
from playground.session.language import write_duration
from playground.session.plugin.catalogue import names
from playground.session.plugin.registry import system_of
from playground.session.timings import timings_in_words
from playground.testing.programs.conclusions import Conclusions, Guess
from playground.testing.programs.peers import as_cluster, notice_few_checks, with_lasting_progress, with_leader
from playground.testing.programs.setup import OPERATOR, RECORDS, Setup, scenario_of, topic_of_record
from playground.testing.programs.transcript import Printed
from playground.testing.programs.trial_run import Rehearsal

NAME = r"record-\d+"
INTERNAL = re.compile(r"(^|-)__|-(changelog|repartition)$")
"""The names that frameworks give to their own topics."""
OF_RECORDS = ("at-least-once", "at-most-once", "in-order")
NO_PROMISES = ("ends", "patience")
PROBE = 5 * SECOND
"""For how long the programs run beside all services, to see which they connect to."""
REPEATED = 3
"""A request that is refused so often, or a program that crashes so often, will not get better."""
FEWEST = 3
"""Fewer jobs could be a coincidence."""
NAMING = re.compile(r"\b([A-Za-z]{2,}):? +(?=(\S+))")
"""A word, and what follows it, as in `sent job-7`."""


class Plan(NamedTuple):
    """The scenario to try under many seeds, and sentences about what was concluded."""

    scenario: Scenario
    conclusions: tuple[str, ...]
    evidence: Evidence = Evidence()
    """What forbids a pass, or qualifies it."""
    guesses: tuple[Guess, ...] = ()


def plan_of(setup: Setup) -> Plan:
    """Rehearse the programs, and complete the setup with what that shows. Raises BadInput."""
    if "{id}" not in setup.record:
        raise BadInput(
            f'a record needs {{id}} where its name goes, as in "order {{id}}", unlike "{brief(setup.record)}"'
        )
    said = Conclusions()
    setup, first = rehearsed(setup, said)
    _notice_one_server(first, setup, said)
    setup = with_leader(as_cluster(setup, first, said), first, said)
    if setup.one_host and setup.warm_up and {*setup.program_nodes()} - {*setup.peers}:
        first = Rehearsal(setup)  # The other programs now start when the servers are ready.
    is_waiting = (
        not {*setup.program_nodes()} <= {*first.ended} and not first.has_crashed and not setup.promises.get("ends")
    )
    if is_waiting and not setup.input and not setup.scenario and first.unwritten_topics():
        setup, first = _with_input(setup, first, said)
    promises = dict(setup.promises)
    if setup.input:
        example = setup.record.replace("{id}", "record-1")
        said.tell(f"{OPERATOR} produces {RECORDS} records to {' and '.join(setup.input)}, like {example}.")
        _promise_input(first, promises, setup, said)
    is_queue = _is_task_queue(setup, first)
    if is_queue:
        _promise_jobs(first, promises, said)
    if not first.has_crashed:
        _refuse_silent_patterns(first, setup, said)
        said.sentences += _unchecked_records(first, promises)
    is_stated = any(value for key, value in promises.items() if key not in NO_PROMISES)
    has_promises = first.has_called() or is_stated or bool(setup.client)
    setup = replace(setup, promises=promises)
    if setup.client:
        said.guess(
            "that get returns exactly what put has stored, or None, and that both raise an error if they fail",
            "adapt the client",
            "linearizable",
        )
    if is_queue and has_promises:
        setup = _supervised(setup, said)
    if first.ended:
        setup = _until_the_end(setup, first, said)
    elif not setup.is_cluster:
        setup = _until_stopped(setup, has_promises, said)
    setup = with_lasting_progress(setup, first, said, has_promises)
    if not has_promises and not setup.names:
        notice_few_checks(setup, said)
    scenario = scenario_of(setup, with_faults=True)
    said.sentences += (*timings_in_words(scenario.spec), *first.unreal_timeouts())
    return Plan(scenario, tuple(said.sentences), said.evidence, tuple(said.guesses))


def _with_input(setup: Setup, idle: Rehearsal, said: Conclusions) -> tuple[Setup, Rehearsal]:
    """Feed the topics that nobody writes.

    A framework also reads topics of its own. Those are known by their names, or else because no line names their
    records while some line names those of another topic.
    """
    unwritten = idle.unwritten_topics()
    topics = tuple(topic for topic in unwritten if not INTERNAL.search(topic)) or tuple(unwritten)
    run = Rehearsal(replace(setup, input=topics))
    numbers = {int(name.partition("-")[2]) for line in run.lines for name in re.findall(NAME, line.text)}
    named = {topic_of_record(topics, number) for number in numbers}
    if named and named < {*topics}:
        topics = tuple(topic for topic in topics if topic in named)
        run = Rehearsal(replace(setup, input=topics))
    refuse_failed_start(run, Conclusions())
    said.guess(f"that the programs want such records in {listed(topics)}", "give --input and --record")
    return replace(setup, input=topics), run


def _notice_one_server(run: Rehearsal, setup: Setup, said: Conclusions) -> None:
    """Forbid a pass if several addresses lead to one service. Redlock would take them for independent servers."""
    for adapter in (system_of(system).load_adapter() for system in setup.systems()):
        if not adapter.route:
            continue
        for _, life in run.lives:
            tried = [address for address in life.addresses if not address.is_bound]
            ports = range(adapter.port, adapter.port + (setup.nodes or 1))
            near = [f"{address.host}:{address.port}" for address in tried if address.port in ports]
            if len(near) > 1:
                fact = f"{listed(near)} all lead to one {adapter.protocol}, not to {len(near)} independent ones"
                advice = "a lock over several cannot be tested here"
                said.notice(Remark("one-server", fact, advice), forbids_a_pass=True)


def _until_the_end(setup: Setup, run: Rehearsal, said: Conclusions) -> Setup:
    """The setup in which the programs that have ended must end in every run, and faults come while they work."""
    took = max(run.ended.values()) - setup.start
    if not run.has_crashed:
        ended = " and ".join(sorted(run.ended))
        said.tell(f"Without faults, {ended} ended within {took / SECOND:.1f} s. That must happen in every run.")
    ends = [*dict.fromkeys((*setup.promises.get("ends", ()), *run.ended))]
    is_timed = setup.duration or setup.input or setup.scenario or setup.is_cluster
    return replace(
        setup,
        promises={**setup.promises, "ends": ends, "run_time": write_duration(took)},
        duration=setup.duration if is_timed else max(took - setup.warm_up - LOOK // 2, 10 * MS),
    )


def _until_stopped(setup: Setup, has_promises: bool, said: Conclusions) -> Setup:
    """The setup for programs that run until they are stopped. If they promise something, a crash restarts them.

    Most services leave a lost connection to their supervisor. Such a crash would hide what they do to their data.
    """
    if not setup.input and not setup.scenario:
        said.tell(f"No program ends by itself, so each run has {len(setup.window) / SECOND:g} s of faults.")
    return _supervised(setup, said) if has_promises and not setup.promises.get("ends") else setup


def _supervised(setup: Setup, said: Conclusions) -> Setup:
    if setup.restart is not None:
        return setup
    said.tell("A program that crashes is started again, as by a supervisor.")
    return replace(setup, restart=True)


def _is_task_queue(setup: Setup, run: Rehearsal) -> bool:
    """Whether some programs end and others go on working, on a service that has only one address.

    While that address leads nowhere, a sender has no other server to try. Its crash would hide what happens to jobs.
    """
    has_one_address = any(system_of(system).load_adapter().route for system in setup.systems())
    has_both = set() < {*run.ended} < {*setup.program_nodes()}
    return has_one_address and has_both and not run.has_crashed and not setup.promises.get("ends")


def _promise_jobs(run: Rehearsal, promises: dict[str, object], said: Conclusions) -> None:
    """Add the promise that every job is done, unless the user has said anything about records."""
    if any(promises.get(key) or run.has_called(key) for key in ("acknowledged", "processed")):
        return
    if (verbs := job_verbs(run.lines, run.ended)) is None:
        said.tell('A lost job goes unnoticed, unless the programs print lines like "sent ID" and "shipped ID".')
        return
    sent, done = verbs
    promises["acknowledged"], promises["processed"] = sent.pattern, done.pattern
    said.tell(f"A job counts as accepted at a line like: {brief(sent.example, 100)}")
    said.tell(f"It must then be done, as in: {brief(done.example, 100)}")
    said.guess(
        f'that a job is accepted at "{sent.word}" and done at "{done.word}"',
        "give --acknowledged and --processed",
        *OF_RECORDS,
    )


def _promise_input(run: Rehearsal, promises: dict[str, object], setup: Setup, said: Conclusions) -> None:
    """Add the promise that the input is processed, if it can be seen when it is."""
    if not promises.get("processed") and not run.has_called("processed"):
        if (found := processed_pattern(run.lines, setup.record)) is None:
            if run.has_crashed:
                said.tell("If the programs expect other records, give an example with --record.")
            else:
                said.tell("No line of output names a record, so a loss goes unnoticed; call promises.processed.")
            return
        promises["processed"] = found[0]
        said.tell(f"A record counts as processed at a line like: {brief(found[1], 100)}")
        said.guess(f'that every record gets a line like "{brief(found[1], 60)}"', "give --processed", *OF_RECORDS)
    promises["input"] = setup.input


def _unchecked_records(run: Rehearsal, promises: dict[str, object]) -> Iterator[str]:
    """Warn of half a promise about records, which checks nothing. Raises BadInput if an option needs the rest."""
    sees_work = promises.get("processed") or run.has_called("processed")
    sees_input = promises.get("acknowledged") or promises.get("input") or run.has_called("acknowledged")
    for key, option in (("exactly_once", "--exactly-once"), ("in_order", "--in-order")):
        if promises.get(key) and not sees_work:
            raise BadInput(f"nothing says when a record is processed, which {option} needs; add --processed")
    if promises.get("in_order") and not sees_input:
        raise BadInput("nothing says in which order records are sent, which --in-order needs; add --acknowledged")
    if sees_work and not sees_input and not promises.get("exactly_once"):
        yield "No record is acknowledged, so a loss goes unnoticed; add --acknowledged."


def processed_pattern(lines: list[Printed], record: str) -> tuple[str, str] | None:
    """A pattern for the last line that names each record, and an example; None if no line names any.

    A program may say "got record-1" and later "shipped record-1". The pattern then asks for the word "shipped".
    """
    naming: dict[str, list[str]] = {}
    for line in lines:
        for name in dict.fromkeys(re.findall(NAME, line.text)):
            naming.setdefault(name, []).append(line.text)
    if not naming:
        return None
    # The run may have stopped in the middle of the work for a record, and another may have been tried twice.
    usual = Counter(map(len, naming.values())).most_common(1)[0][0]
    naming = {name: texts for name, texts in naming.items() if len(texts) == usual}
    last = [texts[-1] for texts in naming.values()]
    elsewhere = _words(" ".join((record, "record", *(text for texts in naming.values() for text in texts[:-1]))))
    telling = [word for word in _words(last[0]) if word not in elsewhere and all(word in _words(text) for text in last)]
    if not telling or any(len({*re.findall(NAME, text)}) > 1 for text in last):
        return NAME, last[0]
    word = max(telling, key=lambda candidate: (not candidate.isupper(), len(candidate)))  # Not the level of a logger.
    is_before = last[0].index(word) < last[0].index("record-")
    return (f"{word}.*?({NAME})" if is_before else f"({NAME}).*{word}"), last[0]


def _words(text: str) -> list[str]:
    return re.findall(r"\b[A-Za-z]{2,}\b", text)


def _refuse_silent_patterns(run: Rehearsal, setup: Setup, said: Conclusions) -> None:
    """Raise BadInput for a pattern that no line matches. With a typing error, its check would pass for ever."""
    for key in run.silent_patterns():
        last = next((line.text for line in reversed(run.lines) if line.by_program), "")
        example = f'the last one is "{brief(last, 100)}"' if last else "the programs print nothing"
        waited = f"in {(run.now - setup.start) / SECOND:.0f} s without faults"
        longer = "" if {*run.programs} <= {*run.ended} else "; if it comes later, add --patience 10min"
        sentence = f'{waited}, no line matches the pattern of {key}, "{brief(setup.promises[key])}"'
        raise BadInput(f"{sentence}; {example}{longer}")
    if (released := setup.promises.get("released")) and not any(re.search(released, line.text) for line in run.lines):
        said.tell("Without faults, no line matches the pattern of released.")


def rehearsed(setup: Setup, said: Conclusions) -> tuple[Setup, Rehearsal]:
    """The setup with its services, and its run without faults. Raises BadInput."""
    may_move = not setup.services and not setup.scenario
    # Several programs without a service mostly meet at localhost, so that is tried first.
    is_crowd = (len(setup.lines) > 1 or bool(setup.servers)) and not setup.scenario and not setup.systems()
    if is_crowd:
        shared = replace(setup, one_host=True)
        run = Rehearsal(shared)
        if run.is_self_contained():
            return _if_usable(shared, run, said)
    if may_move and setup.hides_imports():
        setup = replace(setup, services=_used(setup, said))
    if may_move and setup.lossy:
        setup = replace(setup, services=tuple(_larger(system) or system for system in setup.systems()))
    run = Rehearsal(setup, stops_for=_movable(setup) if may_move else ())
    if may_move and (moved := _moved(setup, run, said)) is not None:
        setup, run = moved, Rehearsal(moved)
    if run.meets_at_localhost():
        setup = replace(setup, one_host=True)
        run = Rehearsal(setup)
    return _if_usable(setup, run, said)


def _if_usable(setup: Setup, run: Rehearsal, said: Conclusions) -> tuple[Setup, Rehearsal]:
    if setup.client and not run.has_crashed and not {"get", "put"} <= {*run.functions()}:
        raise BadInput(f"{brief(setup.client)} must define get(key) and put(key, value), and then come to its end")
    refuse_failed_start(run, said)
    return setup, run


def _is_installed(system: str) -> bool:
    try:
        system_of(system).load_adapter()
    except BadInput:
        return False
    return True


def _larger(system: str) -> str:
    return system_of(system).load_adapter().larger


def _movable(setup: Setup) -> list[str]:
    return [system for system in setup.systems() if _larger(system) and _is_installed(_larger(system))]


def _used(setup: Setup, said: Conclusions) -> tuple[str, ...]:
    """The services that the scripts name or connect to, or else those whose libraries have been imported."""
    named = setup.systems()
    offered = [
        system
        for system in names()
        if system_of(system).client_libraries and (system in named or _is_installed(system))
    ]
    probe = replace(setup, services=tuple(offered), lossy=False, topics=(), input=())
    run = Rehearsal(probe, PROBE, _movable(probe))
    if (moved := _moved(probe, run, said)) is not None:  # What the programs do after that request is still unknown.
        probe, run = moved, Rehearsal(moved, PROBE)
    systems = dict(zip(offered, probe.services, strict=True))
    used = [system for system in offered if system in named or systems[system] in run.dialled()]
    imported = [system for system in names() if run.imported() & {*system_of(system).client_libraries}]
    return tuple(systems.get(system, system) for system in used or imported)


def _moved(setup: Setup, run: Rehearsal, said: Conclusions) -> Setup | None:
    """The setup with a larger system in the place of one that lacks a request; None if none does."""
    for system in _movable(setup):
        if needed := _needed(run, system):
            larger = _larger(system)
            said.tell(f"The programs need {next(iter(needed))}, which {system} lacks, so they get {_word(larger)}.")
            return replace(setup, services=tuple(larger if other == system else other for other in setup.systems()))
    return None


def _needed(run: Rehearsal, service: str) -> Counter[str]:
    """How often each request was refused. What a client tries while it connects counts only if a crash quotes it."""
    crashes = " ".join(crash.text for crash in run.crashes).upper()
    return Counter({
        request: count
        for (request, is_optional), count in run.unserved(service).items()
        if not is_optional or request in crashes or f"'{request.split()[-1]}'" in crashes
    })  # fmt: skip


def refuse_failed_start(run: Rehearsal, said: Conclusions) -> None:
    """Raise BadInput if the programs do not work even without faults, for a reason that no check would report."""
    for service in run.services:
        for request, count in _needed(run, service.name).most_common(1):
            what = f"{request}, which {_word(service.kind)} does not serve"
            if run.crashes or count >= REPEATED:
                how = f"{run.crashes[0].node} fails after sending" if run.crashes else "the programs keep sending"
                remedy = run.instead(service.name, request) or _remedy(service.kind)
                raise BadInput(f"without faults, {how} {what}; {remedy}")
            said.tell(f"A program sends {what}, and goes on without it.")
    for crash in run.crashes:
        if crash.text.startswith(ModuleNotFoundError.__name__):  # Python's own form: the name, and then the message.
            remedy = f"install its libraries beside the playground, for {sys.executable}"
            raise BadInput(f"{crash.node} cannot start: {brief(crash.text, 200)}; {remedy}")
    for node, count in Counter(crash.node for crash in run.crashes).items():
        last = [crash for crash in run.crashes if crash.node == node][-1]
        if count >= REPEATED and node not in run.ended and run.is_recent(last.at):
            sentence = f"without faults, {node} crashes again and again ({counted(count, 'time')})"
            raise BadInput(f"{sentence}, so there is nothing to test: {brief(last.text, 300)}")


def _remedy(system: str) -> str:
    if not (larger := _larger(system)):
        return "the page on protocols lists what is served"
    try:
        system_of(larger).load_adapter()
    except BadInput as missing:
        return str(missing)
    return f"use --service {_word(larger)}"


def _word(system: str) -> str:
    return system.replace("_", "-")


class Verb(NamedTuple):
    """A word in front of the names of jobs, and the first line that has it."""

    word: str
    example: str
    start: str
    """A pattern for what may stand before the word."""

    @property
    def pattern(self) -> str:
        return rf"{self.start}{self.word}:? +(\S+)"


def job_verbs(lines: list[Printed], senders: Collection[str]) -> tuple[Verb, Verb] | None:
    """How the `senders` say that a job is accepted, and how the others say that it is done; None if they do not.

    If a worker names each job several times, as in `got job-7` and `shipped job-7`, the last one counts.
    """
    named: dict[bool, dict[str, list[tuple[str, int]]]] = {True: defaultdict(list), False: defaultdict(list)}
    for place, line in enumerate(lines):
        for word, name in NAMING.findall(line.text) if line.by_program else ():
            named[line.node in senders][word].append((name, place))
    # A sender names each job once, and a worker later names the same jobs with a word that no sender uses.
    found = []
    for sent, jobs in named[True].items():
        names = {name for name, _ in jobs}
        if len(names) < max(FEWEST, len(jobs)) or sent in named[False]:
            continue
        for done, work in named[False].items():
            if done not in named[True] and names == {name for name, _ in work} and jobs[-1][1] < work[-1][1]:
                found.append((jobs[0][1], work[0][1], sent, done))
    if not found:
        return None
    _, _, sent, done = max(found)
    return (
        _verb(sent, [lines[place].text for _, place in named[True][sent]]),
        _verb(done, [lines[place].text for _, place in named[False][done]]),
    )


def _verb(word: str, texts: list[str]) -> Verb:
    """The word with the narrowest pattern that fits these lines.

    Faults bring warnings and tracebacks, in which a line such as `    sent = 0` must not count as a job.
    """
    if all(re.match(rf"{word}:? ", text) for text in texts):
        return Verb(word, texts[0], "^")
    is_indented = any(text[0].isspace() for text in texts)
    return Verb(word, texts[0], r"\b" if is_indented else r"^(?!\s).*?\b")

"""Reads a chaos script: a file that holds nothing but steps, one on each line.

Before the steps, `use`, `set` and `seed` may choose the cluster, change its settings and fix the seed. `compare` gives
a setting several values.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import takewhile
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.io.errors import BadInput, together
from playground.io.escaping import brief
from playground.io.ranges import NODES, STEPS, WHOLE
from playground.io.tables import Table
from playground.runs.commands.add_and_remove_nodes import adds_node
from playground.runs.conditions.evaluation import asks_for_figures
from playground.runs.conditions.impossible import asks_nothing, wrong_kinds
from playground.runs.conditions.unit_mistakes import misread
from playground.runs.conditions.unknown_names import unknown_names, words_of_requests
from playground.runs.conditions.wrong_arguments import wrong_arguments
from playground.runs.scenarios.built_in import SCRIPT_SUFFIX as SCRIPT_SUFFIX
from playground.runs.scenarios.compared_designs import Alternatives, first_design, read_alternatives, undecided
from playground.runs.scenarios.single_fault import FAULT, with_fault, without_fault
from playground.runs.steps.follow import followed_lines, with_time_to_follow, without_follow
from playground.runs.steps.line import Line
from playground.session.default_cluster import FOR_SCRIPTS, named_cluster
from playground.session.language import Names, Step, introduced, names_of, parse_step, write_duration
from playground.session.language.names import next_name
from playground.session.language.requests import nodes_of
from playground.session.language.steps import (
    After,
    At,
    Changes,
    Every,
    Expect,
    ExpectFor,
    Let,
    Now,
    RollingRestart,
    Show,
    Sometimes,
    Wait,
    WaitUntil,
    requests,
)
from playground.session.language.values import Named
from playground.session.product_names import without_products
from playground.session.production import longest_reaction
from playground.session.real_names import conflicts_in
from playground.session.spec import Spec
from playground.session.timings import REAL_SETTLE, REAL_START
from playground.session.variation import (
    MOST_EXAMINED,
    USE,
    asked_by,
    in_words,
    is_other_name_of_setting,
    is_setting,
    remarks_on,
    varied,
)

MOST_MISTAKES = 5

WARM_UP = 1 * SECOND
"""The wait before a script that begins without one. At time 0 there is no leader to kill, and no client is sending."""
AFTERMATH = 2 * SECOND
"""The wait after a script that ends without one. Otherwise its last fault would be healed in the same instant."""

_HEADER = re.compile(r"\s*(use|seed|compare|set(?=\s+[\w.-]+\s*=))[\s=:]+(.*?)(?:\s#.*)?", re.IGNORECASE)
_BARE_SET = re.compile(
    r'\s*set\s+([\w.-]+)(?:\s*:)?\s+(?:to\s+)?("[^"]*"|\[[^\]]*\]|[^\s=]\S*)\s*(?:\s#.*)?', re.IGNORECASE
)
SETTLE = "expect.settle"

_BETWEEN_STEPS = re.compile(
    r"(?:(?<!\s)\s++)?;\s*|,?(?<!\s)\s++then\s+(?=(?:wait|expect)\b)|(?:(?<=\ds)|(?<=\dms)),?\s+then\s+"
)
_GOVERNS_ITS_LINE = re.compile(r"\b(every|when|whenever)\b", re.IGNORECASE)
"""These steps apply to all that follows them in their line, so it is not taken apart."""

NumberedText = tuple[int, str]


class ChaosScript(NamedTuple):
    spec: Spec
    seed: int
    lines: tuple[Line, ...]
    settle: int | None = None
    """From `set expect.settle=TIME` (us)."""
    alternatives: tuple[Alternatives, ...] = ()
    """From `compare`. The spec has the first value of each."""
    cluster: str = FOR_SCRIPTS
    remarks: tuple[str, ...] = ()
    """Where its settings do less than they seem to."""
    settings: tuple[str, ...] = ()


def is_script(source: str, path: str) -> bool:
    """Whether a file is a script rather than TOML. Editors add suffixes such as .txt, so the content counts too."""
    if re.search(r"""^[ \t]*["']?title["']?[ \t]*=""", source, re.MULTILINE):
        return False
    if path.lower().endswith(SCRIPT_SUFFIX):
        return True
    texts = [text for _, text in without_comments(source.split("\n")) if not _HEADER.fullmatch(text)]
    if path.lower().endswith(".toml"):
        return bool(texts) and _is_step(without_follow(texts[0])[0])
    return not (texts and re.match(r"\s*([\[{]|[\w.-]+\s*=)", texts[0]))


def _is_step(text: str) -> bool:
    try:
        parse_step(text)
    except BadInput:
        return False
    return True


def read_script(source: str, where: str, settings: Sequence[str] = ()) -> ChaosScript:
    """Read the cluster, the seed and the steps of a script. `settings` overrule those in it.

    Raises BadInput, with the line of the first mistake.
    """
    texts = list(without_comments(source.split("\n")))
    if len(texts) not in STEPS:
        raise BadInput(f"{where}: a script has {STEPS.most} lines of steps at most, not {len(texts)}")
    steps = [(number, text) for number, text in texts if not _HEADER.fullmatch(text)]
    if not steps and FAULT not in asked_by(settings):
        advice = 'write one on each line, such as "kill leader" and then "wait 2s"'
        raise BadInput(f"{where} has no commands; {advice}{', or run it with --each-fault' if texts else ''}")
    doubts = tuple(_settings_without_equals(texts, where, is_strict=FAULT in asked_by(settings)))
    header = _read_header(texts, steps[0][0] if steps else source.count("\n") + 1, where)
    alternatives = undecided(header.alternatives, settings)
    further = (*first_design(alternatives), *without_fault(settings))
    place = f"{where} (with {in_words(further)})" if further else where
    spec = header.spec
    all_settings = (*header.settings.values(), *further)
    if all_settings:  # They depend on each other, as a ring's n and w do, so they are checked together.
        places = {setting: f"{place}, line {number}" for number, setting in header.settings.items()}
        spec = varied(spec, all_settings, place if further else _lines_of(header.settings, where), places)
        all_settings = tuple(without_products(spec, all_settings))
    written = with_fault(tuple(read_steps(steps, spec, place)), spec, settings, where)
    lines = with_waits(tuple(with_time_to_follow(written, spec)), spec)
    _refuse_unknown_names(lines, spec, place)
    refuse_unevaluable(lines, spec, place)
    settle = header.settle
    if has_real_start(spec, all_settings):
        lines = after_real_start(lines)
        if settle is None:
            settle = REAL_SETTLE
    return ChaosScript(
        spec=spec,
        seed=header.seed,
        lines=lines,
        settle=settle,
        alternatives=alternatives,
        cluster=asked_by(all_settings).get(USE, header.cluster),
        remarks=(*doubts, *remarks_on(spec, all_settings), *conflicts_in(spec, all_settings)),
        settings=all_settings,
    )


def _settings_without_equals(texts: Sequence[NumberedText], where: str, is_strict: bool) -> Iterator[str]:
    """`set` is also a word for `put`, so `set nodes 3` would write a key, and leave the cluster as it is.

    Below another step, or with a name that no setting has, that is what it is taken for. Our own names raise BadInput.
    Others, such as `retention.ms`, may be keys in older scripts, so they only yield a remark unless `is_strict`.
    """
    opening = list(takewhile(lambda each: _HEADER.fullmatch(each[1]) or _BARE_SET.fullmatch(each[1]), texts))
    suspects = [(number, found) for number, text in opening if (found := _BARE_SET.fullmatch(text))]
    if not suspects:
        return
    header = _read_header(opening, opening[-1][0], where)
    spec = header.spec
    with suppress(BadInput):  # It is reported later, with its lines.
        spec = varied(spec, tuple(header.settings.values()))
    for number, found in suspects[:MOST_EXAMINED]:
        name, value = found.groups()
        setting = f'"set {name}={brief(value)}"'
        is_doubtful = is_other_name_of_setting(spec, name)
        if name == SETTLE or is_setting(spec, name, value) or (is_strict and is_doubtful):
            request = f'"put {name} {brief(value)}"'
            raise BadInput(f"{where}, line {number}: write {setting} for the setting, or {request} to write that key")
        if is_doubtful:
            yield f"Line {number} writes a key. For the setting, write {setting}"


def _refuse_unknown_names(lines: Sequence[Line], spec: Spec, where: str) -> None:
    given = words_of_requests([line.step for line in lines])
    for line in lines:
        if mistake := next(unknown_names(line.step, spec, given), ""):
            raise BadInput(f"{where}, line {line.number}: {mistake}")


def refuse_unevaluable(lines: Sequence[Line], spec: Spec, where: str) -> None:
    """Raise BadInput for the first condition that cannot be evaluated, since its step would fail in every run."""
    names = names_of(spec)
    for line in lines:
        if mistake := wrong_kinds(line.step, names) or next(wrong_arguments(line.step, spec), ""):
            raise BadInput(f"{where}, line {line.number}: {mistake}")
        names = names_after(line.step, names, spec)


def _lines_of(numbers: Collection[int], where: str) -> str:
    first = min(numbers)
    last = max(numbers)
    return f"{where}, line {first}" if first == last else f"{where}, lines {first} to {last}"


class _Header(NamedTuple):
    cluster: str
    spec: Spec
    seed: int
    settle: int | None
    settings: dict[int, str]
    """By line."""
    alternatives: tuple[Alternatives, ...]


def _read_header(texts: list[NumberedText], first_step: int, where: str) -> _Header:
    cluster = FOR_SCRIPTS
    specs = {cluster: named_cluster(cluster, where)}
    seed = 1
    settings: dict[int, str] = {}
    compared: dict[int, str] = {}
    settle = None
    for number, text in texts:
        if not (found := _HEADER.fullmatch(text)):
            continue
        word = found[1].lower()
        value = found[2].strip()
        place = f"{where}, line {number}"
        if number > first_step:
            other = '; to write a key, use "put x 1"' if word == "set" else ""
            raise BadInput(f'{place}: "{word}" applies to the whole run, so move it above line {first_step}{other}')
        if word == "use":
            cluster = value.strip('"')
            if cluster not in specs:
                specs[cluster] = named_cluster(cluster, place)
        elif word == "set" and value.partition("=")[0].strip() == SETTLE:
            time = value.partition("=")[2].strip().strip('"')
            settle = Table({"settle": time}, place, path=("expect",)).duration("settle")
        elif word == "set":
            settings[number] = value
        elif word == "compare":
            compared[number] = value
        elif re.fullmatch(r"-?[0-9]{1,20}", value) and int(value) in WHOLE:
            seed = int(value)
        else:
            raise BadInput(f'{place}: a seed is a whole number of up to 64 bits, as in "seed 7"')
    alternatives = read_alternatives(compared.values(), _lines_of(compared, where)) if compared else ()
    return _Header(cluster, specs[cluster], seed, settle, settings, alternatives)


def without_comments(texts: Iterable[str], first: int = 1) -> Iterator[NumberedText]:
    """The lines that are neither empty nor comments, numbered from `first`."""
    return ((number, text) for number, text in enumerate(texts, first) if text.split("#")[0].strip())


def read_steps(texts: Iterable[NumberedText], spec: Spec, where: str, names: Names | None = None) -> Iterator[Line]:
    """Each step may use the `names`, by default the cluster's, and those from earlier steps.

    Raises BadInput. In a script, its notes are the next few mistakes, so that one run shows them all.
    """
    __tracebackhide__ = True
    names = names or names_of(spec)
    mistakes = list[str]()
    for number, written in texts:
        text, is_followed = without_follow(written) if spec.script_rules else (written, False)
        try:
            steps, names = _steps_in(text, spec, where, number, names)
            lines = followed_lines(number, steps, is_followed, where)
        except BadInput as mistake:
            if not spec.script_rules:
                raise
            mistakes.append(_with_advice(mistake, text, spec, names))
        else:
            if spec.script_rules and len(spec.nodes) + len(names.added) > NODES.most:
                mistakes.append(f"{where}, line {number}: a cluster has {NODES.most} nodes at most, and this adds more")
                break
            reasons = (_why_hopeless(step, spec) for step in steps if spec.script_rules)
            mistakes += [f"{where}, line {number}: {reason}" for reason in reasons if reason][:1]
            yield from lines
        if len(mistakes) == MOST_MISTAKES:
            break
    if mistakes:
        raise together(mistakes)


def _steps_in(text: str, spec: Spec, where: str, number: int, names: Names) -> tuple[list[Step], Names]:
    """The step in a line, or its several, and the names after them. Raises BadInput."""
    try:
        step = parse_step(text, where, number, names)
    except BadInput:
        parts = _BETWEEN_STEPS.split(text.partition(" #")[0].strip().removesuffix(";"))
        if '"' in text or _GOVERNS_ITS_LINE.search(text) or not parts[1:] or not all(map(_is_step, parts)):
            raise
        steps = []
        for part in parts:
            (step,), names = _steps_in(part, spec, where, number, names)
            steps.append(step)
        return steps, names
    if spec.script_rules and asks_nothing(step, names):
        raise BadInput(f"{where}, line {number}: this asks no question, so its outcome can never change")
    return [step], names_after(step, names, spec)


def _why_hopeless(step: Step, spec: Spec) -> str:
    """Why the step can never happen, or does not mean what it seems to; empty if it is sound."""
    if isinstance(step, Every) and step.duration < step.period:
        period = write_duration(step.period)
        duration = write_duration(step.duration)
        reason = f"this never runs, since the loop ends after {duration} and its first turn is after {period}"
        return f'{reason}; how long each fault lasts comes behind it, as in "every 2s for 10s kill n1 for 1s"'
    if isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return next(misread(step.condition, spec), "")
    return next(misread(step.what, spec), "") if isinstance(step, Show) else ""


def _with_advice(mistake: BadInput, text: str, spec: Spec, names: Names) -> str:
    from playground.runs.advice.for_scripts import advise  # A correct script needs none of it.

    return advise(text, mistake, spec, names)


def names_after(step: Step, names: Names, spec: Spec) -> Names:
    """The names with those that the step gives. An `add node` without one takes the next that is free."""
    if isinstance(step, Let):
        return names.and_nodes(introduced(step))
    added = [name for name in introduced(step) if name not in names.nodes]
    for ask in requests(step):
        if adds_node(ask) and nodes_of(ask.request) == (Named(""),):
            added.append(next_name(spec.nodes[-1], (*names.nodes, *added)))
    return replace(names.and_nodes(added), added=(*names.added, *added)) if added else names


def with_waits(lines: tuple[Line, ...], spec: Spec | None = None) -> tuple[Line, ...]:
    """The steps with `WARM_UP` and `AFTERMATH`, where they have no wait of their own.

    In production, the last wait is as long as the services take to react.
    """
    aftermath = max(AFTERMATH, longest_reaction(spec)) if spec and spec.production else AFTERMATH
    if lines and isinstance(lines[0].step, Now | RollingRestart | Let | Expect | ExpectFor | Show):
        lines = (Line(0, Wait(WARM_UP)), *lines)
    timed = [line.step for line in lines if not isinstance(line.step, Let | Expect | Show)]
    if timed and isinstance(timed[-1], Now | At | After | Changes | RollingRestart):
        lines = (*lines, Line(0, Wait(aftermath)))
    elif timed and isinstance(loop := timed[-1], Every):
        place = max(place for place, line in enumerate(lines) if line.step is loop) + 1
        if lines[place:] and all(asks_for_figures(line.step) for line in lines[place:]):
            lines = (*lines[:place], Line(0, Wait(loop.length)), *lines[place:])  # The run lasts that long anyway.
    return lines


def has_real_start(spec: Spec, settings: Iterable[str]) -> bool:
    """Whether these settings give a script real timings, with which its servers take seconds to start."""
    return spec.script_rules and not spec.production and asked_by(settings).get("real_timings") is True


def after_real_start(lines: tuple[Line, ...]) -> tuple[Line, ...]:
    """The steps, all put off by the same time if the first would come before servers with real timings are ready."""
    if (delay := REAL_START - _first_instant(lines)) <= 0:
        return lines
    later = (
        replace(line, step=replace(line.step, at=line.step.at + delay)) if isinstance(line.step, At) else line
        for line in lines
    )
    return (Line(0, Wait(delay)), *later)


def _first_instant(lines: tuple[Line, ...]) -> int:
    """When the first step other than a wait begins (us)."""
    now = 0
    for line in lines:
        match line.step:
            case Wait(duration):
                now += duration
            case After(delay):
                return now + delay
            case At(at):
                return max(now, at)
            case _:
                break
    return now

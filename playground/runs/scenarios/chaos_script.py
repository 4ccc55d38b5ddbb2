"""Reads a chaos script: a file that holds nothing but steps, one on each line.

    seed 7              # The header. It is optional, and comes before the first step.
    set nodes=5
    kill leader         # The steps.
    wait 2s

In the header, `use` chooses the cluster, `set` changes a setting and `seed` fixes the seed. `compare` gives a setting
several values. `read_script` builds the cluster from the header, parses the steps against that cluster, and adds the
waits that a script may leave out. It refuses what could never work, so that a mistake shows before anything runs.

The `steps` of a TOML scenario are read here too, with fewer conveniences unless its cluster has `script_rules`.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.io.errors import BadInput, together
from playground.io.escaping import brief
from playground.io.full_width import ascii_setting, to_ascii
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
from playground.runs.scenarios.planned_load import capacity_hint, why_impossible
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
"""How many mistakes in a script's steps are reported at once."""
WARM_UP = 1 * SECOND
"""The wait before a script that begins without one. At time 0 there is no leader to kill, and no client is sending."""
AFTERMATH = 2 * SECOND
"""The wait after a script that ends without one. Otherwise its last fault would be healed in the same instant."""
SETTLE = "expect.settle"
"""The setting for the time that the healed cluster has to recover. It belongs to the scenario, not to the cluster."""

_HEADER = re.compile(r"\s*(use|seed|compare|set(?=\s+[\w.-]+\s*=))[\s=:]+(.*?)(?:\s#.*)?", re.IGNORECASE)
"""A line of the header. The groups are its keyword and the rest, without a comment."""
_BARE_SET = re.compile(
    r'\s*set\s+([\w.-]+)(?:\s*:)?\s+(?:to\s+)?("[^"]*"|\[[^\]]*\]|[^\s=]\S*)\s*(?:\s#.*)?', re.IGNORECASE
)
"""A `set` without `=`, such as `set nodes 3` or `set nodes to 3`. The groups are the name and the value."""
_STEPS_FOR_SETTINGS = {"traffic": "load 3", "capacity": "capacity all 200"}
_SEED = re.compile(r"-?[0-9]{1,20}")

_BETWEEN_STEPS = re.compile(
    r"(?:(?<!\s)\s++)?;\s*"  # a semicolon
    r"|,?(?<!\s)\s++then\s+(?=(?:wait|expect)\b)"  # `then` before `wait` or `expect`
    r"|(?:(?<=\ds)|(?<=\dms)),?\s+then\s+"  # `then` after a time
)
"""What separates several steps in one line."""
_GOVERNS_ITS_LINE = re.compile(r"\b(every|when|whenever)\b", re.IGNORECASE)
"""These steps apply to all that follows them in their line, so it is not taken apart."""

_TOML_TITLE = re.compile(r"""^[ \t]*["']?title["']?[ \t]*=""", re.MULTILINE)
_TOML_OR_JSON_START = re.compile(r"\s*([\[{]|[\w.-]+\s*=)")

NumberedText = tuple[int, str]
"""The number of a line in its file, and its text."""


class ChaosScript(NamedTuple):
    """A script that has been read: its cluster, its seed and its steps."""

    spec: Spec
    seed: int
    lines: tuple[Line, ...]
    settle: int | None = None
    """The time to recover (us), from `set expect.settle=TIME`."""
    alternatives: tuple[Alternatives, ...] = ()
    """The settings of `compare`. The spec has the first value of each."""
    cluster: str = FOR_SCRIPTS
    """The name of the cluster that it starts from."""
    remarks: tuple[str, ...] = ()
    """Warnings about settings that do less than they seem to."""
    settings: tuple[str, ...] = ()
    """All settings that were applied to that cluster."""


def is_script(source: str, path: str) -> bool:
    """Tell a chaos script from a TOML file. Editors add suffixes such as .txt, so the content counts too."""
    if _TOML_TITLE.search(source):
        return False
    if path.lower().endswith(SCRIPT_SUFFIX):
        return True

    has_toml_suffix = path.lower().endswith(".toml")
    body = _without_header(_lines_of(source))
    if not body:
        return not has_toml_suffix

    _, first_text = body[0]
    if has_toml_suffix:
        step_text, _ = without_follow(first_text)
        return _is_step(step_text)
    return not _TOML_OR_JSON_START.match(first_text)


def read_script(source: str, where: str, settings: Sequence[str] = ()) -> ChaosScript:
    """Read the cluster, the seed and the steps of a script. `settings` overrule those in it.

    `where` names the file in error messages. Raises BadInput, with the line of the first mistake.
    """
    settings = list(map(ascii_setting, settings))
    texts = list(_lines_of(source))
    if len(texts) not in STEPS:
        raise BadInput(f"{where}: a script can have at most {STEPS.most} lines of steps, not {len(texts)}")

    # The setting `fault`, which `--each-fault` uses, supplies a step of its own.
    step_texts = _without_header(texts)
    has_single_fault = FAULT in asked_by(settings)
    if not step_texts and not has_single_fault:
        advice = 'write one per line, such as "kill leader" followed by "wait 2s"'
        if texts:
            advice += ", or run it with --each-fault"
        raise BadInput(f"{where} has no commands; {advice}")

    bare_set_remarks = tuple(_check_bare_sets(texts, where, is_strict=has_single_fault))
    last_line = source.count("\n") + 1
    first_step_line = step_texts[0][0] if step_texts else last_line
    header = _read_header(texts, first_step_line, where)

    alternatives = undecided(header.alternatives, settings)
    overrides = (*first_design(alternatives), *without_fault(settings))
    place = f"{where} (with {in_words(overrides)})" if overrides else where
    spec, all_settings = _build_cluster(header, overrides, place)

    lines = tuple(read_steps(step_texts, spec, place))
    lines = with_fault(lines, spec, settings, where)
    lines = tuple(with_time_to_follow(lines, spec))
    lines = with_waits(lines, spec)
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
        remarks=(
            *bare_set_remarks,
            *_full_width_remarks(step_texts),
            *remarks_on(spec, all_settings),
            *conflicts_in(spec, all_settings),
            *capacity_hint(spec, lines),
        ),
        settings=all_settings,
    )


def without_comments(texts: Iterable[str], first: int = 1) -> Iterator[NumberedText]:
    """Number the lines from `first`, and yield those that are neither empty nor comments."""
    for number, text in enumerate(texts, first):
        before_comment = text.partition("#")[0]
        if before_comment.strip():
            yield number, text


def _lines_of(source: str) -> Iterator[NumberedText]:
    """Yield a script's lines, converting header lines that were typed with full-width punctuation."""
    for number, text in without_comments(source.split("\n")):
        if _is_full_width_header(text) and not _is_step(text):
            text = to_ascii(text)
        yield number, text


def _is_full_width_header(text: str) -> bool:
    return not _HEADER.fullmatch(text) and bool(_HEADER.fullmatch(to_ascii(text)))


def _full_width_remarks(step_texts: Iterable[NumberedText]) -> Iterator[str]:
    """Warn about each `set` that is a valid write because its full-width equals sign is part of the key or value."""
    for number, text in step_texts:
        if _is_full_width_header(text):
            yield f'Line {number} writes a key. To change a setting, replace the full-width equals sign with "="'


def _without_header(texts: Iterable[NumberedText]) -> list[NumberedText]:
    return [(number, text) for number, text in texts if not _HEADER.fullmatch(text)]


# ---------------------------------------------------------------- the header


class _Header(NamedTuple):
    """What the lines before the first step say."""

    cluster: str
    spec: Spec
    """The named cluster, still without the `settings`."""
    seed: int
    settle: int | None
    settings: dict[int, str]
    """The text of each `set`, by the number of its line."""
    alternatives: tuple[Alternatives, ...]


def _read_header(texts: list[NumberedText], first_step_line: int, where: str) -> _Header:
    """Read the header's lines among `texts`. Raises BadInput if one is wrong, or stands below the first step."""
    cluster = FOR_SCRIPTS
    specs = {cluster: named_cluster(cluster, where)}
    seed = 1
    settle = None
    settings: dict[int, str] = {}
    compared: dict[int, str] = {}

    for number, text in texts:
        header_line = _HEADER.fullmatch(text)
        if not header_line:
            continue
        keyword = header_line[1].lower()
        argument = header_line[2].strip()
        place = f"{where}, line {number}"
        name, _, value = argument.partition("=")
        if number > first_step_line:
            raise _misplaced_header_line(keyword, name.strip(), place, first_step_line)

        if keyword == "use":
            cluster = argument.strip('"')
            if cluster not in specs:
                specs[cluster] = named_cluster(cluster, place)
        elif keyword == "set" and name.strip() == SETTLE:
            settle = _read_settle(value, place)
        elif keyword == "set":
            settings[number] = argument
        elif keyword == "compare":
            compared[number] = argument
        else:
            seed = _read_seed(argument, place)

    alternatives = read_alternatives(compared.values(), _place_of_lines(compared, where)) if compared else ()
    return _Header(cluster, specs[cluster], seed, settle, settings, alternatives)


def _misplaced_header_line(keyword: str, name: str, place: str, first_step_line: int) -> BadInput:
    message = f'{place}: "{keyword}" applies to the whole run, so move it above line {first_step_line}'
    if step := _STEPS_FOR_SETTINGS.get(name):
        message += f'. To change the {name} during the run, use a step such as "{step}".'
    elif keyword == "set":
        message += '. To write a key instead, use "put x 1".'
    return BadInput(message)


def _read_settle(text: str, place: str) -> int:
    """Read the value of `expect.settle` by the same rules as in a TOML scenario."""
    table = Table({"settle": text.strip().strip('"')}, place, path=("expect",))
    return table.duration("settle")


def _read_seed(text: str, place: str) -> int:
    if _SEED.fullmatch(text) and int(text) in WHOLE:
        return int(text)
    raise BadInput(f'{place}: the seed must be a 64-bit integer, as in "seed 7"')


def _place_of_lines(numbers: Collection[int], where: str) -> str:
    """Name a range of lines for an error message."""
    first = min(numbers)
    last = max(numbers)
    return f"{where}, line {first}" if first == last else f"{where}, lines {first} to {last}"


def _build_cluster(header: _Header, overrides: Sequence[str], place: str) -> tuple[Spec, tuple[str, ...]]:
    """Apply the header's settings, and then the `overrides`, to its cluster. Returns the cluster and the settings."""
    settings = (*header.settings.values(), *overrides)
    if not settings:
        return header.spec, ()

    # Settings depend on each other, as a ring's n and w do, so they are checked together.
    place_of_each = {setting: f"{place}, line {number}" for number, setting in header.settings.items()}
    place_of_all = place if overrides else _place_of_lines(header.settings, place)
    spec = varied(header.spec, settings, place_of_all, place_of_each)
    return spec, tuple(without_products(spec, settings))


def _check_bare_sets(texts: Sequence[NumberedText], where: str, *, is_strict: bool) -> Iterator[str]:
    """Catch a setting that lacks its `=`. Raises BadInput where that is certain, and yields a remark where it is not.

    `set` is also a word for `put`, so `set nodes 3` would write a key, and leave the cluster as it is. Below another
    step, or with a name that no setting has, that is what it is taken for. The names of our own settings are refused.
    Their other names, such as `retention.ms`, may be keys in older scripts, so they are refused only if `is_strict`.
    """
    opening: list[NumberedText] = []
    suspects: list[tuple[int, str, str]] = []
    for number, text in texts:
        if bare_set := _BARE_SET.fullmatch(text):
            suspects.append((number, bare_set[1], bare_set[2]))
        elif not _HEADER.fullmatch(text):
            break
        opening.append((number, text))
    if not suspects:
        return

    # Which settings exist depends on the cluster that the header describes.
    last_opening_line, _ = opening[-1]
    header = _read_header(opening, last_opening_line, where)
    spec = header.spec
    with suppress(BadInput):  # It is reported later, with its lines.
        spec = varied(spec, tuple(header.settings.values()))

    for number, name, value in suspects[:MOST_EXAMINED]:
        as_setting = f'"set {name}={brief(to_ascii(value).removeprefix("="))}"'
        as_request = f'"put {name} {brief(value)}"'
        is_other_name = is_other_name_of_setting(spec, name)
        is_own_name = name == SETTLE or is_setting(spec, name, value)
        if is_own_name or (is_other_name and is_strict):
            advice = f"missing equals sign; use {as_setting} to change the setting, or {as_request} to write a key"
            raise BadInput(f"{where}, line {number}: {advice}")
        if is_other_name:
            yield f"Line {number} writes a key. To change the setting, use {as_setting}"


# ---------------------------------------------------------------- the steps


def read_steps(texts: Iterable[NumberedText], spec: Spec, where: str, names: Names | None = None) -> Iterator[Line]:
    """Parse lines of steps. Each may use the `names`, by default the cluster's, and those from earlier steps.

    Raises BadInput. In a script, its notes are the next few mistakes, so that one run shows them all.
    """
    __tracebackhide__ = True  # pytest leaves this frame out of a traceback.
    if names is None:
        names = names_of(spec)

    mistakes: list[str] = []
    for number, text in texts:
        is_followed = False
        if spec.script_rules:
            text, is_followed = without_follow(text)

        try:
            steps, names = _parse_line(text, spec, where, number, names)
            lines = followed_lines(number, steps, is_followed, where)
        except BadInput as mistake:
            if not spec.script_rules:
                raise
            mistakes.append(_with_advice(mistake, text, spec, names))
        else:
            place = f"{where}, line {number}"
            if spec.script_rules and len(spec.nodes) + len(names.added) > NODES.most:
                mistakes.append(f"{place}: this step would exceed the limit of {NODES.most} nodes")
                break
            if reason := _first_hopeless_step(steps, spec):
                mistakes.append(f"{place}: {reason}")
            yield from lines

        if len(mistakes) == MOST_MISTAKES:
            break

    if mistakes:
        raise together(mistakes)


def _parse_line(text: str, spec: Spec, where: str, number: int, names: Names) -> tuple[list[Step], Names]:
    """Parse a line as one step, or else as several. Returns the steps and the names after them. Raises BadInput."""
    try:
        step = parse_step(text, where, number, names)
    except BadInput:
        parts = _split_into_steps(text)
        if not parts:
            raise
        steps: list[Step] = []
        for part in parts:
            (step,), names = _parse_line(part, spec, where, number, names)
            steps.append(step)
        return steps, names

    if spec.script_rules and asks_nothing(step, names):
        raise BadInput(f"{where}, line {number}: this condition is constant because it does not query the cluster")
    return [step], names_after(step, names, spec)


def _split_into_steps(text: str) -> list[str]:
    """Split a line such as `kill n1; wait 2s`. Returns an empty list unless it has several parts, and all are steps."""
    has_quotes = '"' in text
    if has_quotes or _GOVERNS_ITS_LINE.search(text):
        return []

    before_comment = text.partition(" #")[0]
    parts = _BETWEEN_STEPS.split(before_comment.strip().removesuffix(";"))
    if len(parts) > 1 and all(_is_step(part) for part in parts):
        return parts
    return []


def _is_step(text: str) -> bool:
    try:
        parse_step(text)
    except BadInput:
        return False
    return True


def names_after(step: Step, names: Names, spec: Spec) -> Names:
    """Add to `names` those that the step introduces. An `add node` without a name takes the next that is free."""
    if isinstance(step, Let):
        return names.and_nodes(introduced(step))

    added = [name for name in introduced(step) if name not in names.nodes]
    for ask in requests(step):
        adds_unnamed_node = adds_node(ask) and nodes_of(ask.request) == (Named(""),)
        if adds_unnamed_node:
            added.append(next_name(spec.nodes[-1], (*names.nodes, *added)))

    if not added:
        return names
    return replace(names.and_nodes(added), added=(*names.added, *added))


# ---------------------------------------------------------------- steps that parse, and still cannot work


def _first_hopeless_step(steps: Iterable[Step], spec: Spec) -> str:
    """Explain the first of a script's steps that is hopeless. Returns an empty string if there is none."""
    if spec.script_rules:
        for step in steps:
            if reason := _why_hopeless(step, spec):
                return reason
    return ""


def _why_hopeless(step: Step, spec: Spec) -> str:
    """Explain why a step can never happen, or does not mean what it seems to. The text is empty if it is sound."""
    if isinstance(step, Every) and step.duration < step.period:
        period = write_duration(step.period)
        duration = write_duration(step.duration)
        reason = f"this loop never runs because its interval ({period}) is longer than its duration ({duration})"
        return f'{reason}. Put the duration of a fault after the fault, as in "every 2s for 10s kill n1 for 1s".'
    if isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return next(misread(step.condition, spec), "")
    if isinstance(step, Show):
        return next(misread(step.what, spec), "")
    return why_impossible(step, spec)


def _with_advice(mistake: BadInput, text: str, spec: Spec, names: Names) -> str:
    from playground.runs.advice.for_scripts import advise  # A correct script needs none of it.

    return advise(text, mistake, spec, names)


def _refuse_unknown_names(lines: Sequence[Line], spec: Spec, where: str) -> None:
    """Raise BadInput for the first condition that asks about a name which neither the cluster nor a request has."""
    words_in_requests = words_of_requests([line.step for line in lines])
    for line in lines:
        mistake = next(unknown_names(line.step, spec, words_in_requests), "")
        if mistake:
            raise BadInput(f"{where}, line {line.number}: {mistake}")


def refuse_unevaluable(lines: Sequence[Line], spec: Spec, where: str) -> None:
    """Raise BadInput for the first condition that cannot be evaluated, since its step would fail in every run."""
    names = names_of(spec)
    for line in lines:
        mistake = wrong_kinds(line.step, names)
        if not mistake:
            mistake = next(wrong_arguments(line.step, spec), "")
        if mistake:
            raise BadInput(f"{where}, line {line.number}: {mistake}")
        names = names_after(line.step, names, spec)


# ---------------------------------------------------------------- the waits that a script may leave out


def with_waits(lines: tuple[Line, ...], spec: Spec | None = None) -> tuple[Line, ...]:
    """Add `WARM_UP` before the steps and `AFTERMATH` behind them, where they have no wait of their own.

    In production, the last wait is as long as the services take to react.
    """
    aftermath = AFTERMATH
    if spec and spec.production:
        aftermath = max(AFTERMATH, longest_reaction(spec))

    begins_at_once = bool(lines) and isinstance(lines[0].step, Now | RollingRestart | Let | Expect | ExpectFor | Show)
    if begins_at_once:
        lines = (_generated_wait(WARM_UP), *lines)

    timed_steps = [line.step for line in lines if not isinstance(line.step, Let | Expect | Show)]
    last_step = timed_steps[-1] if timed_steps else None
    if isinstance(last_step, Now | At | After | Changes | RollingRestart):
        return (*lines, _generated_wait(aftermath))
    if isinstance(last_step, Every):
        return _with_wait_for_loop(lines, last_step)
    return lines


def _with_wait_for_loop(lines: tuple[Line, ...], loop: Every) -> tuple[Line, ...]:
    """Let questions about figures wait for the end of the loop above them. The run lasts that long anyway."""
    loop_index = max(index for index, line in enumerate(lines) if line.step is loop)
    up_to_loop = lines[: loop_index + 1]
    after_loop = lines[loop_index + 1 :]
    if after_loop and all(asks_for_figures(line.step) for line in after_loop):
        return (*up_to_loop, _generated_wait(loop.length), *after_loop)
    return lines


def _generated_wait(duration: int) -> Line:
    """Make a `wait` that stands in no line of the file."""
    return Line(number=0, step=Wait(duration))


def has_real_start(spec: Spec, settings: Iterable[str]) -> bool:
    """Return whether these settings give a script real timings, with which its servers take seconds to start."""
    return spec.script_rules and not spec.production and asked_by(settings).get("real_timings") is True


def after_real_start(lines: tuple[Line, ...]) -> tuple[Line, ...]:
    """Put off all steps by the same time, if the first would come before servers with real timings are ready."""
    delay = REAL_START - _first_instant(lines)
    if delay <= 0:
        return lines

    delayed = [_generated_wait(delay)]
    for line in lines:
        # An `at` counts from the script's start, so the wait above does not move it.
        if isinstance(line.step, At):
            line = replace(line, step=replace(line.step, at=line.step.at + delay))
        delayed.append(line)
    return tuple(delayed)


def _first_instant(lines: tuple[Line, ...]) -> int:
    """Return when the first step other than a wait begins (us)."""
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

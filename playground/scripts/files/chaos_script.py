"""Parses a chaos script: a plain text file that describes a scenario with one step per line.

    seed 7              # The header. It is optional, and comes before the first step.
    set nodes=5
    kill leader         # The steps.
    wait 2s

`read_script` builds the cluster's `Spec` from the header (see `script_header`), parses the steps against that cluster,
and adds the waits that a script may omit. It rejects steps that could never work, so errors appear before the run.

A step that starts with `follow` is also explained in detail in the report. `Names` holds the names of nodes and
services that a step may use. The *real timings* are the timeouts of the real systems, instead of the short defaults.

`read_steps` also parses the `steps` of a TOML scenario, with fewer conveniences unless its cluster has `script_rules`.
Throughout, `where` and `place` are locations for error messages, and times are microseconds.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cluster import adds_node
from playground.config import (
    FOR_SCRIPTS,
    REAL_SETTLE,
    REAL_START,
    USE,
    conflicts_in,
    format_for_title,
    longest_reaction,
    migrated,
    remarks_on,
    values_by_key,
)
from playground.io import NODES, STEPS, BadInput, ascii_setting, combine_errors, to_ascii, write_duration
from playground.language import Names, names_of, next_name, parse_step
from playground.migrations import keeps_script_waits, migrate_preset, migrate_step, was_saved_by_a_release
from playground.model import (
    After,
    At,
    Changes,
    Every,
    Expect,
    ExpectFor,
    Let,
    Line,
    Named,
    Now,
    RollingRestart,
    Show,
    Sometimes,
    Spec,
    Step,
    Wait,
    WaitUntil,
    introduced,
    nodes_of,
    requests_in,
)
from playground.scripts.conditions import (
    argument_errors,
    asks_for_figures,
    asks_nothing,
    uncalled_function,
    unit_errors,
    unknown_name_errors,
    words_of_requests,
    wrong_kinds,
)
from playground.scripts.files.built_in import SCRIPT_SUFFIX
from playground.scripts.files.compared_designs import Alternatives, first_design, unfixed_alternatives
from playground.scripts.files.planned_load import capacity_hint, why_impossible
from playground.scripts.files.script_header import (
    NumberedText,
    build_cluster,
    check_bare_sets,
    is_header_line,
    is_whole_header_line,
    read_header,
)
from playground.scripts.files.signs import TOML_TITLE, is_kafka_output
from playground.scripts.files.single_fault import FAULT, with_fault, without_fault
from playground.scripts.steps import followed_lines, marked_as_saved, with_time_to_follow, without_follow

MOST_MISTAKES = 5
"""The maximum number of errors in a script's steps that are reported together."""
WARM_UP = 1 * SECOND
"""The wait added before a script that starts without one. At time 0 there is no leader to kill, and no traffic."""
AFTERMATH = 2 * SECOND
"""The wait added after a script that ends without one. Otherwise its last fault would be healed immediately."""

_STEP_SEPARATOR = re.compile(
    r"(?:(?<!\s)\s++)?;\s*"  # a semicolon
    r"|,?(?<!\s)\s++then\s+(?=(?:wait|expect)\b)"  # `then` before `wait` or `expect`
    r"|(?:(?<=\ds)|(?<=\dms)),?\s+then\s+"  # `then` after a time
)
r"""The separators between several steps on one line.

`(?<!\s)\s++` matches a whole run of white space, and only from its start. That avoids rescanning a long run.
"""
_WHOLE_LINE_KEYWORD = re.compile(r"\b(every|when|whenever)\b", re.IGNORECASE)
"""Keywords that apply to the rest of their line, which must therefore not be split into steps."""

_ZERO_WIDTH_SPACE = "\u200b"

_TOML_OR_JSON_START = re.compile(r"\s*([\[{]|[\w.-]+\s*=)")
"""The start of a TOML table, of a JSON value, or of a TOML assignment."""


class ChaosScript(NamedTuple):
    """A parsed script: its cluster, its seed and its steps."""

    spec: Spec
    seed: int
    lines: tuple[Line, ...]
    settle: int | None = None
    """The time that the healed cluster has to recover, as from `set expect.settle=TIME`; None for the default."""
    alternatives: tuple[Alternatives, ...] = ()
    """The settings of `compare`. The spec has the first value of each."""
    cluster: str = FOR_SCRIPTS
    """The name of the preset cluster on which the spec is based."""
    remarks: tuple[str, ...] = ()
    """Warnings about settings that do less than they seem to."""
    settings: tuple[str, ...] = ()
    """All settings that were applied to that cluster."""
    may_fail: tuple[str, ...] = ()
    """The checks whose failure the script accepts, as from `set expect.may_fail=["lost-write"]`."""


def is_script(source: str, path: str) -> bool:
    """Return whether a file is a chaos script, as opposed to a TOML scenario or the output of Kafka's tools.

    The content is considered as well as the path, because editors may add a suffix such as `.txt`.
    """
    if TOML_TITLE.search(source) or is_kafka_output(source):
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
    """Parse the cluster, the seed and the steps of a script. `settings` override those in its header.

    `where` names the file in error messages. Raises BadInput, with line numbers for errors in particular lines.
    """
    settings = list(map(ascii_setting, settings))
    texts = list(_lines_of(source))
    if len(texts) not in STEPS:  # `STEPS` is the permitted range.
        raise BadInput(f"{where}: a script can have at most {STEPS.most} lines of steps, not {len(texts)}")

    step_texts = _without_header(texts)
    has_single_fault = FAULT in values_by_key(settings)  # This setting, which `--each-fault` uses, supplies a step.
    if not step_texts and not has_single_fault:
        raise _no_commands_error(where, has_header=bool(texts))

    bare_set_remarks = tuple(check_bare_sets(texts, where, is_strict=has_single_fault))
    if step_texts:
        first_step_line, _ = step_texts[0]
    else:
        first_step_line = source.count("\n") + 1  # The last line, so that the whole file counts as header.
    _reject_invalid_lines_in_header(texts, settings, where)
    header = read_header(texts, first_step_line, where)

    # Each `compare` setting that the caller has not fixed takes its first value.
    alternatives = unfixed_alternatives(header.alternatives, settings)
    overrides = (*first_design(alternatives), *without_fault(settings))
    place = f"{where} (with {format_for_title(overrides)})" if overrides else where
    spec, all_settings = build_cluster(header, overrides, place)

    lines = tuple(read_steps(step_texts, spec, place))
    if was_saved_by_a_release(source):
        lines = marked_as_saved(lines, awaits_shutdowns=keeps_script_waits(source))
    lines = with_fault(lines, spec, settings, where)
    lines = tuple(with_time_to_follow(lines, spec))
    lines = with_waits(lines, spec)  # Must follow the two calls above, which can change how the script ends.
    _reject_unknown_names(lines, spec, place)
    refuse_unevaluable(lines, spec, place)

    settle = header.settle
    if has_real_start(spec, all_settings):
        if keeps_script_waits(source):
            lines = after_real_start(lines)
        if settle is None:
            settle = REAL_SETTLE

    preset, _ = migrate_preset(values_by_key(all_settings).get(USE, header.cluster))
    _, migration_remarks = migrated(header.spec, (*header.settings.values(), *header.retired, *overrides))
    return ChaosScript(
        spec=spec,
        seed=header.seed,
        lines=lines,
        settle=settle,
        alternatives=alternatives,
        cluster=preset,
        remarks=(
            *migration_remarks,
            *bare_set_remarks,
            *_full_width_remarks(step_texts),
            *remarks_on(spec, all_settings),
            *conflicts_in(spec, all_settings),
            *capacity_hint(spec, lines),
        ),
        settings=all_settings,
        may_fail=header.may_fail,
    )


def _reject_invalid_lines_in_header(texts: Sequence[NumberedText], settings: Sequence[str], where: str) -> None:
    """Raise BadInput for invalid steps above a header line. Otherwise that valid line would be blamed."""
    header_end = max((number for number, text in texts if is_header_line(text)), default=0)
    early_steps = [(number, text) for number, text in _without_header(texts) if number < header_end]
    if not early_steps:
        return

    header = read_header(list(texts), header_end, where)
    overrides = (*first_design(unfixed_alternatives(header.alternatives, settings)), *without_fault(settings))
    try:
        spec, _ = build_cluster(header, overrides, where)
    except BadInput:
        return  # Without a cluster, the steps cannot be checked.
    list(read_steps(early_steps, spec, where))


def _no_commands_error(where: str, *, has_header: bool) -> BadInput:
    """Build the error for a script that has nothing to run."""
    advice = 'write one per line, such as "kill leader" followed by "wait 2s"'
    if has_header:
        advice += ", or run it with --each-fault"
    return BadInput(f"{where} has no commands; {advice}")


def without_comments(texts: Iterable[str], first: int = 1) -> Iterator[NumberedText]:
    """Number the lines from `first`, and yield those that are neither empty nor comments."""
    for number, text in enumerate(texts, first):
        before_comment = text.partition("#")[0]
        if before_comment.strip():
            yield number, text


def _lines_of(source: str) -> Iterator[NumberedText]:
    """Yield a script's lines, converting header lines that were typed with full-width punctuation."""
    for number, text in without_comments(source.split("\n")):
        if not is_header_line(text) and is_header_line(text.replace(_ZERO_WIDTH_SPACE, "")):
            text = text.replace(_ZERO_WIDTH_SPACE, "")  # Otherwise a pasted `set nodes=3` would write the key `nodes`.
        if _is_full_width_header(text) and not _is_step(text):
            text = to_ascii(text)
        yield number, text


def _is_full_width_header(text: str) -> bool:
    """Return whether the line is a header line only once its full-width (East Asian) characters become ASCII."""
    return not is_header_line(text) and is_header_line(to_ascii(text))


def _full_width_remarks(step_texts: Iterable[NumberedText]) -> Iterator[str]:
    """Warn about each `set` that is a valid write because its full-width equals sign is part of the key or value."""
    for number, text in step_texts:
        if _is_full_width_header(text):
            yield f'Line {number} writes a key. To change a setting, replace the full-width equals sign with "="'


def _without_header(texts: Iterable[NumberedText]) -> list[NumberedText]:
    return [(number, text) for number, text in texts if not is_header_line(text)]


# ---------------------------------------------------------------- the steps


def read_steps(texts: Iterable[NumberedText], spec: Spec, where: str, names: Names | None = None) -> Iterator[Line]:
    """Parse lines of steps. A step may use `names` (by default the cluster's) and any that earlier steps introduce.

    Raises BadInput, possibly after valid lines have been yielded, so consume the whole iterator before using any.
    With `script_rules`, parsing continues after an error and up to `MOST_MISTAKES` errors are raised together, so
    that the user can fix them in one pass.
    """
    __tracebackhide__ = True  # Makes pytest omit this frame from tracebacks.
    if names is None:
        names = names_of(spec)

    errors: list[str] = []
    for number, text in texts:
        text = migrate_step(text)
        is_followed = False
        if spec.script_rules:
            text, is_followed = without_follow(text)

        try:
            steps, names = _parse_line(text, spec, where, number, names)
            lines = followed_lines(number, steps, is_followed, where)
        except BadInput as error:
            if not spec.script_rules:
                raise
            errors.append(_with_advice(error, text, spec, names))
        else:
            place = f"{where}, line {number}"
            if spec.script_rules and len(spec.nodes) + len(names.added) > NODES.most:
                errors.append(f"{place}: this step would exceed the limit of {NODES.most} nodes")
                break
            if reason := _first_semantic_error(steps, spec):
                errors.append(f"{place}: {reason}")
            yield from lines

        if len(errors) == MOST_MISTAKES:
            break

    if errors:
        raise combine_errors(errors)


def _parse_line(text: str, spec: Spec, where: str, number: int, names: Names) -> tuple[list[Step], Names]:
    """Parse a line as one step, or else as several. Return the steps and the updated names. Raises BadInput."""
    try:
        step = parse_step(text, where, number, names)
    except BadInput:
        parts = _split_into_steps(text)
        if not parts:
            raise
        steps: list[Step] = []
        for part in parts:
            # Each part is known to parse as a single step.
            (step,), names = _parse_line(part, spec, where, number, names)
            steps.append(step)
        return steps, names

    if spec.script_rules and asks_nothing(step, names):
        if function := uncalled_function(step):
            raise BadInput(f'{where}, line {number}: the function "{function}" needs parentheses')
        raise BadInput(f"{where}, line {number}: this condition is constant because it does not query the cluster")
    return [step], names_after(step, names, spec)


def _split_into_steps(text: str) -> list[str]:
    """Split a line such as `kill n1; wait 2s`. Return an empty list unless it has several parts that are all steps."""
    has_quotes = '"' in text
    if has_quotes or _WHOLE_LINE_KEYWORD.search(text):
        return []

    before_comment = text.partition(" #")[0]
    parts = _STEP_SEPARATOR.split(before_comment.strip().removesuffix(";"))
    if len(parts) > 1 and all(_is_step(part) for part in parts):
        return parts
    return []


def _is_step(text: str) -> bool:
    """Return whether the text parses as a single step."""
    try:
        parse_step(text)
    except BadInput:
        return False
    return True


def has_valid_syntax(text: str) -> bool:
    """Return whether the text could be a line of some script, whichever nodes and settings its cluster has."""
    step_text, _ = without_follow(text)
    return is_whole_header_line(text) or _is_step(step_text) or bool(_split_into_steps(step_text))


def names_at_end(steps: Iterable[Step], spec: Spec) -> Names:
    """Return the cluster's names plus those that the steps introduce."""
    names = names_of(spec)
    for step in steps:
        names = names_after(step, names, spec)
    return names


def names_after(step: Step, names: Names, spec: Spec) -> Names:
    """Return `names` plus those that the step introduces. An `add node` without a name takes the next free one."""
    if isinstance(step, Let):
        return names.and_nodes(introduced(step))

    added = [name for name in introduced(step) if name not in names.nodes]
    for ask in requests_in(step):
        adds_unnamed_node = adds_node(ask) and nodes_of(ask.request) == (Named(""),)
        if adds_unnamed_node:
            added.append(next_name(spec.nodes[-1], (*names.nodes, *added)))

    if not added:
        return names
    return replace(names.and_nodes(added), added=(*names.added, *added))


# ---------------------------------------------------------------- steps that parse but cannot work


def _first_semantic_error(steps: Iterable[Step], spec: Spec) -> str:
    """Return the error for the first of the steps that cannot work; empty if all can, or without `script_rules`."""
    if spec.script_rules:
        for step in steps:
            if reason := _semantic_error(step, spec):
                return reason
    return ""


def _semantic_error(step: Step, spec: Spec) -> str:
    """Explain why a step can never happen, or does not mean what it seems to. Return an empty string if it is valid."""
    if isinstance(step, Every) and step.duration < step.period:
        period = write_duration(step.period)
        duration = write_duration(step.duration)
        reason = f"this loop never runs because its interval ({period}) is longer than its duration ({duration})"
        return f'{reason}. Put the duration of a fault after the fault, as in "every 2s for 10s kill n1 for 1s".'

    # `unit_errors` yields a message for each error in the units of a condition.
    if isinstance(step, Expect | ExpectFor | WaitUntil | Sometimes):
        return next(unit_errors(step.condition, spec), "")
    if isinstance(step, Show):
        return next(unit_errors(step.what, spec), "")
    return why_impossible(step, spec)


def _with_advice(error: BadInput, text: str, spec: Spec, names: Names) -> str:
    """Return the message of a parse error in the line `text`, with advice on how to fix it."""
    from playground.scripts.hints import advise_script  # Imported lazily: a valid script needs no advice.

    return advise_script(text, error, spec, names)


def _reject_unknown_names(lines: Sequence[Line], spec: Spec, where: str) -> None:
    """Raise BadInput for the first condition that uses a name found neither in the cluster nor in any request."""
    words_in_requests = words_of_requests([line.step for line in lines])
    for line in lines:
        error = next(unknown_name_errors(line.step, spec, words_in_requests), "")
        if error:
            raise BadInput(f"{where}, line {line.number}: {error}")


def refuse_unevaluable(lines: Sequence[Line], spec: Spec, where: str) -> None:
    """Raise BadInput for the first condition that cannot be evaluated, since its step would fail in every run."""
    names = names_of(spec)
    for line in lines:
        error = wrong_kinds(line.step, names)
        if not error:
            error = next(argument_errors(line.step, spec), "")
        if error:
            raise BadInput(f"{where}, line {line.number}: {error}")
        names = names_after(line.step, names, spec)


# ---------------------------------------------------------------- implicit waits


def with_waits(lines: tuple[Line, ...], spec: Spec | None = None) -> tuple[Line, ...]:
    """Add `WARM_UP` before the steps and `AFTERMATH` after them, unless the script already waits there.

    On the `production` cluster, the final wait is extended to the longest time that a service takes to react.
    """
    aftermath = AFTERMATH
    if spec and spec.production:
        aftermath = max(AFTERMATH, longest_reaction(spec))

    first_step = lines[0].step if lines else None
    starts_immediately = isinstance(first_step, Now | RollingRestart | Let | Expect | ExpectFor | Show)
    if starts_immediately:
        lines = (_generated_wait(WARM_UP), *lines)

    # `let`, `expect` and `show` only read the state, so they do not decide how the script ends.
    timed_steps = [line.step for line in lines if not isinstance(line.step, Let | Expect | Show)]
    last_step = timed_steps[-1] if timed_steps else None
    ends_with_command = isinstance(last_step, Now | At | After | Changes | RollingRestart)
    if ends_with_command:
        return (*lines, _generated_wait(aftermath))
    if isinstance(last_step, Every):
        return _with_wait_for_loop(lines, last_step)
    return lines


def _with_wait_for_loop(lines: tuple[Line, ...], loop: Every) -> tuple[Line, ...]:
    """Insert a wait for the end of `loop`, if it is followed only by steps that query metrics.

    The run lasts until the loop ends in any case, so the wait does not lengthen it.
    """
    loop_index = max(index for index, line in enumerate(lines) if line.step is loop)
    up_to_loop = lines[: loop_index + 1]
    after_loop = lines[loop_index + 1 :]
    if after_loop and all(asks_for_figures(line.step) for line in after_loop):
        return (*up_to_loop, _generated_wait(loop.length), *after_loop)
    return lines


def _generated_wait(duration: int) -> Line:
    """Create an implicit `wait` step. Its line number is 0, because it does not appear in the file."""
    return Line(number=0, step=Wait(duration))


def has_real_start(spec: Spec, settings: Iterable[str]) -> bool:
    """Return whether the settings enable `real_timings` for a script, so that its servers take seconds to start."""
    return spec.script_rules and not spec.production and values_by_key(settings).get("real_timings") is True


def after_real_start(lines: tuple[Line, ...]) -> tuple[Line, ...]:
    """Delay all steps equally, if the first would otherwise run before servers with real timings are ready."""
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
    """Return the time at which the first step other than a `wait` starts."""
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

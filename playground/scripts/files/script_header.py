"""Parses the header of a chaos script: the lines before the first step, which describe the whole run.

    use production      # The preset cluster to start from.
    set nodes=5         # A setting of that cluster.
    compare zones=1,3   # A setting with several values, to be compared.
    seed 7

`chaos_script.read_script` calls `check_bare_sets`, `read_header` and `build_cluster`, in that order. Throughout,
`where` and `place` are locations for error messages, and times are microseconds.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

from playground.config import (
    FOR_SCRIPTS,
    MOST_EXAMINED,
    is_other_name_of_setting,
    is_setting,
    migrated,
    named_cluster,
    replace_product_names,
    value_of,
    varied,
)
from playground.io import WHOLE, BadInput, Table, brief, to_ascii, without_separators
from playground.migrations import is_retired
from playground.model import Spec
from playground.record import MAY_FAIL
from playground.scripts.files.compared_designs import Alternatives, read_alternatives

SETTLE_KEY = "expect.settle"
"""The setting for the time that the healed cluster has to recover. It belongs to the scenario, not to the cluster."""

_HEADER = re.compile(r"\s*(use|seed|compare|set(?=\s+[\w.-]+\s*=))[\s=:]+(.*?)(?:\s#.*)?", re.IGNORECASE)
"""A line of the header. The groups are its keyword and the rest, without a comment."""
_BARE_SET = re.compile(
    r'\s*set\s+([\w.-]+)(?:\s*:)?\s+(?:to\s+)?("[^"]*"|\[[^\]]*\]|[^\s=]\S*)\s*(?:\s#.*)?', re.IGNORECASE
)
"""A `set` without `=`, such as `set nodes 3` or `set nodes to 3`. The groups are the name and the value."""
_STEPS_FOR_SETTINGS = {"traffic": "load 3", "capacity": "capacity all 200"}
"""For settings that a step can change during the run, an example of that step."""
_SEED = re.compile(r"-?[0-9]{1,20}")

NumberedText = tuple[int, str]
"""The number of a line in its file, and its text."""


class Header(NamedTuple):
    """The parsed contents of the lines before the first step."""

    cluster: str
    """The name of the preset cluster, as written."""
    spec: Spec
    """The preset cluster, before `settings` are applied."""
    seed: int
    settle: int | None
    """The value of `SETTLE_KEY`; None if the header does not set it."""
    settings: dict[int, str]
    """The text of each `set`, by the number of its line."""
    alternatives: tuple[Alternatives, ...]
    """The settings of `compare`, each with its values."""
    may_fail: tuple[str, ...]
    """The checks that all lines with `MAY_FAIL` name."""
    retired: tuple[str, ...]
    """Each value of a retired setting in `compare`, as `KEY=VALUE`. `alternatives` omits them."""


def is_header_line(text: str) -> bool:
    """Return whether the line starts with a header keyword. A `set` counts only if it has an `=`."""
    return _HEADER.fullmatch(text) is not None


def is_whole_header_line(text: str) -> bool:
    """Return whether a header line also has the form of its keyword's argument, unlike "use the other side"."""
    header_line = _HEADER.fullmatch(text)
    if header_line is None:
        return False
    argument = header_line[2].strip()
    return "=" in argument or len(argument.split()) == 1


def read_header(texts: list[NumberedText], first_step_line: int, where: str) -> Header:
    """Parse the header lines among `texts`. Raises BadInput if one is invalid, or comes after the first step."""
    cluster = FOR_SCRIPTS
    specs = {cluster: named_cluster(cluster, where)}
    seed = 1
    settle = None
    may_fail: list[str] = []
    settings: dict[int, str] = {}
    comparisons: dict[int, str] = {}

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
            cluster = str(value_of(argument))
            if cluster not in specs:
                specs[cluster] = named_cluster(cluster, place, "\n".join(line for _, line in texts))
        elif keyword == "set" and name.strip() == SETTLE_KEY:
            settle = _read_settle(value, place)
        elif keyword == "set" and name.strip() == MAY_FAIL:
            may_fail += read_checks(value, place)
        elif keyword == "set":
            settings[number] = argument
        elif keyword == "compare":
            comparisons[number] = argument
        else:  # The only remaining keyword is "seed".
            seed = _read_seed(argument, place)

    alternatives: tuple[Alternatives, ...] = ()
    if comparisons:
        alternatives = read_alternatives(comparisons.values(), _format_line_range(comparisons, where))
    retired = [axis for axis in alternatives if is_retired(axis.key)]
    return Header(
        cluster=cluster,
        spec=specs[cluster],
        seed=seed,
        settle=settle,
        settings=settings,
        alternatives=tuple(axis for axis in alternatives if axis not in retired),
        may_fail=tuple(may_fail),
        retired=tuple(f"{axis.key}={value}" for axis in retired for value in axis.values),
    )


def _misplaced_header_line(keyword: str, name: str, place: str, first_step_line: int) -> BadInput:
    """Build the error for a header line that comes after the first step, with advice on what to write instead."""
    message = f'{place}: "{keyword}" applies to the whole run, so move it above line {first_step_line}'
    if step := _STEPS_FOR_SETTINGS.get(name):
        message += f'. To change the {name} during the run, use a step such as "{step}".'
    elif keyword == "set":
        message += '. To write a key instead, use "put x 1".'
    return BadInput(message)


def _read_settle(text: str, place: str) -> int:
    """Read the value of `expect.settle` by the same rules as in a TOML scenario."""
    table = Table({"settle": value_of(text)}, place, path=("expect",))
    return table.duration("settle")


def read_checks(text: str, place: str) -> tuple[str, ...]:
    """Read the value of `expect.may_fail`: a list of checks, or a single one."""
    value = value_of(text)
    table = Table({"may_fail": [value] if isinstance(value, str) else value}, place, path=("expect",))
    return table.texts("may_fail")


def _read_seed(text: str, place: str) -> int:
    """Parse the argument of `seed`. Raises BadInput unless it is a 64-bit integer."""
    text = without_separators(text)
    if _SEED.fullmatch(text) and int(text) in WHOLE:
        return int(text)
    raise BadInput(f'{place}: the seed must be a 64-bit integer, as in "seed 7"')


def _format_line_range(numbers: Collection[int], where: str) -> str:
    """Format the location of a range of lines for an error message."""
    first = min(numbers)
    last = max(numbers)
    return f"{where}, line {first}" if first == last else f"{where}, lines {first} to {last}"


def build_cluster(header: Header, overrides: Sequence[str], place: str) -> tuple[Spec, tuple[str, ...]]:
    """Apply the header's settings and then the `overrides` to its cluster. Return the spec and the applied settings."""
    settings, _ = migrated(header.spec, (*header.settings.values(), *overrides))
    if not settings:
        return header.spec, ()

    # Settings depend on each other, as a ring's n and w do, so they are checked together.
    place_by_setting = {setting: f"{place}, line {number}" for number, setting in header.settings.items()}
    overall_place = place if overrides else _format_line_range(header.settings, place)
    spec = varied(header.spec, settings, overall_place, place_by_setting)
    return spec, tuple(replace_product_names(spec, settings))


def check_bare_sets(texts: Sequence[NumberedText], where: str, *, is_strict: bool) -> Iterator[str]:
    """Detect settings that are missing their `=`. Raise BadInput for a definite error, and yield a warning otherwise.

    `set` is also a synonym of `put`, so `set nodes 3` would write a key and leave the cluster unchanged. Such a line is
    accepted as a write if it follows another step, or if no setting has that name. A native setting name is rejected.
    An alias such as `retention.ms` may be a key in an older script, so it is rejected only if `is_strict`.
    """
    leading_lines: list[NumberedText] = []
    bare_sets: list[tuple[int, str, str]] = []
    for number, text in texts:
        if bare_set := _BARE_SET.fullmatch(text):
            name, value = bare_set.groups()
            bare_sets.append((number, name, value))
        elif not is_header_line(text):
            break
        leading_lines.append((number, text))
    if not bare_sets:
        return

    # Which settings exist depends on the cluster that the header describes.
    last_leading_line, _ = leading_lines[-1]
    header = read_header(leading_lines, last_leading_line, where)
    spec = header.spec
    with suppress(BadInput):  # An invalid setting is reported later, with its line number.
        spec = varied(spec, tuple(header.settings.values()))

    # The limit bounds the work for a script that starts with many writes.
    for number, name, value in bare_sets[:MOST_EXAMINED]:
        setting_value = to_ascii(value).removeprefix("=")
        as_setting = f'"set {name}={brief(setting_value)}"'
        as_request = f'"put {name} {brief(value)}"'
        is_alias = is_other_name_of_setting(spec, name)
        is_native_name = name in (SETTLE_KEY, MAY_FAIL) or is_setting(spec, name, value)
        if is_native_name or (is_alias and is_strict):
            advice = f"missing equals sign; use {as_setting} to change the setting, or {as_request} to write a key"
            raise BadInput(f"{where}, line {number}: {advice}")
        if is_alias:
            yield f"Line {number} writes a key. To change the setting, use {as_setting}"

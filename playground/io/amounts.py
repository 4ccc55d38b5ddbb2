"""Converts times, latencies, shares and bandwidths from text to numbers and back without loss.

Writing a number and reading it again gives the same number. Arithmetic uses Decimal, so that "0.1%" is exact.
"""

import re
from decimal import Decimal
from itertools import count
from typing import assert_never

from nodes.faults import Constant, Exponential, Latency, Uniform
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.ranges import DRIFT, OFFSET, SIZE, WHOLE, Range

DURATION_UNITS = {"us": 1, "ms": 1_000, "s": 1_000_000, "min": 60_000_000, "h": 3_600_000_000}
SIZE_UNITS = {"B": 1, "kB": 1_000, "MB": 1_000_000, "GB": 1_000_000_000}

LONGEST_NUMBER = 100
"""The maximum number of digits of a whole number, leading zeros included. Python refuses to convert thousands of
them."""

GROUPED_NUMBER = r"[1-9]\d{0,2}(?:,\d{3}){1,5}"
"""A pattern that matches an integer with thousands separators."""
PER_SECOND = r" ?(?:(?:req|requests|ops)? ?/ ?s(?:ec(?:ond)?)?|rps|qps)"
"""A pattern that matches the unit of a request rate."""

_NUMBER_WITH_COMMA = re.compile(r"(?<![\w,])(?<!\d\.)(\d+(?:,\d+)+)(?!,?\d)( ?[a-zA-Z%]*)")
"""The groups are the number and its unit."""
_LARGE_UNIT = re.compile(r"s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|%|percent|pct|MB|GB", re.IGNORECASE)
"""The units in which people write fractions."""
_RATE = re.compile(rf"(\d{{1,18}})(?:{PER_SECOND})?", re.IGNORECASE)
_ZERO = re.compile(r"[+-]?0(\.0+)?")
_TIME = r"\d+(?:\.\d+)?[a-z]+|0"
_LATENCY = re.compile(
    rf"(?P<constant>{_TIME})|(?P<shortest>{_TIME})\.\.(?P<longest>{_TIME})"
    rf"|exponential\s+(?P<mean>{_TIME})(?:\s+from\s+(?P<floor>{_TIME}))?"
)
_AMOUNT = re.compile(r"([+-]?)(\d+(?:\.\d+)?)([a-zA-Z%]+)(?:/s)?", re.ASCII)
_PLAIN_WHOLE = re.compile(r"0|-?[1-9][0-9]{0,17}")
_SHARE = re.compile(r"\d+(\.\d+)?%", re.ASCII)


def without_separators(text: str) -> str:
    """Rewrite the numbers in a value that have commas: `1,000ms` as `1000ms`, and `1,5s` as `1.5s`.

    A comma stays if it could have either meaning, as in `1,500s` or `99,999%`, or neither, as in `3,5`.
    """

    def rewrite(found: re.Match[str]) -> str:
        number, unit = found.groups()
        is_ambiguous = _LARGE_UNIT.fullmatch(unit.strip()) and not number.endswith(",000")
        if re.fullmatch(GROUPED_NUMBER, number) and not is_ambiguous:
            return number.replace(",", "") + unit
        if re.fullmatch(r"\d+,\d\d?", number) and unit in (*DURATION_UNITS, "%"):
            return number.replace(",", ".") + unit
        return found[0]

    return _NUMBER_WITH_COMMA.sub(rewrite, text)


def reject_ambiguous_comma(text: str) -> None:
    """Raise BadInput for an amount whose comma could be a decimal point or a thousands separator."""
    if re.fullmatch(r"[1-9]\d{0,2},\d{3} ?[a-zA-Z%]+", without_separators(text)):
        readings = f"{brief(text.replace(',', '.'))} or {brief(text.replace(',', ''))}"
        raise BadInput(f'the comma in "{brief(text)}" is ambiguous; write {readings}')


def read_duration(text: str) -> int:
    """Parse "1.5s", "200ms", "-5us" or "0" as microseconds. Raises BadInput for fractions of a microsecond."""
    if _ZERO.fullmatch(text.strip()):
        return 0
    return _read(text, DURATION_UNITS, "duration", "200ms", OFFSET)


def write_duration(duration: int) -> str:
    """The shortest conventional notation: "1.5s", "200ms", "7us"."""
    unit = "s" if abs(duration) >= 1_000_000 else "ms" if abs(duration) >= 1_000 else "us"
    return f"{_plain(Decimal(duration) / DURATION_UNITS[unit])}{unit}"


def duration(microseconds: float) -> str:
    """`3 ms`, `250 us`, `1.5 s`: three digits and a suitable unit."""
    for unit, size in (("s", 1e6), ("ms", 1e3)):
        if microseconds >= size:
            amount = microseconds / size
            return f"{amount:.3g} {unit}" if amount < 1000 else f"{amount:,.0f} {unit}"
    return f"{microseconds:.3g} us"


def read_latency(text: str) -> Latency:
    """Parse a link's latency: "3ms", "1ms..3ms" or "exponential 10ms from 2ms"."""
    found = _LATENCY.fullmatch(text.strip())
    if found is None:
        raise BadInput(f'invalid latency "{brief(text)}"; examples: 3ms, 1ms..3ms, exponential 10ms from 2ms')
    constant, shortest, longest, mean, floor = (
        read_duration(duration) if duration else 0 for duration in found.groups()
    )
    if found["mean"]:
        return Exponential(mean, floor)
    return Uniform(min(shortest, longest), max(shortest, longest)) if found["longest"] else Constant(constant)


def write_latency(latency: Latency) -> str:
    """The inverse of `read_latency`."""
    match latency:
        case Constant(time):
            return write_duration(time)
        case Uniform(shortest, longest):
            return f"{write_duration(shortest)}..{write_duration(longest)}"
        case Exponential(mean, floor):
            return f"exponential {write_duration(mean)}{f' from {write_duration(floor)}' if floor else ''}"
        case _:
            assert_never(latency)


def latency_words(latency: Latency) -> str:
    """Format a latency for display: `3 ms`, `1 ms–3 ms`, or `~12 ms` for the mean of an exponential one."""
    match latency:
        case Constant(time):
            return duration(time)
        case Uniform(shortest, longest):
            return f"{duration(shortest)}–{duration(longest)}"
        case Exponential(mean, floor):
            return f"~{duration(floor + mean)}"
        case _:
            assert_never(latency)


def read_size(text: str) -> int:
    """Bytes of "64kB" (1 kB is 1,000 bytes), or bytes per second of "64kB/s"."""
    return _read(text, SIZE_UNITS, "size", "64kB", SIZE)


def write_size(size: int) -> str:
    """The size in the largest unit that leaves no fraction: "64kB"."""
    unit = next(unit for unit in ("GB", "MB", "kB", "B") if size % SIZE_UNITS[unit] == 0)
    return f"{size // SIZE_UNITS[unit]}{unit}" if size else "0B"


def read_whole(text: str, allowed: Range = WHOLE) -> int:
    """Parse a whole number. Raises BadInput for other text, and for a number that is not `allowed`."""
    if not re.fullmatch(r"\s*[+-]?\d+(_\d+)*\s*", text):
        raise BadInput(f'expected an integer, not "{brief(text)}"')
    if len(text) > LONGEST_NUMBER or int(text) not in allowed:
        raise BadInput(f"{brief(text)} is out of range; valid range: {allowed.least} to {allowed.most}")
    return int(text)


def whole_in(text: str) -> int | None:
    """The value of a canonical whole number (no leading zeros, at most 18 digits); None for any other text."""
    return int(text) if _PLAIN_WHOLE.fullmatch(text) else None


def plain_rate(value: object) -> object:
    """Convert a rate such as "40/s" or "1,000 req/s" to an integer. Any other value is returned unchanged."""
    if isinstance(value, str) and (found := _RATE.fullmatch(without_separators(value.strip()))):
        return int(found[1])
    return value


def read_drift(text: str) -> int:
    """Parts per million of "+500ppm"."""
    digits = text.removesuffix("ppm")
    if len(digits) > LONGEST_NUMBER or int(digits) not in DRIFT:
        raise BadInput(f"{brief(text)} is out of range; valid range: {DRIFT.least}ppm to {DRIFT.most:+}ppm")
    return int(digits)


def read_share(text: str, most: int = 100) -> float:
    """The probability of "20%": 0.2. Raises BadInput above `most` percent."""
    if not _SHARE.fullmatch(text.strip()):
        raise BadInput(f'expected a percentage such as 20%, not "{brief(text)}"')
    percent = Decimal(text.strip().removesuffix("%"))
    if percent > most:
        raise BadInput(f"{brief(text)} exceeds the maximum of {most:,}%")
    return float(percent / 100)


def write_share(share: float) -> str:
    """0.2 as "20%"."""
    return f"{_plain(Decimal(repr(share)) * 100)}%"


def time_ticks(since: int, until: int, most: int) -> list[tuple[int, str]]:
    """Up to `most` round instants (us) for an axis, with their labels."""
    steps = (digit * 10**power for power in count() for digit in (1, 2, 5))
    step = next(step for step in steps if step * max(1, most) > until - since)
    digits = max(0, 7 - len(str(step)))
    return [(at, f"{at / 1e6:.{digits}f} s") for at in range(-(-since // step) * step, until + 1, step)]


def _read(text: str, units: dict[str, int], what: str, example: str, allowed: Range) -> int:
    found = _AMOUNT.fullmatch(text.strip())
    if found is None or found[3] not in units:
        expected = f"a number with a unit ({', '.join(units)}), such as {example}"
        raise BadInput(f'invalid {what} "{brief(text)}"; expected {expected}')
    amount = Decimal(found[1] + found[2]) * units[found[3]]
    if not allowed.least <= amount <= allowed.most:
        unit = list(units)[-1]
        raise BadInput(f"{brief(text)} is out of range; the limit is {allowed.most // units[unit]}{unit}")
    if amount != int(amount):
        raise BadInput(f"{brief(text)} is too precise; the resolution is 1{next(iter(units))}")
    return int(amount)


def _plain(number: Decimal) -> str:
    """The number without an exponent or trailing zeros."""
    text = f"{number:f}"
    return text.rstrip("0").rstrip(".") if "." in text else text


def write_bytes(size: int) -> str:
    """A rounded size for display: "3.1 MB"."""
    unit = next((unit for unit in ("GB", "MB", "kB") if size >= SIZE_UNITS[unit]), "B")
    amount = size / SIZE_UNITS[unit]
    return f"{amount:.1f} {unit}" if unit != "B" and amount < 100 else f"{amount:.0f} {unit}"

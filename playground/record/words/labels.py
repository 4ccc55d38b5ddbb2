"""Labels and writes the figures that `playground.model.metrics` declares, alike wherever they are shown."""

from collections.abc import Callable, Collection, Iterable, Mapping
from typing import Any, NamedTuple

from playground.health import SHORTEST
from playground.model import DECLARED, OF_LOAD, Figure, Unit
from playground.record.figures import ServiceFigures
from playground.record.measured.history import Quality, RequestHistory
from playground.text import at_least, lasting

AT_LEAST = "≥ "
FURTHER = 1.5
"""The outages are worth counting if together they last so many times as long as the longest."""
TIMES = tuple(figure.field for figure in DECLARED if figure.unit.is_time)
"""The fields of `ServiceFigures` that are figures in microseconds."""
_HIDDEN_AT_ZERO = frozenset(figure.field for figure in DECLARED if figure.hides_zero)
SIGNS = {
    Quality.SERVED: ("▇", "served"),
    Quality.SLOW: ("▄", "slow"),
    Quality.FAILED: ("x", "failed"),
    Quality.UNREAD: ("~", "lag"),
    Quality.PARTLY_DOWN: ("░", "partly unavailable"),
    Quality.OUTAGE: ("_", "unavailable"),
    Quality.NOT_ASKED: ("·", "no traffic"),
}
"""The sign of each quality and its meaning, in the order of a legend."""
_SHORT_MEANINGS = {Quality.PARTLY_DOWN: "partly down", Quality.OUTAGE: "down"}


class Measure(NamedTuple):
    """A figure that is one number: its label, and how a value is written."""

    label: str
    written: Callable[[Any], str]
    is_more_better: bool = False


def legend_of(shown: Collection[Quality], histories: Iterable[RequestHistory], width: int) -> dict[Quality, str]:
    """Return the meanings of the signs `shown` for these histories, shortened to fit in `width` columns."""
    meanings = {quality: meaning for quality, (_, meaning) in SIGNS.items() if quality in shown}
    if Quality.SLOW in meanings:
        slow_threshold = min(history.slow_threshold for history in histories)
        meanings[Quality.SLOW] += f" ({AT_LEAST}{lasting(slow_threshold)})"
    if legend_width(meanings) > width:
        meanings = {quality: _SHORT_MEANINGS.get(quality, meaning) for quality, meaning in meanings.items()}
    if legend_width(meanings) > width:
        meanings.pop(Quality.SERVED, None)  # Its sign is the easiest to guess.
    return meanings


def legend_width(meanings: Mapping[Quality, str]) -> int:
    """Count the columns of a legend, in which a space follows each sign and two spaces separate the entries."""
    return sum(len(meaning) + 4 for meaning in meanings.values()) - 2


def _percent(share: float) -> str:
    """Rounded down, so that 100% means all."""
    return f"{int(share)}%"


def _share(share: float) -> str:
    return f"{share:.1g}%" if 0 < share < 1 else f"{share:,.0f}%"


def _time_or_none(time: int) -> str:
    return lasting(time) if time else "none"


_FORMATS: dict[Unit, Callable[[Any], str]] = {
    Unit.COUNT: "{:,}".format,
    Unit.PERCENT: _percent,
    Unit.DURATION: _time_or_none,
    Unit.LATENCY: lasting,
    Unit.SHARE: _share,
    Unit.RATE: "{:.0f} req/s".format,
    Unit.OF_MEAN: "{:,}%".format,
}


def _measure(figure: Figure) -> Measure:
    return Measure(figure.label, _FORMATS[figure.unit], figure.is_more_better)


MEASURES = {figure.field: _measure(figure) for figure in DECLARED if not figure.is_detail}
"""By the field of `ServiceFigures`."""
DETAILS = {figure.field: _measure(figure) for figure in DECLARED if figure.is_detail}
"""The fields that no table has by default."""


def measure_of(name: str) -> Measure:
    """That of a field, or else of a count, such as a kind of recovery."""
    return MEASURES.get(name) or DETAILS.get(name) or Measure(name.replace("-", " "), _FORMATS[Unit.COUNT])


def has_load_row(name: str, services: Iterable[ServiceFigures]) -> bool:
    """Return whether a table of these services shows this load metric. Some are shown only if they are not 0."""
    return name not in _HIDDEN_AT_ZERO or any(getattr(figures, name) for figures in services)


def numbers_of(figures: ServiceFigures) -> dict[str, float]:
    """The `MEASURES` that were taken, the figures on load if there is a capacity, and the work of recovery, by name."""
    names = (*OF_LOAD, *MEASURES) if figures.shows_load else MEASURES
    values = {name: getattr(figures, name) for name in names} | figures.recovery
    return {name: value for name, value in values.items() if value is not None}


def adds_nothing(numbers: Mapping[str, float], name: str) -> bool:
    """Whether a figure only repeats what the other `numbers_of` a service say, so that a table can do without it."""
    if name in ("outage_count", "total_outage"):
        is_single = numbers.get("outage_count", 0) <= 1
        return is_single or numbers["total_outage"] < FURTHER * numbers["longest_outage"]
    if name == "served_in_time":
        return name not in numbers or int(numbers[name]) >= int(numbers.get("availability", 0))
    if name == "stayed_down_for":
        return numbers.get(name, 0) < max(SHORTEST, FURTHER * numbers.get("longest_outage", 0))
    return name in _HIDDEN_AT_ZERO and not numbers.get(name)


def written(name: str, value: float | None, is_lower_bound: bool = False) -> str:
    """A value of the figure with this name. A lower bound is rounded down, so that it stays true."""
    if value is None:
        return "-"
    if is_lower_bound and name in TIMES:
        return AT_LEAST + at_least(int(value))
    text = measure_of(name).written(int(value) if is_lower_bound else value)
    return AT_LEAST + text if is_lower_bound else text


def time_range(shortest: int, longest: int) -> str:
    """Format a range of durations, such as `30 s`, `8.1-12 s` or `900 ms to 1.2 s`."""
    low = lasting(shortest)
    high = lasting(longest)
    if low == high:
        return high
    number, unit = low.split()
    return f"{number}-{high}" if high.split()[1] == unit else f"{low} to {high}"


def value_of(figures: ServiceFigures, name: str) -> str:
    """One of `MEASURES` or `DETAILS` as text."""
    return written(name, getattr(figures, name), figures.is_lower_bound(name))


def percent_text(count: int, total: int) -> str:
    """Format a percentage so that 0% means none and 100% means all."""
    percent = round(100 * count / total)
    if count and not percent:
        return "<1%"
    return f"{min(percent, 99) if count < total else percent}%"


def are_only_late(figures: ServiceFigures) -> bool:
    """Whether slow requests are worth counting: all were served, which would seem to deny that any had to wait."""
    return bool(figures.slow) and figures.served == figures.requests

"""Words a service's load: who is full, how much is asked and served, where the work goes, and how long it lasts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING

from algorithms.machine import counted
from algorithms.units import SECOND
from playground.record.figures import LoadWindow, ServiceFigures
from playground.record.measured.load import FULL
from playground.record.words.outages import instant
from playground.text import lasting, listed, they, with_capital_article

if TYPE_CHECKING:
    from playground.record.explain.step_load import OverloadPart, StepLoad

MUCH = 20
"""From this share on, retries or the passing on of copies are worth a sentence (percent)."""
MUCH_BULK = 5
"""The same for data transfers, as a share of a server's time."""
NEARLY_FULL = 95
"""A measured utilization from which a server has no idle time left, apart from chance (percent)."""
FAR_FEWER = 0.8
"""Full servers waste work if they serve less than this share of what they have room for."""


# ---------------------------------------------------------------- a whole run


def overload_sentence(figures: ServiceFigures, *, with_requests: bool = True) -> str:
    """Say how long a service was overloaded and whether it still is, and `with_requests`, what that cost."""
    last = figures.overloads[-1]
    total = lasting(figures.overloaded_for or 0)
    if len(figures.overloads) > 1:
        ending = "to the end" if last.is_open else f"until {instant(last.until)}"
        when = f"{len(figures.overloads):,} times ({total} total), the last time {ending}"
    elif last.is_open:
        when = f"from {instant(last.since)} to the end"
    else:
        when = f"for {total}, until {instant(last.until)}"
    text = f"{figures.title} was overloaded {when}"
    if all(overload.is_backlog for overload in figures.overloads):
        text += " by the backlog from an outage"
    if not with_requests:
        return f"{with_capital_article(text)}."

    requests = counted(figures.requests, "request")
    if figures.failed:
        text += f", and {figures.failed:,} of its {requests} failed"
    elif late := figures.slow + figures.waiting:
        text += f"; none of its {requests} failed, but {late:,} {'was' if late == 1 else 'were'} slow"
        if figures.waiting:
            text += " or still pending"
    else:
        text += f" at {listed(last.servers)}, but no request was slow or failed"
    return f"{with_capital_article(text)}."


def load_headline(services: Sequence[ServiceFigures], windows: Iterable[LoadWindow] = ()) -> str:
    """Describe each overload, or else the saturation point. The result is empty if the servers have no limit.

    `windows` are those whose utilization the rest of the report states.
    """
    if overloaded := [figures for figures in services if figures.overloads]:
        return " ".join(map(overload_sentence, overloaded))

    ceilings: list[str] = []
    for figures in services:
        if figures.shows_load and figures.ceiling:
            unit = "" if ceilings else " req/s"
            place = f" in {figures.title}" if len(services) > 1 else ""
            ceilings.append(f"{figures.ceiling:,.0f}{unit}{place}")
    if not ceilings:
        return ""
    limit = f"The first server saturates at about {listed(ceilings, len(ceilings))}."
    stated = [*windows, *(figures.latest_load for figures in services if figures.latest_load)]
    highest = max(stated, key=lambda window: window.request_peak)
    if highest.request_peak >= FULL:
        excess = f"Load briefly exceeded a server's capacity ({highest.request_peak:,.0f}%)"
        return f"{excess}, but no sustained overload followed. {limit}"
    if any(window.peak >= NEARLY_FULL > window.request_peak for window in stated):
        return f"Data transfers used up a server's spare capacity, but did not overload it. {limit}"
    return f"No server was overloaded. {limit}"


def lasting_overload(figures: ServiceFigures) -> str:
    """Tell the end of an overload that has lasted to the last step."""
    from playground.record.explain.step_load import StepLoad, last_part  # The screen starts without that layer.

    if figures.latest_load is None:  # A slow CPU has no utilization.
        return f"{they(figures.overloads[-1].servers, 'is', 'are')} overloaded until the run ends."
    return " ".join(step_sentences(StepLoad((last_part(figures),))))


def of_load(service: str, figures: ServiceFigures) -> Iterator[str]:
    """Explain a figure on load, below a condition that has failed."""
    if figures.overloads:
        yield f"{service}: {overload_sentence(figures)}"
    if figures.is_lower_bound("overloaded_for"):
        yield f"{service}: {lasting_overload(figures)}"
    elif figures.latest_load and figures.latest_load.peak:
        yield f"{service}: {busiest_sentence(figures.latest_load)}"


# ---------------------------------------------------------------- one step


def busiest_sentence(window: LoadWindow) -> str:
    served = f" ({window.served:,.0f} served)" if window.is_mostly_unserved else ""
    return f"At {window.asked:,.0f} req/s{served}, {window.busiest} has the highest utilization ({window.peak:,.0f}%)."


def transfer_sentences(load: StepLoad) -> Iterator[str]:
    """Yield how much of the servers' time data transfers took in a step, if that was enough to affect requests."""
    window = load.transferring
    if window is None or window.until - window.since < SECOND:
        return
    most, *others = sorted(window.transfers, key=window.transfers.__getitem__, reverse=True)
    if window.transfers[most] < MUCH_BULK:
        return
    time = lasting(window.until - window.since)
    text = f"For {time}, data transfers use {window.transfers[most]:.0f}% of {most}'s capacity"
    if others and (second := round(window.transfers[others[0]])):
        text += f" and up to {second}% of the other servers'"
    yield f"{text}."


def step_sentences(load: StepLoad) -> Iterator[str]:
    """Yield the sentences on a step's overloads. Of several, only the longest is told in full."""
    if not load.overloads:
        return
    longest = max(load.overloads, key=lambda part: part.window.until - part.window.since)
    yield _who_is_full(longest)
    if where := " ".join(_where_work_goes(longest)):
        yield where
    if latest := longest.changed:
        demand = f"new requests need up to {latest.peak:,.0f}% of a server's capacity"
        yield f"From {instant(latest.since)}, {demand} ({_rates(latest)})."
    if others := len(load.overloads) - 1:
        yield f"Servers saturate {counted(others, 'more time')} in this step."


def _who_is_full(part: OverloadPart) -> str:
    overload = part.overload
    window = part.window
    when = f" from {instant(overload.since)}" if part.begins_late else ""
    if part.ends:
        when += " until the run ends" if overload.is_open else f" until {instant(overload.until)}"

    is_all = {*window.utilization} <= {*part.full}
    subject = they(part.full, "is", "are")
    if is_all and len(part.full) > 2:
        subject = f"All {len(part.full)} servers are"
    if part.is_draining:
        queues = "their queues" if part.full[1:] else "its queue"
        if part.ends and overload.is_open:
            return f"{subject} still draining {queues} when the run ends."
        return f"{subject} draining {queues}{when}." if when else f"{subject} still draining {queues}."
    if window.peak > FULL:
        level = f"at {window.peak:,.0f}% of capacity"
        when += f", with {window.busiest} {level}" if part.full[1:] else f", {level}"
    return f"{subject} saturated{when} ({_rates(window)})."


def _rates(window: LoadWindow) -> str:
    rates = f"{window.asked:,.0f} req/s offered, {window.served:,.0f} served"
    is_catching_up = window.asked < FAR_FEWER * window.served
    return f"{rates} including a backlog" if is_catching_up else rates


def _room(window: LoadWindow) -> float:
    """Return the requests a second that would just fill the busiest server."""
    return FULL * window.asked / window.request_peak


def _wastes_work(window: LoadWindow) -> bool:
    """Whether full servers serve far fewer requests than their capacity would allow."""
    is_long = window.until - window.since >= 2 * SECOND
    return is_long and window.request_peak > FULL and window.served < FAR_FEWER * _room(window)


def _where_work_goes(part: OverloadPart) -> Iterator[str]:
    window = part.window
    if part.is_draining:
        return
    if part.overload.is_backlog:
        yield "Cause: clients are sending the backlog of requests that they held back during the outage."
        return
    retries = 100 * window.retried / (window.asked + window.retried) if window.retried else 0
    if retries >= MUCH:
        yield f"Retries add {window.retried:,.0f} req/s ({retries:.0f}% of all attempts)."
    elif _wastes_work(window):
        yield f"The servers could handle {_room(window):,.0f} req/s, but spend time on requests that do not succeed."
    elif part.is_news and window.passing_on >= MUCH:
        yield f"Replication accounts for {window.passing_on:.0f}% of {window.busiest}'s work."
    if shed_rate := round(window.shed * SECOND / (window.until - window.since)):
        yield f"Servers shed {shed_rate:,} req/s."

    others = {name: share for name, share in window.utilization.items() if name not in part.full}
    if not others or not part.is_news:
        return
    subject = f"The other {len(others)} servers are" if len(others) > 1 else they(list(others), "is", "are")
    highest = round(max(others.values()))
    if not highest:
        yield f"{subject} idle."
    else:
        yield f"{subject} at {highest}% utilization{' or less' if len(others) > 1 else ''}."

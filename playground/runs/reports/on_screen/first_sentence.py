"""The sentence with which a scenario's result begins: the one thing that a person would report, from the run's figures.

Harm comes first. Without any, it is the scenario's own sentence around an answer of `show`, or else what it is
evidently about: files, data that moved, what it has asked, a change of leader, or how the clients fared.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.figures.measures import written
from playground.runs.playing.result import LIVENESS
from playground.runs.reports.on_screen.ending import POINT, Shown
from playground.runs.reports.on_screen.services import ServiceResult
from playground.status.words import lasting, listed

LOST, STALE, TWICE, MOVED = "acknowledged, then lost", "stale reads", "duplicates", "share of bytes moved"
ANSWERED, LONGEST = "requests answered", "longest wait of a client"
"""The labels of the figures in the table below the sentence."""

MOST_COMPARED = 3
LONGEST_FINDING = 130
"""A longer finding is for the report, as is one that cites a history's lines; the sentence then names the guarantee."""

SHOWN = {
    "chosen": "the value {} was chosen",
    "stopped": "rebalances left consumers with no partition at all for a total of {} ms",
    "notified": "the total of watch events was {}",
    "queued": "{} jobs were left waiting",
    "rate": "the clients got {} answers a second",
}
"""Words for the questions that a scenario may ask with `show`."""
SHOWN_AS_FIGURES = {"lost": LOST, "doubled": TWICE}


class Gist(NamedTuple):
    """The sentence, and the labels of the figures and the questions that it has `told`, so that none is repeated."""

    text: str
    told: tuple[str, ...] = ()


def of_harm(services: Sequence[ServiceResult]) -> Gist | None:
    """What was lost, served stale or stored twice; None if nothing was."""
    measures: tuple[tuple[str, Callable[[ServiceResult], int | None], str, str], ...] = (
        (LOST, lambda service: service.figures.lost_writes, "lost {} acknowledged {}", "{} lost none"),
        (
            STALE,
            lambda service: service.figures.stale_reads,
            "answered {} {} with an outdated value",
            "this run had none in {}",
        ),
        (TWICE, lambda service: service.twice, "stored {} duplicate {}", "{} stored none"),
    )
    for label, count, words, none in measures:
        if harmed := [service for service in services if count(service)]:
            units = ("read" if label == STALE else service.unit or "write" for service in harmed)
            amounts = (
                counted(count(service) or 0, unit).split(" ", 1) for service, unit in zip(harmed, units, strict=True)
            )
            clauses = [
                f"{service.title} {words.format(*amount)}" for service, amount in zip(harmed, amounts, strict=True)
            ]
            if spared := [service.title for service in services if count(service) == 0 and service.is_cleared]:
                clauses.append(none.format(listed(spared, len(spared))))
            return Gist("; ".join(clauses), (label,))
    return None


def of_broken(service: str, checks: Sequence[CheckResult]) -> Gist:
    """The first finding of the check that says most, which is not the invariants. The cause may be any fault."""
    check = min(checks, key=lambda check: (check.name.endswith(INVARIANTS), not check.is_expected_failure))
    finding, promise = check.findings[0].sentence if check.findings else check.detail, check.promise.partition(" (")[0]
    where = f"in {service}, " if service else ""
    # A finding of liveness is about the time after the last step, which the screen does not show.
    if check.name != LIVENESS and len(finding) <= LONGEST_FINDING and not re.search(r"\n|\b(line |T)\d", finding):
        return Gist(f"{where}a guarantee was broken: {finding}")
    return Gist(where + (f"the run broke the guarantee that {promise}" if promise else f"the check {check.name} fails"))


def of_point(shown: Sequence[Shown]) -> Gist | None:
    """The scenario's own sentence, if it has one."""
    points = [answer.line.rstrip(".") for answer in shown if answer.question == POINT]
    return Gist("; ".join(points)) if points else None


def of_success(services: Sequence[ServiceResult], files: int, shown: Sequence[Shown]) -> Gist:
    """For a run without harm, in which `files` reads of a file gave its content back."""
    own = of_point(shown)
    text, told = own or _files(files) or _moved(services) or _shown(shown) or _leaders(services) or _clients(services)
    if unit := next((service.unit for service in services if service.unit), ""):
        return Gist(f"{text}; no acknowledged {unit} was lost", (*told, LOST))
    return Gist(text, (*told, LOST))


def _files(reads: int) -> Gist | None:
    return Gist(f"{'every' if reads > 1 else 'the'} file came back byte for byte") if reads else None


def _moved(services: Sequence[ServiceResult]) -> Gist | None:
    moved = [service for service in services if service.moved]
    if not moved:
        return None
    first, *others = moved
    clauses = (f"{service.title} moved {service.moved:.0%}" for service in others)
    text = ", ".join(
        (f"{first.title} moved {first.moved:.0%} of its bytes", *(f"while {clause}" for clause in clauses))
    )
    return Gist(text, (MOVED,) if len(moved) == len(services) else ())


def _shown(shown: Sequence[Shown]) -> Gist | None:
    """The last question that has words: its newest answer, or one for each service or group that it was asked of."""
    question = next((answer.question for answer in reversed(shown) if answer.question in SHOWN), "")
    asked = [answer for answer in shown if answer.question == question]
    values = {answer.about: answer.value.replace('"', "") for answer in asked}
    if not values or "nothing" in values.values():
        return None
    told = (question,) if len(asked) == len(values) else ()
    if question in ("rate", "notified") and len(values) == 1:
        return Gist(SHOWN[question].format(", then ".join(answer.value for answer in asked)))
    (about, value), *others = values.items()
    clauses = [SHOWN[question].format(value) + (f" in {about}" if others else "")]
    return Gist(listed([*clauses, *(f"{value} in {about}" for about, value in others)], len(values)), told)


def _leaders(services: Sequence[ServiceResult]) -> Gist | None:
    only, (leaders, gap) = services[0], services[0].leaders
    if len(services) > 1 and all(service.leaders.gap and not service.figures.requests for service in services):
        return _compared(
            services, lambda service: service.leaders.gap, _time, "the longest time without a working leader"
        )
    if len(services) > 1 or not leaders:
        return None
    if len(leaders) == 1:
        return None if only.figures.requests else Gist(f"{leaders[0]} was the only leader")
    few = {2: f"{leaders[1]} took over from {leaders[0]}", 3: f"the lead passed from {' to '.join(leaders)}"}
    text = few.get(len(leaders), f"the leader changed {len(leaders) - 1} times")
    return Gist(f"{text}, and the longest time without a working leader was {lasting(gap)}" if gap else text)


def _clients(services: Sequence[ServiceResult]) -> Gist:
    asked = [service for service in services if service.figures.requests]
    if not asked:
        return Gist("the cluster kept all its guarantees")
    if len(asked) == 1:
        only, total = asked[0].figures, asked[0].figures.requests
        part = "" if only.served == total else f"{only.served:,} of "
        return Gist(
            f"{asked[0].title} answered {part}{counted(total, 'request')}", (ANSWERED,) if len(services) == 1 else ()
        )
    if any(service.figures.failed for service in asked) and not any(service.leaders.names[1:] for service in asked):
        return _compared(
            asked, lambda service: service.figures.availability or 0, _percent, "the share of requests answered"
        )
    gist = _compared(
        asked, lambda service: service.figures.longest_wait or 0, _time, f"until the last step, the {LONGEST}"
    )
    return gist._replace(told=(LONGEST,) if len(services) == len(asked) <= MOST_COMPARED else ())


def _compared(
    services: Sequence[ServiceResult],
    measure: Callable[[ServiceResult], float],
    words: Callable[[float], str],
    what: str,
) -> Gist:
    ordered = sorted(services, key=measure)
    clauses = [f"{words(measure(service))} in {service.title}" for service in ordered]
    if len(clauses) > MOST_COMPARED:
        return Gist(f"{what} ranged from {clauses[0]} to {clauses[-1]}")
    return Gist(f"{what} was {listed(clauses)}")


def _time(microseconds: float) -> str:
    return lasting(int(microseconds))


def _percent(share: float) -> str:
    return written("availability", share)

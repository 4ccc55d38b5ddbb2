"""The kill matrix: which chaos profile catches which planted bug, and how soon."""

from bisect import bisect_left
from collections.abc import Iterable, Sequence

from algorithms.machine import counted
from playground.experiments.hunt import HuntResult
from playground.text import Svg, aligned, element, picture

SECONDS = (3, 10, 30)
"""The processor times at which the shade of a bug that is caught changes."""
SHADES = ("#08519c", "#3182bd", "#9ecae1", "#deebf7", "#fdd0a2")
BLOCKS = "█▓▒░ "
WHY_NOT = {"never reached": "it was never reached", "no effect": "it had no effect", "unnoticed": "no check complained"}
FEW_SEEDS = 20
"""Profiles are compared by the share of bugs that they catch within so many seeds."""
NAMES = 370
COLUMN = 170
ROW = 18


def median_to_catch(costs: Iterable[tuple[float, bool]]) -> float | None:
    """The median of (cost, whether the bug was caught then); None if half of the bugs outlast what was tried.

    A hunt that was given up only shows that the cost is higher, and leaving it out would flatter the profile. This is
    the estimator of Kaplan and Meier (1958).
    """
    ordered = sorted(costs, key=lambda cost: (cost[0], not cost[1]))
    surviving = 1.0
    for place, (cost, caught) in enumerate(ordered):
        surviving *= 1 - caught / (len(ordered) - place)
        if surviving <= 0.5 + 1e-9:
            return cost
    return None


def medians(found: Sequence[HuntResult]) -> str:
    """The seeds and the time that half of these hunts have needed; empty if too few succeeded."""
    seconds = median_to_catch((hunt.cpu_seconds, hunt.result == "caught") for hunt in found)
    seeds = median_to_catch((hunt.seeds, hunt.result == "caught") for hunt in found)
    return "" if seconds is None or seeds is None else f"half of them by seed number {seeds} and within {seconds} s"


def summary(hunts: Sequence[HuntResult]) -> str:
    """One sentence about the hunts with one method. Equivalent changes do not count."""
    found = [hunt for hunt in hunts if hunt.result != "equivalent"]
    caught = [hunt for hunt in found if hunt.result == "caught"]
    soon = sum(hunt.seeds <= FEW_SEEDS for hunt in caught)
    took = sum(hunt.cpu_seconds for hunt in found)
    what = "bugs caught" if len({hunt.name for hunt in found}) == len(found) else "searches found their bug"
    share = f", {soon} within {FEW_SEEDS} seeds" if soon < len(caught) else ""
    median = f"; {medians(found)}" if found[1:] and medians(found) else ""
    return f"{len(caught)} of {len(found)} {what}{share}, in {took:.0f} s of CPU time{median}"


def row(hunts: Sequence[HuntResult], width: int) -> str:
    """What came of the hunts for one bug."""
    first = hunts[0]
    caught = sum(hunt.result == "caught" for hunt in hunts)
    name = f"{first.name:<{width}}"
    took = f"{first.cpu_seconds:.1f} s"
    if first.result == "equivalent":
        return f"= {name}  harmless here; `museum show` has the proof"
    if len(hunts) > 1:
        median = medians(hunts) or "too few for a median"
        return f"{'✓' if caught else '✗'} {name}  caught in {caught} of {len(hunts)} searches, {median}"
    if caught:
        more = f" and {counted(len(first.checks) - 1, 'other check')}" if len(first.checks) > 1 else ""
        varied = f" of {first.profile}" if "like=" in first.profile else ""
        return f"✓ {name}  caught by {first.checks[0]}{more} with seed {first.seed}{varied}, after {took}"
    return f"✗ {name}  not caught in {counted(first.seeds, 'seed')}: {WHY_NOT[first.result]}, {took}"


def _cells(found: Sequence[HuntResult]) -> dict[tuple[str, str], list[HuntResult]]:
    """By system and bug: for each method its hunt, or the middle one of several."""
    grouped: dict[tuple[str, str], dict[str, list[HuntResult]]] = {}
    for hunt in found:
        grouped.setdefault((hunt.system, hunt.name), {}).setdefault(hunt.method, []).append(hunt)
    return {
        bug: [sorted(hunts, key=lambda hunt: (_heat(hunt), hunt.cpu_seconds))[len(hunts) // 2] for hunts in by.values()]
        for bug, by in grouped.items()
    }


def _heat(hunted: HuntResult) -> int:
    """The place among the `SHADES`; the last is for a bug that was not caught."""
    return bisect_left(SECONDS, hunted.cpu_seconds) if hunted.result == "caught" else len(SHADES) - 1


def _words(hunted: HuntResult) -> str:
    if hunted.result == "caught":
        return f"run {hunted.seeds}, {hunted.cpu_seconds} s"
    return f"{hunted.result} in {hunted.seeds}" if hunted.seeds else hunted.result


def heat_lines(found: Sequence[HuntResult]) -> list[str]:
    """The heat map for a terminal."""
    methods = [*dict.fromkeys(hunt.method for hunt in found)]
    rows = [("", *methods)]
    rows += [
        (bug, *(f"{BLOCKS[_heat(hunt)] * 2} {_words(hunt)}" for hunt in by)) for (_, bug), by in _cells(found).items()
    ]
    return aligned(rows)


def heat_map(found: Sequence[HuntResult]) -> str:
    """An SVG with a row for each bug and a column for each profile."""
    bugs = _cells(found)
    profiles = [*dict.fromkeys(hunt.method for hunt in found)]
    parts = [_text(NAMES + COLUMN * column, 0, name) for column, name in enumerate(profiles)]
    for line, ((system, name), hunts) in enumerate(bugs.items(), 1):
        parts += [_text(0, line, system), _text(110, line, name)]
        for hunt in hunts:
            x = NAMES + COLUMN * profiles.index(hunt.method)
            heat = _heat(hunt)
            parts.append(element("rect", x=x, y=line * ROW, width=COLUMN - 2, height=ROW - 1, fill=SHADES[heat]))
            parts.append(_text(x, line, _words(hunt), "#fff" if heat < 2 else "#000"))
    width = NAMES + COLUMN * len(profiles)
    height = ROW * (len(bugs) + 1)
    box = (width, height)
    paper = element("rect", width=width, height=height, fill="#fff")
    return picture(
        "Kill matrix", box, paper, *parts, width=width, height=height, font_family="sans-serif", font_size=12
    )


def _text(x: int, row: int, text: str, color: str = "#000") -> Svg:
    return element("text", text, x=x + 4, y=row * ROW + 13, fill=color)

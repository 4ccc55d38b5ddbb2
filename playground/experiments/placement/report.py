"""The results of `playground placement`, as a table for people and as JSON for programs. Both have the same content."""

from collections.abc import Sequence

import msgspec
from rich.console import Console
from rich.table import Table
from rich.text import Text

from playground.experiments.placement.comparison import Answer, Question

BAR = 60
"""Characters of a bar for 100%."""
MARK = "│"
DOT = "●"
LEAST_TOP = 1.5
"""The smallest end of the dots' axis, in means; a shorter axis would make even loads look uneven."""


def as_json(asked: Question, answers: Sequence[Answer]) -> str:
    told = msgspec.to_builtins(asked)
    return msgspec.json.encode({**told, "least_moved": asked.least, "strategies": answers}).decode()


def print_table(asked: Question, answers: Sequence[Answer], console: Console) -> None:
    """One row for each strategy."""
    print_line(title(asked), console)
    table = Table(box=None, padding=(0, 1), pad_edge=True, header_style="bold")
    table.add_column("")
    for heading in ("moved", "share", "least", "max/mean", "std dev", "lookups/s", "memory"):
        table.add_column(heading, justify="right", no_wrap=True)
    for result in answers:
        table.add_row(*_cells(asked, result))
    console.print(table)
    for line in _notes(asked, answers):
        print_line(f"  {line}", console, "dim")


def print_line(line: str, console: Console, style: str = "") -> None:
    """Print a line, wrapped only on a terminal."""
    console.print(Text(line, style), soft_wrap=not console.is_terminal)


def title(asked: Question) -> str:
    """The change, in words."""
    changes = [f"{_named(asked.gone)} removed"] if asked.gone else []
    changes += [f"{_named(asked.new)} added"] if asked.new else []
    return f"{asked.keys:,} keys on {asked.nodes:,} nodes, then {' and '.join(changes) or 'nothing changes'}"


def _named(nodes: tuple[str, ...]) -> str:
    return nodes[0] if len(nodes) == 1 else f"{nodes[0]} to {nodes[-1]}"


def _cells(asked: Question, answer: Answer) -> tuple[str, ...]:
    return (
        answer.strategy,
        f"{answer.moved:,}",
        f"{answer.moved_share:.1%}",
        f"{asked.least:,}",
        f"{answer.max_over_mean:.2f}",
        f"{answer.standard_deviation:,.0f}",
        f"{answer.lookups_per_second:,.0f}",
        written_bytes(answer.memory_bytes),
    )


def written_bytes(size: int) -> str:
    """At least two digits, in the largest unit that allows them."""
    amount = float(size)
    unit = "B"
    for larger in ("kB", "MB", "GB"):
        if amount < 10_000:
            break
        amount = amount / 1000
        unit = larger
    return f"{amount:,.0f} {unit}"


def _notes(asked: Question, answers: Sequence[Answer]) -> list[str]:
    """Explains the columns."""
    rings = {"ring", "bounded-ring"} & {result.strategy for result in answers}
    notes = [
        "least: the keys that must move if loads are even before and after; an uneven strategy may move fewer",
        "max/mean, std dev: of the keys per node after the change; memory: as counted by tracemalloc",
    ]
    if rings:
        notes.append(f"ring: {asked.virtual_nodes} virtual nodes per node, hash {asked.hash}; ketama: 160 and MD5")
    if "bounded-ring" in rings:
        notes.append(f"bounded-ring: no node holds more than {asked.load_bound:g} times its share")
    return notes


# ---------------------------------------------------------------- plots


def print_plots(asked: Question, answers: Sequence[Answer], console: Console) -> None:
    """Bars of what moved, and a dot for the load of each node."""
    width = max(len(result.strategy) for result in answers)
    print_line(f"\nkeys moved; {MARK} is the minimum", console)
    for result in answers:
        print_line(f"  {result.strategy:>{width}}  {bar(result.moved_share, asked.least / asked.keys)}", console)
    top = max(LEAST_TOP, *(result.max_over_mean for result in answers))
    print_line(f"\nload of each node after the change, from 0 to {top:.2f} means; {MARK} is the mean", console)
    for result in answers:
        print_line(f"  {result.strategy:>{width}}  {strip(list(result.loads.values()), top)}", console)


def bar(share: float, least: float) -> str:
    """A bar of length `share`, with a mark at `least`."""
    cells = list(f"{'█' * round(share * BAR):<{BAR}}")
    cells[_cell(least)] = MARK
    return f"{''.join(cells)} {share:.1%}"


def strip(loads: Sequence[int], top: float) -> str:
    """A dot for each load, from 0 to `top` means; equal ones are one dot."""
    mean = sum(loads) / len(loads)
    cells = [" "] * BAR
    cells[_cell(1 / top)] = MARK
    for load in loads:
        cells[_cell(load / mean / top)] = DOT
    return "".join(cells).rstrip()


def _cell(share: float) -> int:
    return min(BAR - 1, int(share * BAR))

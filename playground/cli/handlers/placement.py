"""Runs `playground placement`. Standard output has the table or the JSON and nothing else."""

from collections.abc import Sequence
from time import perf_counter

from rich.console import Console

from playground.experiments.placement import Answer, Question, answer, as_json, chosen, print_plots, print_table
from playground.io import outputs, prints_report
from playground.text import Report


def compare(asked: Question, strategies: Sequence[str], plot: bool, json: str | None, force: bool) -> None:
    written = outputs({"--json": json}, force, printed="--plot" if plot else "")
    answers = [_ask(name, asked) for name in chosen(strategies)]
    for output in written.values():
        output.write(as_json(asked, answers).encode() + b"\n")
    if prints_report(written):
        return
    console = Report()
    print_table(asked, answers, console)
    if plot:
        print_plots(asked, answers, console)


def _ask(name: str, asked: Question) -> Answer:
    """The result of one strategy. A terminal shows its name in the meantime."""
    console = Console(stderr=True)
    if not console.is_terminal:
        return answer(name, asked, perf_counter)
    with console.status(f"{name}: placing {asked.keys:,} keys"):
        return answer(name, asked, perf_counter)

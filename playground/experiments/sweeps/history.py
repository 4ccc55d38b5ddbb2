"""What `playground history` prints: the stored sweeps, the runs of one, and equal runs whose digests differ."""

import os
from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager
from datetime import datetime
from typing import Any

from algorithms.machine import counted
from playground.experiments.sweeps.progress import span
from playground.experiments.sweeps.store import BROKEN_OFF, Flake, Store, Summary, Total, open_store, usual_path
from playground.io import VERSION, BadInput, as_argument, brief, visible
from playground.migrations import migrate_arguments
from playground.text import aligned


def existing(path: str | None) -> AbstractContextManager[Store]:
    """The store that an option names, or the usual one. Looking at it creates no file."""
    if path is None:
        return open_store(usual_path() if os.path.exists(usual_path()) else None)
    if not os.path.exists(path):
        raise BadInput(f'sweep database "{visible(path)}" not found; run "playground sweep" to create it')
    return open_store(path)


def show_command(summary: Summary, path: str) -> str:
    """The command that lists the runs of a sweep in the store at `path`."""
    return f"playground history show {summary.id}{f' --store {as_argument(path)}' if path != usual_path() else ''}"


def facts(summary: Summary) -> dict[str, Any]:
    """A sweep without its runs, for JSON."""
    fields = summary._asdict()
    number = fields.pop("id")
    totals = fields.pop("totals")
    return {"sweep": number, **fields, "scenarios": [*map(_total_facts, totals)]}


def name_of(total: Total) -> str:
    """Return the name of a scenario in JSON and JUnit output. CI systems track a test by its name."""
    return str(total.outcomes.get("scenario") or migrate_arguments(total.scenario))


def _total_facts(total: Total) -> dict[str, Any]:
    fields = {name: value for name, value in total._asdict().items() if name not in ("outcomes", "notes")}
    return {**fields, "scenario": name_of(total), "gaps": total.gaps, **total.outcomes}


def totals_text(summary: Summary) -> str:
    """Some lines for each scenario, and one for the whole sweep."""
    lines = [line for total in summary.totals for line in _total_lines(total)]
    lines += [f"✗ {total.scenario}: {step}" for total in summary.totals for step in total.gaps]
    runs = sum(total.runs for total in summary.totals)
    cpu = sum(total.cpu_seconds for total in summary.totals)
    has_doubts = any(total.outcomes.get("known") or total.emptiness for total in summary.totals)
    if runs >= 30 and all(total.passed == total.runs for total in summary.totals) and not has_doubts:
        lines.append(f"With 95% confidence, the failure rate is below 1 in {int(1 / (1 - 0.05 ** (1 / runs))):,} runs.")
    took = f"{counted(runs, 'run')} in {span(summary.wall_seconds)}"
    return "\n".join([*lines, f"Sweep {_state_of(summary)}: {took} ({summary.workers}, {span(cpu)} of CPU time)."])


def _state_of(summary: Summary) -> str:
    """Return how the sweep ended, for display. The database and JSON have `BROKEN_OFF`."""
    return "aborted" if summary.state == BROKEN_OFF else summary.state


def _total_lines(total: Total) -> Iterator[str]:
    if total.emptiness:
        yield f"? {total.scenario}: unknown; no check failed in {counted(total.runs, 'seed')}, but {total.emptiness}"
    else:
        mark = "?" if total.is_undecided else "✓" if total.passed == total.runs else "✗"
        yield f"{mark} {total.scenario}: {total.passed:,} of {total.runs:,} seeds passed"
    if total.profiles:
        counts = (f"{name.partition(',')[0] or 'as configured'} ({runs:,})" for name, runs in total.profiles.items())
        yield f"  seeds per fault profile: {', '.join(counts)}"
    yield from (f"  {note}" for note in total.notes)


def sweeps_text(summaries: Sequence[Summary]) -> str:
    """A table with a row for each sweep."""
    if not summaries:
        return 'no sweep is stored yet; "playground sweep NAME" runs one'
    rows = [("sweep", "began", "scenario", "seeds", "runs", "failed", "CPU", "version", ""), *map(_row, summaries)]
    return "\n".join(aligned(rows))


def _row(summary: Summary) -> tuple[str, ...]:
    totals = summary.totals
    scenarios = brief(totals[0].scenario, 48) if len(totals) == 1 else counted(len(totals), "scenario")
    seeds = ""
    if totals:
        first_seed = min(total.first_seed for total in totals)
        last_seed = max(total.last_seed for total in totals)
        seeds = f"{first_seed}..{last_seed}"
    runs = sum(total.runs for total in totals)
    not_passed = sum(total.runs - total.passed for total in totals)
    cpu_seconds = sum(total.cpu_seconds for total in totals)
    state = "" if summary.state == "complete" else _state_of(summary)
    return (
        str(summary.id),
        f"{datetime.fromisoformat(summary.began).astimezone():%Y-%m-%d %H:%M}",
        scenarios,
        seeds,
        f"{runs:,}",
        f"{not_passed:,}",
        span(cpu_seconds),
        summary.version,
        state,
    )


def run_lines(store: Store, summary: Summary, failed: bool) -> Iterator[str]:
    """A line for each run, or for each that `failed`; then the totals."""
    yield f"sweep {summary.id}, started at {summary.began} with playground {summary.version}"
    if summary.version.partition("+")[0] != VERSION:
        yield f"These are the stored results. In playground {VERSION}, the same seeds may give different runs."
    for total in summary.totals:
        width = max(len(str(seed)) for seed in (total.first_seed, total.last_seed, "seed"))
        yield f"{total.scenario}\n  {'seed':>{width}}  verdict  {'digest':<16}  {'CPU':>9}  Python   host"
        for run in store.runs(summary.id, total.scenario, failed):
            where = f"{run.cpu_seconds:>7.3f} s  {run.python:<7}  {run.host}  {run.checks}".rstrip()
            where += f"  --profile {run.profile}" if run.profile else ""
            yield f"  {run.seed:>{width}}  {run.verdict:<7}  {run.digest[:16]:<16}  {where}".rstrip()
    yield totals_text(summary)


def flaky_text(flakes: Sequence[Flake], repeated: int, across: int) -> str:
    """Each flake, and how many runs were `repeated`, `across` of them under several versions of Python."""
    if not repeated:
        return "no run was made twice by the same version of the playground; sweep the same seeds again"
    lines = ["\n  ".join((f"✗ {flake.scenario}, seed {flake.seed}", *flake.runs)) for flake in flakes]
    differ = f"✗ {len(flakes):,}" if flakes else "✓ none"
    pythons = f" ({across:,} compared across versions of Python)" if across else ""
    return "\n".join([*lines, f"{differ} of {counted(repeated, 'repeated run')} had different digests{pythons}"])

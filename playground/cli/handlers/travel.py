"""The work of `playground diff` and `share`."""

from collections.abc import Sequence
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.machine import counted
from playground.cli.handlers.opening import opened, read_run
from playground.cluster import Recording, StoredRun
from playground.debugger.saved_runs import origin_of, stored_run_of, with_script
from playground.debugger.sharing import as_line, moment_of, site_address
from playground.debugger.time_travel import Divergence, divergence, with_settings
from playground.experiments import Column, Experiment, Variant, unjudged
from playground.experiments.compare import ComparisonTable, comparison_sections
from playground.export import diff_as_json
from playground.io import ANOTHER_RUN, BadInput, say, say_json, showing_progress, tell
from playground.record import ELECTIONS, RunRecord
from playground.scripts.files import Scenario, announce_cost, heading_of
from playground.system_api import planted_now
from playground.text import plain_lines, width_of_tables


@showing_progress("Running")
def share(
    argument: str,
    at: str | None,
    seed: int | None = None,
    settings: Sequence[str] = (),
    *,
    site: str | None = None,
    as_recording: bool = False,
) -> int:
    """Print the link of a script, or the line of a run. A run that cannot be repeated keeps its origin in the line."""
    from playground.cli.handlers.script_link import print_link

    needs_recording = as_recording or at is not None or planted_now()
    if not needs_recording and print_link(argument, seed, settings, site):
        return 0

    prefix = f"{site_address(site)}#run=" if site else ""
    found = opened(argument, seed, until=at, follows="", settings=settings).varied(None, None, settings)
    run = found.run
    stored = found.stored
    if found.divergence is not None and at is not None:
        tell("playground: the saved run cannot be truncated at this time; omit --at to share the whole run")
    elif stored and at is None and (found.divergence or stored.origin.verdict):
        say(prefix + as_line(stored.recording, stored.origin))
    elif isinstance(run, Scenario) and at is None:
        played = stored_run_of(run)
        say(prefix + as_line(played.recording, played.origin))
    else:
        moment = moment_of(run, at)
        origin = origin_of(moment, whole=False, expect=found.expect)
        say(prefix + as_line(moment, with_script(origin, found.source, moment)))
    return found.code


@showing_progress("Comparing")
def compare(
    first: str,
    second: str | None,
    settings: Sequence[str],
    seeds: int | None,
    jobs: int,
    *,
    verbose: bool = False,
    prints_json: bool = False,
) -> int:
    """Print the differences. Returns 1 if the two histories differ, as `diff` does, and 3 for another run."""
    if second is None and not settings:
        raise BadInput("diff requires a second run or a setting to change, such as --set raft.pre_vote=false")
    one = read_run(first)
    other = one if second is None else read_run(second)
    if seeds and (isinstance(one, StoredRun) or isinstance(other, StoredRun)):
        raise BadInput("--seeds applies only to scenarios, because a recording's commands depend on its seed")
    if isinstance(other, StoredRun):
        with_settings(other.recording, settings)  # An invalid setting is reported before the replays.

    ours = opened(one, label="A: ")
    theirs = ours if second is None else opened(other, label="B: ")
    asked = _Asked(settings=tuple(settings), seeds=seeds, jobs=jobs, verbose=verbose, prints_json=prints_json)
    if ours.divergence is None and theirs.divergence is None:
        return _compare(ours.run, with_settings(theirs.run, settings), asked)
    with (ours if ours.divergence else theirs).excusing():
        _compare(ours.run, with_settings(theirs.run, settings), asked)
    return ANOTHER_RUN


class _Asked(NamedTuple):
    settings: tuple[str, ...]
    seeds: int | None
    jobs: int
    verbose: bool
    prints_json: bool


def _compare(one: Recording | Scenario, other: Recording | Scenario, asked: _Asked) -> int:
    has_recording = isinstance(one, Recording) or isinstance(other, Recording)
    pairs = asked.seeds or (100 if asked.settings and not has_recording else 1)
    if isinstance(one, Scenario) and isinstance(other, Scenario):
        announce_cost([one, other], pairs, asked.jobs if pairs > 1 else 1)
    ours, a = unjudged(one)
    theirs, b = unjudged(other)
    found = divergence(ours, theirs)
    if not asked.prints_json:  # The other seeds take a while, so this comes first.
        _say_where(found, f"The runs with seed {one.seed}" if pairs > 1 else "The runs")
    heading = f"B: {heading_of(asked.settings)}" if asked.settings else "B"
    columns = [Column("A", [a]), Column(heading, [b])]
    if pairs > 1 and isinstance(one, Scenario) and isinstance(other, Scenario):
        variants = [Variant(name, own, partial(_record_of, own)) for name, own in (("A", one), (heading, other))]
        columns = Experiment(variants, range(1, pairs + 1)).run(asked.jobs)
    # Two single runs mostly differ in who wins which election, so their number is the first thing that one asks.
    always = (ELECTIONS,) if pairs == 1 else ()
    table = ComparisonTable(columns, asked.verbose, always=always)
    if asked.prints_json:
        say_json(diff_as_json(table, asked.settings, found).decode())
    else:
        caution = f"Only seed {one.seed} was compared, so the differences may be noise."
        sections = comparison_sections(table, [caution] if asked.settings and pairs == 1 else [])
        say("\n".join(("", *(f"  {line}".rstrip() for line in plain_lines(sections, width_of_tables())))))
    return int(found is not None)


def _say_where(found: Divergence | None, runs: str) -> None:
    if found is None:
        say(f"{runs} are identical.")
    else:
        say(f"{runs} diverge at {found.at / 1e6:.3f} s, after {counted(found.turns, 'identical event')}:")
        say(f"  A  {found.one}\n  B  {found.other}")


def _record_of(scenario: Scenario, seed: int) -> RunRecord:
    _, record = unjudged(replace(scenario, seed=seed))
    return record.pack()

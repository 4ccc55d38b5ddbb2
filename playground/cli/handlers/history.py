"""What `playground history` and its commands do."""

from json import dumps

from playground.experiments.sweeps import existing, facts, flaky_text, run_lines, sweeps_text
from playground.io import say, say_json


def list_sweeps(last: int, store: str | None, json: bool) -> None:
    with existing(store) as stored:
        found = stored.latest(last)
    if json:
        say_json(dumps([facts(summary) for summary in found]))
    else:
        say(sweeps_text(found))


def list_runs(number: int | None, failed: bool, store: str | None, json: bool) -> None:
    """Print the runs of a sweep, by default of the last one."""
    from playground.cli.handlers.sweep_files import print_json

    with existing(store) as stored:
        summary = stored.summary(number or next((sweep.id for sweep in stored.latest(1)), 1))
        if json:
            print_json(stored, summary, failed)
        else:
            for line in run_lines(stored, summary, failed):
                say(line)


def list_flaky(store: str | None, json: bool) -> int:
    """Print the equal runs whose digests differ. Returns 1 if there are any."""
    with existing(store) as stored:
        flakes = list(stored.flakes())
        (repeated, across) = stored.repeated()
    if json:
        say_json(
            dumps({"repeated": repeated, "across_pythons": across, "flaky": [flake._asdict() for flake in flakes]})
        )
    else:
        say(flaky_text(flakes, repeated, across))
    return int(bool(flakes))

"""The options of `playground run`, and the checks that reject invalid combinations before anything runs.

A *plan* is what one argument of the command asks for: a single `Scenario`, a `Comparison` of many runs, or a
`RealCluster`. Some options make sense only for a single run, and others only for a single plan.
`FILE` is the name of the option `--events-to`.
"""

from collections.abc import Sequence

import msgspec

from nodes.observation import Observer
from playground.cli.commands import plant_option
from playground.cli.event_options import FILE, EventOptions
from playground.io import BadInput, Output, outputs
from playground.scripts.files import Scenario


class Options(msgspec.Struct, frozen=True):
    """The options of `playground run` that apply to each scenario.

    `json`, `history`, `save`, `junit`, `html` and `markdown` are the paths of output files, or None if they were not
    requested.
    """

    seed: int | None = None
    json: str | None = None
    history: str | None = None
    save: str | None = None
    verify: bool = False
    """Whether to repeat the run in another process, and compare the digests (`--verify-determinism`)."""
    given: str = ""
    """The path of the file that a scenario's steps refer to as `input` (`--input`)."""
    force: bool = False
    """Whether to overwrite an output file even if it is not an earlier output."""
    verbose: bool = False
    events: EventOptions = EventOptions()
    junit: str | None = None
    html: str | None = None
    observers: tuple[Observer, ...] = ()
    """Additional observers to attach to each run."""
    tells_effort: bool = False
    """Whether every run needs evidence of activity to pass, and not only those that `requires_evidence` selects."""
    markdown: str | None = None


def reject_single_run_options(options: Options, how_to_choose_one: str) -> None:
    """Raise BadInput if an option of a comparison applies only to a single run.

    `how_to_choose_one` names the options that would select a single run, for the error message.
    """
    has_planted_bug = bool(plant_option())  # `--plant` injects a known bug into an algorithm.
    uses_files = options.history or options.save or options.given
    if uses_files or options.verify or options.events.wanted or has_planted_bug:
        flags = "--history, --save, --input, --events, --plant and --verify-determinism"
        raise BadInput(f"{flags} are for one run; choose it with {how_to_choose_one}")


def reject_conflicting_options(plans: Sequence[object], options: Options) -> None:
    """Raise BadInput if two results would go to the same file."""
    if len(plans) > 1:
        has_comparison = not all(isinstance(plan, Scenario) for plan in plans)
        if has_comparison and (options.junit or options.html or options.markdown):
            flags = "--junit, --html and --markdown"
            raise BadInput(f"with --seeds, a comparison or Kafka's output, {flags} work with one scenario only")

        single_scenario_paths = (options.json, options.history, options.save, options.given, options.events.file)
        if any(single_scenario_paths):
            raise BadInput(f"--json, --history, --save, {FILE} and --input work with one scenario only")


def output_files(options: Options, names: list[str]) -> dict[str, Output]:
    """Return the output files, by option. Raise BadInput if one of them cannot be written."""
    paths = {
        "--json": options.json,
        "--history": options.history,
        "--save": options.save,
        FILE: options.events.file,
        "--junit": options.junit,
        "--html": options.html,
        "--markdown": options.markdown,
    }
    printed = "--events" if options.events.shown else ""
    return outputs(paths, force=options.force, inputs=(*names, options.given), printed=printed)

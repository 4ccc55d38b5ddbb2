"""The work of `playground shrink` and `playground museum shrink`."""

import json
import textwrap
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from statistics import median
from typing import NamedTuple

import tomli_w
from msgspec.structs import replace

from algorithms.machine import counted
from playground.cluster import EXCEPTION, Crash, Recording, crash_handler
from playground.config import NodeOptions, node_of
from playground.debugger import checked, expectations_of, violation
from playground.debugger.sharing import accepting, as_scenario, header_of, named, tidied
from playground.experiments import can_search, shrinking
from playground.experiments.shrinking import REQUESTS, Player, Shrinker, fewest_lines, first_failed_line
from playground.io import (
    EXIT_INTERRUPTED,
    BadInput,
    NothingFails,
    Output,
    as_argument,
    cores,
    interrupts_noted,
    say_file,
    tell,
    visible,
)
from playground.language import write_step
from playground.record import STEPS
from playground.runner import Run, reports_loss
from playground.scripts.files import Expectations, Scenario
from playground.system_api import planted_bug, with_bug
from playground.usercode.testing import Examination, Limits, how_to_look, prepare_scenario
from playground.usercode.testing.report import search_text

OTHER_SEEDS = range(900_000, 900_020)
"""The seeds under which a shrunk scenario is tried."""
FEW = 10
"""A result with this many commands and operations can be read at a glance."""
LATE = 0.7
"""The share of the limit after which the draws are named."""
LAST = 0.9
"""The share of the limit after which the other seeds are tried."""


def shrinker_of(
    run: Recording | Scenario,
    check: str = "",
    plant: str | None = None,
    expect: Expectations | None = None,
    play: Player = shrinking.play,
) -> Shrinker:
    """A scenario is played first, so that its steps and its random faults become commands. Raises BadInput."""
    expect = expect or expectations_of(run)
    if isinstance(run, Recording) and not expect.conditions:
        return Shrinker(run, expect.settle, check, plant, expect, play)
    try:
        with with_bug(plant):
            running = checked(run, expect)
            if expect.fails:  # Raises if only steps have failed the run. The shrinker does not see those.
                violation(running, check, expect)
            if expect.conditions:
                expect = _with_accepted_losses(expect, running)
        recording = run if isinstance(run, Recording) else running.recording_before_settling
    except Crash as crash:  # The shrinker meets it again, as the failure to keep.
        recording = crash.recording
    return Shrinker(recording, expect.settle, check, plant, expect, play)


def _with_accepted_losses(expect: Expectations, running: Run) -> Expectations:
    """Let the checks fail whose losses the run's steps accept, since a shrunk scenario has none of those steps."""
    result = running.result()
    spec = running.scenario.spec
    excused = (check for check in result.checks if check.name in result.excused)
    accepted = [check.name for check in excused if reports_loss(check.name, check.service, spec)]
    return replace(expect, may_fail=(*expect.may_fail, *accepted))


def _shrink(shrinker: Shrinker, used: Callable[[], float], show: Callable[[str], object]) -> list[bool]:
    """`used` returns the share of the limit that has passed. Returns whether the result fails under each other seed."""
    for gain in shrinker.attempts(lambda: used() > LATE):
        if gain:
            show(visible(f"  {gain + ':':<24} {shrinker.summary}"))
        if used() > LAST:
            show("Stopped early. The result is the smallest failing run found so far.")
            break
    return [shrinker.fails_under(seed) for seed in OTHER_SEEDS if used() < 1]


def shrink_class(
    name: str, run: Recording | Scenario, check: str, seconds: float, output: Output | None, any_run: bool
) -> bool:
    """Look for a short run that fails the same check, if this one has a user's node under random faults. Returns
    whether one was written.

    With `any_run`, the user has named no seed, and the run itself need not fail."""
    if isinstance(run, Recording) or run.chaos is None or run.expect.fails or not can_search(run):
        return False
    experiment = prepare_scenario(name.partition("@")[0])
    if not any_run or "@" in name:
        experiment = experiment._replace(scenario=run, alone=None, widened=lambda evidence: None)
        with crash_handler(run.spec, run.seed):
            check = violation(checked(run), check, expectations_of(run)).name
    found = Examination(experiment, Limits(cores(), search_time=seconds / 2)).run()
    if found.is_interrupted:
        raise KeyboardInterrupt
    if not found.failures or check not in ("", found.failures[0].check):
        return False
    tell(f"The `playground test` search found this run:\n{search_text(found)}")
    if output is None:
        say_file(found.failures[0].content(".toml").decode().rstrip())
    else:
        output.write(found.failures[0].content(".toml"))
        tell(how_to_look(output.path_for_commands, experiment.name, is_scenario=True))
    return True


def shrink_run(
    run: Recording | Scenario,
    check: str,
    seconds: float,
    output: Output | None,
    plant: str | None = None,
    expect: Expectations | None = None,
) -> int:
    """Shrink for about `seconds` at most, and write or print the scenario. Returns 130 after Ctrl-C."""
    began = time.monotonic()
    with crash_handler(run.spec, run.seed) as handler:
        try:
            shrinker = shrinker_of(run, check, plant, expect)
        except NothingFails:
            if (code := _shrink_script(run, began + seconds, output)) is None:
                raise
            return code
        handler.recording = lambda: shrinker.best
        tell(f"Shrinking a run that fails the check `{shrinker.violation.name}` ({shrinker.summary}).")
        with interrupts_noted() as interrupted:
            tried = _shrink(shrinker, lambda: 1 if interrupted() else (time.monotonic() - began) / seconds, tell)
            _write(shrinker, _describe_seeds(tried), output, plant)
            return EXIT_INTERRUPTED if interrupted() else 0


def _describe_seeds(tried: list[bool]) -> str:
    """Report how reliably the result fails. `tried` has whether it failed with each other seed."""
    if not tried:
        return "The shrunk scenario fails with its own seed. No other seeds were tried."
    return f"The shrunk scenario fails with its own seed and with {sum(tried)} of {counted(len(tried), 'other seed')}."


def _shrink_script(run: Recording | Scenario, end: float, output: Output | None) -> int | None:
    """Shrink a chaos script in which only a step fails. Returns the exit code, or None if the run is no such script."""
    if isinstance(run, Recording) or run.chaos is not None or not run.spec.script_rules:
        return None
    header = header_of(Recording(run.spec, run.seed, (), 0))
    if not header or (failing := first_failed_line(run)) is None:
        return None
    with interrupts_noted() as interrupted:

        def must_stop() -> bool:
            return interrupted() or time.monotonic() > end

        lines = fewest_lines(run, failing, must_stop)
        if removed := len(run.lines) - len(lines):
            steps = counted(len(run.lines), "step")
            tell(f"Removed {removed} of {steps}. The step on line {failing} of the original script still fails.")
        elif must_stop():
            tell(f"Stopped before any step was removed. The step on line {failing} fails.")
        else:
            tell(f"No steps were removed, because each is needed to reproduce the failure on line {failing}.")
        text = accepting(header, run.expect.may_fail) + "".join(f"{write_step(line.step)}\n" for line in lines)
        if output is None:
            say_file(text.rstrip())
        else:
            output.write(text.encode())
        return EXIT_INTERRUPTED if interrupted() else 0


def _write(shrinker: Shrinker, seeds: str, output: Output | None, plant: str | None) -> None:
    check = shrinker.violation
    planting = f" --plant {plant}" if plant else ""
    paragraphs = (str(check.violations[0]), seeds + (f" It requires{planting}." if plant else ""))
    story = "".join(f"{textwrap.fill(paragraph, 116, break_on_hyphens=False)}\n" for paragraph in paragraphs)
    what = "ends in an exception" if check.name == EXCEPTION else f"fails the check {check.name}"
    text = tidied(as_scenario(shrinker.best, f"A shrunk run that {what}", shrinker.settle, story))
    if lines := _expectations(shrinker):
        text += lines if "\n[expect]\n" in text else f"\n[expect]\n{lines}"  # It is the last table.
    if output is None:
        say_file(text.rstrip())
    else:
        output.write(text.encode())
    tell(seeds)
    if output is not None and check.name != EXCEPTION:
        file = as_argument(output.path_for_commands)
        spec = shrinker.best.spec
        node = node_of(spec)
        # The screen cannot be opened with a user's class, and a scenario may not run one by itself.
        command = f"why {file} {check.name}{NodeOptions(node)}" if node else f"open {file} --check {check.name}"
        tell(f"To investigate the failure: playground {command}{planting}")


def _expectations(shrinker: Shrinker) -> str:
    """What the scenario allowed stays allowed. What it demanded is only allowed, as a small run may not show it."""
    kept = shrinker.may_fail
    has_requests = bool(REQUESTS.of(shrinker.best))
    names = [*dict.fromkeys((*kept, *([STEPS] if has_requests else [])))]
    remark = "  # After the bug is fixed, other requests may be rejected." if has_requests else ""
    because = tomli_w.dumps({"because": shrinker.expect.because}) if kept and shrinker.expect.because else ""
    return f"may_fail = {json.dumps(names)}{remark}\n{because}" if names else ""


# ---------------------------------------------------------------- the museum


class ShrinkResult(NamedTuple):
    """What came of shrinking the failure of a planted bug. Sizes count commands and operations together."""

    seed: int
    before: int
    after: int
    draws: int
    tried: list[bool]
    cpu_seconds: float

    def __str__(self) -> str:
        sizes = f"{self.before:5,} to {self.after:3,}, {counted(self.draws, 'draw')}"
        return f"seed {self.seed:<3} {sizes}, {sum(self.tried)} of {len(self.tried)} seeds, {self.cpu_seconds:.0f} s"


def shrunk(bug: str, seeds: int, seconds: float, first: int = 1) -> ShrinkResult | None:
    """Shrink the first swarm that the bug breaks, within `seconds` of processor time; None if it breaks none."""
    for seed in range(first, first + seeds):
        began = time.process_time()
        with suppress(BadInput):
            shrinker = shrinker_of(named(f"{planted_bug(bug).chaos_scenario}@{seed}:swarm"), plant=bug)
            if shrinker.needs_bug:
                break
    else:
        return None
    before = shrinker.size
    tried = _shrink(shrinker, lambda: (time.process_time() - began) / seconds, str)
    return ShrinkResult(seed, before, shrinker.size, len(shrinker.best.spec.draws), tried, time.process_time() - began)


def museum_lines(bugs: Sequence[str], results: Iterator[ShrinkResult | None]) -> Iterator[str]:
    """A line for each bug as soon as it is known, and the medians."""
    found = []
    for bug, result in zip(bugs, results, strict=True):
        yield f"{bug:<{max(map(len, bugs))}}  {result or 'no failure to shrink'}"
        found += [result] if result else []
    if found:
        size = median(result.after for result in found)
        took = median(result.cpu_seconds for result in found)
        free = sum(sum(result.tried) == len(OTHER_SEEDS) for result in found)
        small = sum(result.after <= FEW for result in found)
        yield f"{small} of {len(found)} end at {FEW} commands and operations or fewer"
        yield f"median of {counted(len(found), 'bug')}: {size:g} commands and operations, {took:.0f} CPU seconds"
        yield f"{free} of {len(found)} fail under all {len(OTHER_SEEDS)} other seeds"

"""The work of `playground explore`. Progress goes to standard error, if that is a terminal."""

import json
import math
import sys
import time
from dataclasses import replace
from typing import Any

import msgspec

from playground.cluster import save
from playground.debugger.saved_runs import origin_of
from playground.debugger.sharing import as_scenario
from playground.experiments import USUAL_STEPS, can_search
from playground.experiments.model_checking import Model, Search, SearchReport, model_named, progress_text
from playground.io import (
    WHOLE,
    BadInput,
    Output,
    as_argument,
    cores,
    interrupts_noted,
    outputs,
    peak_memory,
    read_duration,
    say,
    say_json,
    tell,
)
from playground.system_api import with_bug
from playground.usercode.testing import Examination, Limits, how_to_look, prepare_scenario, saved
from playground.usercode.testing.report import search_text


class Options(msgspec.Struct, frozen=True):
    states: int
    memory: int
    limit: float | None
    crashes: int | None
    timeouts: int | None
    tick: str | None
    plant: str | None
    save: str | None
    force: bool
    json: bool
    steps: int | None = None
    seed: int | None = None
    jobs: int | None = None
    verbose: bool = False


def explore_class(name: str, options: Options) -> int:
    """Only the schedule search of `playground test`, for a file or `--node` in a scenario. Returns the exit code."""
    output = _save_file(options, inputs=(name,))
    experiment = prepare_scenario(name)
    if not can_search(experiment.scenario):
        raise BadInput(
            f"explore supports only Python in simulated time; run: playground test {as_argument(experiment.name)}"
        )
    limits = Limits(
        jobs=options.jobs or cores(),
        seed=1 if options.seed is None else options.seed,
        steps=options.steps or (int(WHOLE.most) if options.limit else USUAL_STEPS),
        search_cpu=options.limit or math.inf,
    )
    examination = Examination(experiment, limits).run()
    if options.json:
        say_json(json.dumps(_facts(examination), ensure_ascii=False))
    else:
        say(search_text(examination, options.verbose))
    if examination.failures:
        tell(how_to_look(saved(examination.failures[0], output, experiment.name), experiment.name))
    elif output is not None:
        tell("Nothing was saved because no failure was found.")
    return examination.exit_code


def _save_file(options: Options, inputs: tuple[str, ...] = ()) -> Output | None:
    printed = "--json" if options.json else ""
    return outputs({"--save": options.save}, options.force, inputs, printed).get("--save")


def _facts(examination: Examination) -> dict[str, Any]:
    searched = examination.searched
    failure = searched.failure if searched else None
    steps = searched.steps if searched else 0
    seconds = round(searched.cpu_seconds, 3) if searched else 0
    tried = dict(searched.counts) if searched else {}
    troubles = [doubt.fact for doubt in examination.evidence.doubts]
    story = failure.unfolded if failure else ()
    return {
        "node": examination.experiment.name,
        "seed": examination.limits.seed,
        **examination.decision.facts(),
        "searched": steps,
        "seconds": seconds,
        "tried": tried,
        "evidence": examination.evidence.facts(),
        "troubles": troubles,
        "check": failure and failure.check,
        "violation": failure and failure.sentence,
        "story": story,
    }


def explore_model(name: str, options: Options) -> int:
    """Search the model. Ctrl-C reports what was found so far. Returns the exit code."""
    search = Search(_bounded(model_named(name), options), options.states)
    output = _save_file(options)
    with with_bug(options.plant):
        began = time.process_time()
        stop = _run(search, options)
        found = SearchReport(name, search, time.process_time() - began, stop)
        if options.json:
            say_json(found.json())
        else:
            say(found.text())
    if output is not None:
        _save(search, output, f" --plant {options.plant}" if options.plant else "")
    return found.code


def _bounded(model: Model, options: Options) -> Model:
    """The model with the bounds and the time that were asked for. Raises BadInput."""
    tick = model.tick if options.tick is None else read_duration(options.tick)
    if tick and not 1_000 <= tick <= 1_000_000:
        raise BadInput(f"--tick must be between 1ms and 1s, or 0s to ignore time, not {options.tick}")
    if options.crashes and not model.may_crash:
        raise BadInput("this model does not support --crashes because its nodes have no persistent state")
    crashes = model.crashes if options.crashes is None else options.crashes
    timeouts = model.timeouts if options.timeouts is None else options.timeouts
    return replace(model, tick=tick, crashes=crashes, timeouts=timeouts)


def _run(search: Search, options: Options) -> str:
    """Returns what has stopped the search, in case it has not come to its end."""
    began = time.process_time()
    said = 0.0
    memory = peak_memory()
    with interrupts_noted() as interrupted:
        for progress in search.run():
            seconds = time.process_time() - began
            if sys.stderr.isatty() and seconds > said + 1:
                said = seconds
                tell(progress_text(progress, seconds))
            if interrupted():
                return "Ctrl-C"
            if peak_memory() - memory > options.memory * 1_000_000:
                return "--memory"
            if options.limit and seconds > options.limit:
                return "--time"
    return "--states"


def _save(search: Search, output: Output, planting: str) -> None:
    if search.recording is None:
        tell("Nothing was saved because no violation was found in a cluster.")
        return
    if output.path.endswith(".toml"):
        output.write(as_scenario(search.recording, f"A shortest counterexample: {search.violation}").encode())
    else:
        output.write(save(search.recording, origin_of(search.recording)))
        planting = ""  # A recording plants its bug itself.
    file = as_argument(output.path_for_commands)
    tell(f"To open the counterexample on the dashboard: playground open {file}{planting}")

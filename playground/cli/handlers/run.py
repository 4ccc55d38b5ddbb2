"""The command `playground run`. Standard output has the report and nothing else."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

import msgspec

from nodes.observation import Observer
from playground.checks.decision import EXIT_CODES
from playground.checks.verdict import CheckResult
from playground.cli.commands import planting
from playground.cli.event_options import FILE, EventOptions
from playground.cli.handlers.run_files import history_of, saved_after_an_error
from playground.cli.handlers.run_progress import RunProgress
from playground.debug.reports.cases import Suite, annotate, junit, suite_of
from playground.io.console import Report
from playground.io.errors import BUG, BadInput
from playground.io.escaping import as_argument, visible
from playground.io.garbage import freeze_loaded_code, with_lazy_collector
from playground.io.output_file import Output, outputs
from playground.io.signals import interrupts_noted
from playground.io.terminal import say, say_file, say_json, tell
from playground.runs.playing.evidence import ProgramWatcher, decided, evidence_of, must_show_work, refuse_gap
from playground.runs.playing.result import RunResult
from playground.runs.playing.run import Run
from playground.runs.playing.suspects import with_suspects_tested
from playground.runs.reports.json_report import as_json
from playground.runs.reports.terminal import print_report
from playground.runs.scenarios.built_in import is_built_in, source_of
from playground.runs.scenarios.compared_designs import designs_of, first_design, read_alternatives, undecided
from playground.runs.scenarios.scenario import Scenario, load, name_for_ci
from playground.runs.scenarios.single_fault import FAULT, KILL, NO_FAULT, SingleFault
from playground.runs.scenarios.what_if import edited
from playground.session.debugging import before_each_stop, debugging_on_a_terminal
from playground.session.own_code import OPTIONS, node_of
from playground.session.recording import save
from playground.session.settings_in_force import set_lines
from playground.session.spec import Spec
from playground.session.variation import as_options, asked_by

if TYPE_CHECKING:
    from playground.cli.handlers.compare import Comparison, Request
    from playground.cli.handlers.events import Recorder
    from playground.debug.determinism import FirstRun
    from playground.debug.reports.page import Chapter
    from playground.debug.stored.saving import Notes

INTERRUPTED = 130
BY_GRAVITY = (EXIT_CODES["pass"], EXIT_CODES["undecided"], EXIT_CODES["fail"], BUG, INTERRUPTED)
"""The exit codes of runs. Several runs end with the last of these that any of them has."""


class Options(msgspec.Struct, frozen=True):
    seed: int | None = None
    json: str | None = None
    history: str | None = None
    save: str | None = None
    verify: bool = False
    given: str = ""
    force: bool = False
    verbose: bool = False
    events: EventOptions = EventOptions()
    junit: str | None = None
    html: str | None = None
    observers: tuple[Observer, ...] = ()
    tells_effort: bool = False
    """Whether a pass needs evidence in any scenario. It always does where `must_show_work` says so."""


class JointReports:
    """The reports that all runs of a command share: annotations, a JUnit file and a page."""

    def __init__(self, outputs: dict[str, Output], speak: Callable[[str], None]) -> None:
        self._outputs = outputs
        self._speak = speak
        self._suites: list[Suite] = []
        self._chapters: list[Chapter] = []

    def add(self, running: Run, result: RunResult, wall_seconds: float) -> None:
        """Write them anew with this run, so that they are there however the next one ends."""
        self._suites.append(suite_of(result, wall_seconds))
        for case in self._suites[-1].cases:
            annotate(running.scenario, case, self._speak)
        if output := self._outputs.get("--junit"):
            output.write(junit(self._suites))
        if output := self._outputs.get("--html"):
            from playground.debug.reports.page import chapter, page

            self._chapters.append(chapter(running, result))
            output.write(page(self._chapters))


def run_all(
    names: list[str],
    options: Options,
    profile: str | None = None,
    settings: Sequence[str] = (),
    comparing: Request | None = None,
) -> int:
    """Run every scenario, once or under each design that it compares. Returns the gravest exit code."""
    options.events.check()
    is_varied = bool(profile or settings or comparing)
    if not is_varied and (code := _retry_saved_failure(names, options)) is not None:
        return code
    plans = [_plan(name, options, profile, settings, comparing) for name in names]
    outputs = _outputs(options, names)
    _refuse_clashing_options(plans, options)
    # With `--json -`, standard output has nothing but the JSON.
    joint = JointReports(outputs, tell if options.json == "-" else say)
    codes = []
    freeze_loaded_code()
    with with_lazy_collector():
        for plan in plans:
            if isinstance(plan, Scenario):
                as_typed = msgspec.structs.replace(plan, typed=plan.typed + planting())
                codes.append(_run_one(as_typed, options, outputs, joint))
            else:
                is_exact = bool(options.json or options.junit)
                is_complete = plan.run(options.json == "-", options.verbose, is_exact)
                code = plan.report(outputs, options.json == "-", options.verbose)
                codes.append(code if is_complete else INTERRUPTED)
            if codes[-1] == INTERRUPTED:
                break
    return max(codes, key=BY_GRAVITY.index)


def print_script(names: Sequence[str]) -> int:
    """Print the file of a built-in scenario. Returns the exit code."""
    if len(names) != 1:
        raise BadInput("--show-script works with one scenario only")
    name = name_for_ci(load(names[0]))  # A system stands for its first scenario.
    if not is_built_in(name):
        raise BadInput(f'--show-script prints a scenario from "playground list", and {visible(names[0])} is none')
    say_file(source_of(name).rstrip("\n"))
    return 0


def print_settings(names: Sequence[str], settings: Sequence[str]) -> int:
    """Print the header of a script that has the scenario's cluster, with every setting. Returns the exit code."""
    if len(names) != 1:
        raise BadInput("--show-settings works with one scenario only")
    scenario = edited(load(names[0], settings), settings)
    use = [f"use {scenario.cluster}"] if scenario.cluster else []
    say("\n".join(map(visible, (*use, *set_lines(scenario.spec)))))
    return 0


def _retry_saved_failure(names: list[str], options: Options) -> int | None:
    """`run FILE --node CODE` does what `test CODE FILE` does, if FILE is a saved failure. None if it does not apply."""
    node = OPTIONS.get().node
    if not node or len(names) != 1 or not os.path.isfile(names[0]):
        return None
    if OPTIONS.get().changes or options.events.wanted or options.json or _outputs(options, names):
        return None
    from playground.cli.handlers.test import retried

    return retried(names[0], node)


def _refuse_clashing_options(plans: Sequence[Scenario | Comparison], options: Options) -> None:
    if len(plans) > 1 and (options.junit or options.html) and not all(isinstance(plan, Scenario) for plan in plans):
        raise BadInput("with --seeds or a comparison, --junit and --html work with one scenario only")
    if len(plans) > 1 and (options.json or options.history or options.save or options.given or options.events.file):
        raise BadInput(f"--json, --history, --save, {FILE} and --input work with one scenario only")
    if options.json == "-" and options.events.shown:
        raise BadInput(f"--json - and --events both print; write the events to a file with {FILE} FILE")


def _plan(
    name: str, options: Options, profile: str | None, settings: Sequence[str], comparing: Request | None
) -> Scenario | Comparison:
    """What to run for one argument. `--compare` and `--set` overrule what a script says of the same setting."""
    asked = read_alternatives(comparing.texts, "--compare") if comparing else ()
    if twice := next((each.key for each in asked if each.key in asked_by(settings)), None):
        raise BadInput(f"--set and --compare both have {visible(twice)}; leave one out")
    stated = (*settings, *first_design(asked))
    each_fault = comparing is not None and comparing.each_fault
    scenario = load(name, (*stated, NO_FAULT.setting) if each_fault else stated).with_profile(profile)
    alternatives = (*undecided(scenario.source.alternatives if scenario.source else (), stated), *asked)
    if comparing and each_fault:
        from playground.cli.handlers.each_fault import EachFault

        if alternatives:
            raise BadInput(f"--each-fault tries one design; choose it with{as_options(first_design(alternatives))}")
        if FAULT in asked_by(settings):
            raise BadInput(f"--set {FAULT} chooses one run of --each-fault; leave one out")
        one = SingleFault(KILL, scenario.spec.nodes[0])
        _refuse_options_for_one_run(options, f"{as_options([one.setting]).strip()} in place of --each-fault")
        return EachFault(scenario, settings, comparing, options.seed)
    if not alternatives and comparing and comparing.seeds is None:
        raise BadInput("--jobs and --dask share out several runs, so they need --seeds or --compare")
    if not alternatives and not comparing:
        return edited(scenario, settings)
    from playground.cli.handlers.compare import Comparison, Request

    _refuse_options_for_one_run(options, as_options(first_design(alternatives)).strip() or "--seed in place of --seeds")
    designs = designs_of(alternatives, "--compare")
    return Comparison(scenario, settings, designs, comparing or Request(), options.seed)


def _refuse_options_for_one_run(options: Options, choice: str) -> None:
    if options.history or options.save or options.given or options.verify or options.events.wanted or planting():
        flags = "--history, --save, --input, --events, --plant and --verify-determinism"
        raise BadInput(f"{flags} are for one run; choose it with {choice}")


def _outputs(options: Options, names: list[str]) -> dict[str, Output]:
    """The files to write, by option. Raises BadInput before anything runs if one of them cannot be written."""
    paths = {"--json": options.json, "--history": options.history, "--save": options.save, FILE: options.events.file}
    paths |= {"--junit": options.junit, "--html": options.html}
    asked = {option: path for option, path in paths.items() if (option, path) != ("--json", "-")}
    return outputs(asked, options.force, (*names, options.given))


def _run_one(scenario: Scenario, options: Options, outputs: dict[str, Output], joint: JointReports) -> int:
    began = time.perf_counter()
    recorder = _recorder(scenario.spec, options.json is not None) if options.events.wanted or options.json else None
    notes = _notes(scenario, options.seed) if "--save" in outputs else None
    observers = (*(recorder.observers if recorder else ()), *(notes.observers if notes else ()), *options.observers)
    if first := _first_run() if options.verify else None:
        observers = (*observers, first.observe)
    progress = RunProgress(scenario)
    with (
        debugging_on_a_terminal(),
        contextlib.closing(progress),
        Run.guarded(
            scenario, options.seed, observers=(*observers, *progress.observers), given=options.given
        ) as running,
        saved_after_an_error(
            lambda: running, outputs, {FILE: lambda: _events_so_far(recorder, running, options, outputs)}
        ),
    ):
        if recorder is not None:
            recorder.follow(running.session)
        if notes is not None:
            notes.follow(running.session)
        programs = ProgramWatcher(running)
        interrupted = _play(running, progress)
        result = running.result(interrupted=interrupted)
    if not interrupted and (options.tells_effort or must_show_work(running)):
        result = decided(result, evidence_of(running, result, programs))
    result = with_suspects_tested(running.with_overview(result), scenario)
    counted: dict[str, Any] = {}
    if recorder is not None:
        from playground.cli.handlers.events import hand_out
        from playground.debug.event_report import with_evidence

        checks = with_evidence(result.checks, recorder.log, scenario.spec.clients)
        result = msgspec.structs.replace(result, checks=checks)
        hand_out(options.events, recorder.log, checks, scenario.spec, outputs.get(FILE))
        counted = recorder.numbers()
    took = time.perf_counter() - began
    if notes is not None:
        outputs["--save"].write(save(running.recording, notes.origin(running, result)) + b"\n")
    remarks: Sequence[str] = ()
    if first is not None and not interrupted:
        result, remarks = _verified(first, scenario, options, result)
    _hand_out(running, result, took, options, outputs, counted)
    for line in remarks:
        tell(line)
    joint.add(running, result, took)
    if result.verdict != "pass" and not interrupted:
        refuse_gap(programs.gap(result), "the run has failed")
    return INTERRUPTED if interrupted else result.exit_code


def _events_so_far(recorder: Recorder | None, running: Run, options: Options, outputs: dict[str, Output]) -> None:
    from playground.cli.handlers.events import hand_out

    assert recorder is not None, "events were asked for, and none were recorded"
    hand_out(options.events, recorder.log, (), running.scenario.spec, outputs[FILE])


def _play(running: Run, progress: RunProgress) -> bool:
    """Run to the end, and show the progress. Returns True if Ctrl-C stopped the run.

    A run stops between two turns, never inside one: half a turn would look like a broken rule.
    """
    with interrupts_noted() as interrupted:
        before_each_stop(progress.close)
        for now in running.go_on():
            progress.move(now)
            if interrupted():
                return True
    return False


def _hand_out(
    running: Run,
    result: RunResult,
    wall_seconds: float,
    options: Options,
    outputs: dict[str, Output],
    counted: dict[str, Any],
) -> None:
    if "--history" in outputs:
        outputs["--history"].write(history_of(running, result.not_done))
    if "--json" in outputs:
        outputs["--json"].write(as_json(result, wall_seconds, counted) + b"\n")
    if options.json == "-":
        say_json(as_json(result, wall_seconds, counted).decode())
    else:
        failed = result.verdict == "fail" and not options.events.shown
        story = _story(running, result) if failed else ()
        advice = _advice_if_unique(running, result, outputs)
        print_report(result, wall_seconds, Report(), options.verbose, story, advice)


def _advice_if_unique(running: Run, result: RunResult, outputs: dict[str, Output]) -> str:
    """A failure that its seed does not repeat can only be explained from its recording, so that is saved."""
    if result.verdict != "fail" or all(getattr(section.facts, "reproducible", True) for section in result.sections):
        return ""
    from playground.extras.own_code.saving import written

    try:
        name = node_of(running.scenario.spec)
        path = outputs["--save"].path if "--save" in outputs else written(save(running.recording), None, name, ".json")
    except BadInput:
        return f"{result.repeat} --save run.json"
    return f"playground why {as_argument(path)}"


def _recorder(spec: Spec, measured: bool = False) -> Recorder:
    """Import what logs events only when somebody wants them."""
    from playground.cli.handlers.events import Recorder

    return Recorder(spec, measured)


def _notes(scenario: Scenario, seed: int | None) -> Notes:
    from playground.debug.stored.saving import Notes

    return Notes(scenario.under(scenario.seed if seed is None else seed).spec)


def _story(running: Run, result: RunResult) -> list[str]:
    """The events that led to a failure."""
    from playground.debug.event_report import story_of

    return story_of(running, result)


def _first_run() -> FirstRun:
    from playground.debug.determinism import FirstRun

    return FirstRun()


def _verified(first: FirstRun, scenario: Scenario, options: Options, result: RunResult) -> tuple[RunResult, list[str]]:
    """The result, with a failed check added if a second run in another process differs, and the lines that say so."""
    second = first.repeat(scenario, options.seed, options.given)
    if second.digest == result.digest:
        return result, ["  ✓ determinism: a second run gave the same digest"]
    lines = [f"  ✗ determinism: a second run gave a different digest: {second.digest}"]
    lines += [f"    {visible(line)}" for line in second.difference]
    detail = " ".join(("a second run gave a different digest.", *map(str.strip, second.difference)))
    checks = (*result.checks, CheckResult("determinism", "fail", detail))
    return msgspec.structs.replace(result, verdict="fail", checks=checks), lines

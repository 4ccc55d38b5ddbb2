"""The fast search of a user's class, as `explore`, `sweep` and `shrink` run it and report it."""

from __future__ import annotations

import math
import sys
import time
from collections.abc import Callable
from hashlib import blake2b
from pathlib import Path
from typing import Any

from algorithms.machine import counted
from playground.debug.stored.saving import origin_of
from playground.debug.travel.sharing import as_scenario, tidied
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, visible
from playground.io.folders import state_folder
from playground.io.output_file import Output
from playground.io.signals import interrupts_noted
from playground.runs.scenario import Scenario, built_in, load
from playground.search.own_nodes import USUAL_STEPS, Failure, Searched, search_node
from playground.session.own_code import OPTIONS, hosting, is_hosted
from playground.session.recording import save

NUMBERED = "Its steps name messages by their numbers, so it fits only this version of the code."


def with_all_faults(name: str, profile: str | None, speak: Callable[[str], None]) -> Scenario:
    """The scenario. If it runs a user's servers and nobody has listed their faults, it has all that they survive."""
    scenario, options = load(name), OPTIONS.get()
    if is_hosted(scenario.spec) and (name.endswith(".py") or profile is None):
        changes, sentence = hosting().survivable(scenario, name, options.changes)
        if changes:
            speak(sentence)
            before = OPTIONS.set(options._replace(changes=",".join(filter(None, (changes, options.changes)))))
            try:
                scenario = load(name)
            finally:
                OPTIONS.reset(before)
    return scenario.with_profile(profile)


class NodeSearch:
    """One search of the class in a scenario, which the user has called `name`. Ctrl-C ends it with what it has."""

    def __init__(self, name: str, scenario: Scenario, seed: int = 1) -> None:
        self._name, self._scenario, self._seed = name, scenario, seed
        self.node = hosting().class_file(scenario.spec)
        self.is_interrupted = False

    def run(self, jobs: int, steps: int = USUAL_STEPS, real: float = math.inf, cpu: float = math.inf) -> Searched:
        """`real` and `cpu` are limits in seconds."""
        is_open = self._name.endswith(".py") or self._name in built_in()
        stated = (each.partition("=")[0].strip() for each in OPTIONS.get().changes.split(","))
        sizes, began = (3, 5) if is_open and "nodes" not in stated else (), time.monotonic()

        def goes_on(so_far: Searched) -> bool:
            _show(f"{so_far.steps:,} steps without a failure")
            self.is_interrupted = interrupted()
            return not self.is_interrupted and time.monotonic() - began < real and so_far.cpu_seconds < cpu

        with interrupts_noted() as interrupted:
            try:
                return search_node(self._scenario, steps, None, sizes, self._seed, jobs, goes_on)
            finally:
                _show("")

    def lines(self, found: Searched, unfolded: bool = False) -> list[str]:
        """The verdict, followed by the story of a failure or by what a pass covers."""
        failure, node = found.failure, visible(self.node)
        if failure is not None:
            size = f"{counted(failure.steps, 'step')} on {counted(failure.servers, 'server')}"
            story = failure.unfolded if unfolded else failure.story
            more = "" if story == failure.unfolded else " (explore -v unfolds the story)"
            return [f"✗ {node} fails {failure.check}, in {size}{more}", *story]
        steps = counted(found.steps, "step")
        if found.troubles:
            advice = (
                "  If your node reads the real time or iterates over a set of strings, its runs cannot be repeated."
            )
            ours = "  Otherwise this is a bug of the playground; please report it with your file."
            return [f"? {node}: the search is undecided", *(f"  {each}" for each in found.troubles), advice, ours]
        if found.is_empty:
            return [f"? {node}: no failure in {steps}, but the checks saw nothing", *found.coverage]
        return [f"✓ {node}: no failure in {steps} of short random runs", *found.coverage]

    def facts(self, found: Searched) -> dict[str, Any]:
        """For JSON."""
        failure = found.failure
        return {
            "node": self.node,
            "seed": self._seed,
            "verdict": verdict_of(found),
            "searched": found.steps,
            "seconds": round(found.cpu_seconds, 3),
            "tried": dict(found.counts),
            "troubles": found.troubles,
            "check": failure and failure.check,
            "violation": failure and failure.sentence,
            "story": failure.unfolded if failure else (),
        }

    def keep(self, failure: Failure, suffix: str) -> str:
        """Save the run in the user's own folder. Returns its path. Raises BadInput."""
        content, folder = content_of(failure, suffix), state_folder() / "found"
        path = folder / f"{Path(self.node).stem}-{blake2b(content, digest_size=4).hexdigest()}{suffix}"
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise BadInput(f"{visible(str(folder))} cannot be made: {error.strerror}") from None
        Output("--save", str(path), force=True).write(content)
        return str(path)

    def advice(self, path: str, is_scenario: bool = False) -> str:
        """How to look at a saved run. A recording needs no code."""
        if is_scenario or path.endswith(".toml"):
            return f"To run it: playground run {as_argument(path)} --node {as_argument(self.node)}"
        return f"To see it in the simulator: playground open {as_argument(path)}"


def verdict_of(found: Searched) -> str:
    return "fail" if found.failure else "undecided" if found.is_empty or found.troubles else "pass"


def content_of(failure: Failure, path: str) -> bytes:
    """A scenario for a path that ends with `.toml`, and otherwise a recording."""
    if not path.endswith(".toml"):
        return save(failure.recording, origin_of(failure.recording))
    story = "".join(f"{line}\n" for line in (NUMBERED, *failure.story))
    title = f"A small run that breaks {failure.check}"
    return tidied(as_scenario(failure.before_settling, title, failure.settle, story)).encode()


def _show(progress: str) -> None:
    if sys.stderr.isatty():
        print(f"\r{progress:<50}\r", end="", file=sys.stderr, flush=True)

"""A run on the screen at its last step: what must be read from it, before a thread takes over."""

from collections.abc import Mapping
from typing import NamedTuple

from msgspec.structs import replace

from playground.checks import Harm
from playground.cluster import Origin, Recording
from playground.config import DASHBOARD
from playground.narration import unmet_caption
from playground.record import LIVENESS, STEPS
from playground.scripts.files import Scenario
from playground.scripts.steps import Script
from playground.system_api import Tone

LONGER = 3
"""A scenario's time to recover is measured for its own faults. After a user's, a service gets so many times that."""


class Cell(NamedTuple):
    """A text of the result, with the tone that gives it its colour."""

    text: str
    tone: Tone = "plain"


class Ending(NamedTuple):
    """A run at its last step, as values that another thread may work on."""

    scenario: Scenario
    recording: Recording
    unmet: tuple[str, ...] = ()
    """A sentence for each step that did not come true."""
    seen: Mapping[str, Harm] = {}
    """By service: the harm that the screen has shown."""
    is_as_written: bool = False
    """Whether the scenario alone has made the run, so that `playground run` makes the same."""
    allowed: tuple[str, ...] = ()
    """The checks whose failure was allowed when the run was saved."""

    @classmethod
    def of(cls, scenario: Scenario, script: Script, seen: Mapping[str, Harm] | None = None) -> Ending:
        """The ending of a script that is over. Its session must still be at that instant."""
        script.fail_unfired_triggers()
        script.end_requested_changes()
        failed = (claim for claim in script.checked_claims() if not claim.held)
        unmet = tuple(unmet_caption(claim, scenario.lines, script) for claim in failed)
        return cls(scenario, script.session.recording(), unmet, seen or {}, is_as_written=True)

    @classmethod
    def of_recording(cls, recording: Recording, origin: Origin | None = None) -> Ending:
        """The ending of a saved run. Its `origin` knows where the steps ended, and what was expected of the checks."""
        scenario = replace(Scenario.of_spec(recording.spec), cluster=DASHBOARD)  # Only that one has hidden services.
        if origin is None:
            return cls(scenario, recording)
        failed = {check.name: check.detail for check in origin.checks if check.held is False}
        expect = replace(
            scenario.expect, fails=tuple(check.name for check in origin.checks if check.expected == "fail")
        )
        if origin.settles_from is not None and origin.settles_from < len(recording.interventions):
            last_step = recording.interventions[origin.settles_from].at
            took = recording.until - last_step
            expect = replace(expect, settle=took if LIVENESS in failed else took + expect.settle)
            recording = recording.first(origin.settles_from).up_to(last_step)
        allowed = tuple(check.name for check in origin.checks if check.expected == "either")
        if origin.unchecked is not None:
            allowed += origin.unchecked.may_fail
            expect = replace(expect, conditions=origin.unchecked.parsed_conditions())
        return cls(
            scenario=replace(scenario, expect=expect),
            recording=recording,
            unmet=(failed[STEPS],) if STEPS in failed else (),
            allowed=allowed,
        )

    def without_point(self) -> Ending:
        """The ending of a run in which the user has acted. The scenario's words and time to recover need not hold."""
        expect = replace(self.scenario.expect, settle=LONGER * self.scenario.expect.settle, because="")
        return self._replace(is_as_written=False, scenario=replace(self.scenario, expect=expect))

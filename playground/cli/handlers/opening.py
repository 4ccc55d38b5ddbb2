"""How a command opens a run. A stored one is replayed first, so that no command takes another run for the saved one."""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import NamedTuple

import click
from msgspec.structs import replace

from playground.cluster import Origin, Recording, StoredRun, Unplayable
from playground.debugger import expectations_of
from playground.debugger.saved_runs import (
    CheckedReplay,
    Divergence,
    account,
    applicable,
    compare,
    compare_and_check,
    is_known,
    script_of,
    unplayable_account,
    unverified,
    whole_account,
    with_advice,
)
from playground.debugger.sharing import moment_of, stored_or_scenario
from playground.io import (
    ANOTHER_RUN,
    BadInput,
    NothingFails,
    RunFailed,
    brief,
    showing_progress,
    tell,
    this_release,
)
from playground.runner import recording_of
from playground.scripts.files import Expectations, Scenario, announce_cost, edited
from playground.system_api import planted_now, with_bug

TODAY = "What follows is today's run from the same seed and commands."


class OpenRun(NamedTuple):
    """A run to work on. `stored` is its file or line, unless it is a scenario or has another seed now."""

    run: Recording | Scenario
    stored: StoredRun | None = None
    divergence: Divergence | None = None
    scenario: Scenario | None = None
    """The scenario that `run` was recorded from, if that had to be played with an input file."""
    ending: str = ""
    """Why a run that has diverged ends before the saved one does, if it does."""
    replay: CheckedReplay | None = None
    """The replay that has verified a stored run, if `opened` was asked to check it too."""

    @property
    def expect(self) -> Expectations:
        """Which of its checks must fail, and which may."""
        return expectations_of(self.scenario or self.run, self.stored and self.stored.origin)

    @property
    def source(self) -> Origin:
        """An origin with the script that the run was made from, and with the notes of a stored run."""
        if self.stored is not None:
            return self.stored.origin
        scenario = self.scenario or self.run
        return script_of(scenario) if isinstance(scenario, Scenario) else Origin(this_release())

    def varied(self, profile: str | None, given: str | None, settings: Sequence[str] = ()) -> OpenRun:
        """The run with the options `--profile`, `--input` and `--set` of `playground run`. Raises BadInput."""
        if isinstance(self.run, Recording):
            if profile or given is not None:
                raise BadInput(
                    "--profile, --unfair and --input apply only to scenarios; a recording's faults and files are fixed"
                )
            return self
        scenario = edited(self.run.with_profile(profile), settings)
        if profile or settings:  # Otherwise `opened` has done so.
            announce_cost([scenario])
        if given is None:
            return self._replace(run=scenario)
        with showing_progress(f"Running {scenario.name}"):
            return OpenRun(recording_of(scenario, given), scenario=scenario)

    @property
    def plant(self) -> str | None:
        """The planted bug of a recording."""
        return (self.run.plant or None) if isinstance(self.run, Recording) else None

    @property
    def notice(self) -> str:
        """The sentence about the divergence, for whatever outlasts the terminal; usually empty."""
        return str(self.divergence or "")

    def saved_run(self) -> tuple[str, ...]:
        """The `whole_account` of a run that has diverged; usually empty."""
        return whole_account(self.stored, self.divergence, self.ending) if self.stored and self.divergence else ()

    @property
    def code(self) -> int:
        """The exit code of a command that has nothing else to report."""
        return ANOTHER_RUN if self.divergence else 0

    @contextmanager
    def playing(self) -> Iterator[None]:
        """Plant the run's bug, and be `excusing`."""
        with self.excusing(), with_bug(self.plant):
            yield

    @contextmanager
    def excusing(self) -> Iterator[None]:
        """What is impossible in another run than the saved one is not reported as the person's mistake."""
        try:
            yield
        except BadInput as error:
            if self.divergence is None:
                if self.stored is not None and isinstance(error, NothingFails) and not self.plant:
                    raise with_advice(error, self.stored) from None
                raise
            tell(f"playground: in the current run, which differs from the saved one: {error}")
            raise click.exceptions.Exit(ANOTHER_RUN) from None


def read_run(argument: str, settings: Sequence[str] = ()) -> StoredRun | Scenario:
    """Read the run that an argument names, without replaying it. Raises BadInput."""
    with _showing_the_record():
        found = stored_or_scenario(argument, settings)
    if settings and isinstance(found, StoredRun):
        raise BadInput('--set applies only to scenarios; for a recording, use "playground diff FILE --set"')
    return found


def opened(
    argument: str | StoredRun | Scenario,
    seed: int | None = None,
    until: str | None = None,
    label: str = "",
    follows: str = TODAY,
    settings: Sequence[str] = (),
    checked_with: Callable[[OpenRun], Expectations | None] = lambda found: None,
) -> OpenRun:
    """The run that an argument names, or that `read_run` has returned. Raises BadInput.

    If it diverges by the time `until`, standard error gets the account of the saved run, after a `label` and before
    the sentence `follows`. `settings` are those with which it will be `varied`.

    If `checked_with` returns expectations for a stored run, the replay that verifies all of it runs its checks too.
    """
    found = read_run(argument, settings) if isinstance(argument, str) else argument
    if isinstance(found, Scenario):
        if not settings:  # They may make the run smaller.
            announce_cost([found])
        return OpenRun(found if seed is None else replace(found, seed=seed))
    run = to_play(found)
    if seed not in (None, run.seed):
        return OpenRun(replace(run, seed=seed))
    end = moment_of(run, until).until
    expect = checked_with(OpenRun(run, found)) if until is None else None
    with _showing_the_record(found), showing_progress("Replaying", end):
        outcome = compare(found, end) if expect is None else compare_and_check(found, expect)
    if not isinstance(outcome, Divergence):
        if warning := unverified(found):
            tell(f"{label}{warning}")
        return OpenRun(run, found, replay=outcome)
    divergence = outcome
    tell("\n".join((f"{label}{divergence}", *account(found.record, divergence))))
    with showing_progress("Replaying", run.until):
        run, ending = applicable(run)
    if follows:
        tell(f"{follows}\n{ending}".rstrip())
    return OpenRun(run, found, divergence, ending=ending)


@contextmanager
def _showing_the_record(stored: StoredRun | None = None) -> Iterator[None]:
    """Print a file's record if the block cannot read or replay its recipe."""
    try:
        yield
    except Unplayable as error:
        tell("\n".join(unplayable_account(error)))
        raise click.exceptions.Exit(ANOTHER_RUN) from None
    except RunFailed:
        if stored is not None and stored.origin.verdict:
            tell("\n".join(account(stored.record, None)))
        raise


def to_play(stored: StoredRun) -> Recording:
    """The recording with the bug that it will be played with: its own, or that of `--plant`. Raises BadInput."""
    own = stored.recording.plant
    asked = planted_now()
    if own and asked and own != asked:
        raise BadInput(
            f'the run was saved with the planted bug "{brief(own)}", which is applied automatically; omit --plant'
        )
    return replace(stored.recording, plant=asked or (own if is_known(own) else ""))

"""Holds a replay against what its file says, and tells where and why it has become another run."""

from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from typing import NamedTuple

from msgspec.structs import replace

from nodes.observation import Observation
from nodes.world import World
from playground.cluster import Digest, Recording, Session, StoredRun, Unplayable, crash_handler
from playground.debugger.saved_runs.saving import OriginRecorder, changes_since
from playground.io import RELEASE_0BE8155, VERSION, BadInput, brief, hint, this_release
from playground.runner import Run
from playground.scripts.files import Expectations
from playground.system_api import all_planted_bugs, planted_now, with_bug

STRIDE = 100_000
"""Virtual time after which a replay looks whether it has diverged, microseconds."""
PLANT_ADVICE = "files of 0.1.0 do not name a planted bug" + hint(", so add --plant BUG if the run had one", "")


class Divergence(NamedTuple):
    """The runs differ from some instant between `earliest` and `latest` (us) on. `why` is a clause."""

    earliest: int
    latest: int
    why: str

    def __str__(self) -> str:
        first, last = (f"{instant / 1e6:.3f} s" for instant in (self.earliest, self.latest))
        where = (
            "from its start" if not self.latest else f"at {last}" if first == last else f"between {first} and {last}"
        )
        return f"This is not the saved run: it diverges {where}, because {self.why}."


class Applicable(NamedTuple):
    """A recording up to the first command that today's run cannot take. `ending` says so; empty if there is none."""

    recording: Recording
    ending: str = ""


class CheckedReplay(NamedTuple):
    """A replay that has reached its end with all checks, and the recorder that has observed it for a share line."""

    running: Run
    recorder: OriginRecorder


class Comparison:
    """Give `observe` to the replay's world before it starts, replay inside `watching()`, and call `finish`."""

    def __init__(self, stored: StoredRun) -> None:
        self.divergence: Divergence | None = None
        self.world: World | None = None
        """Set it as soon as it exists, so that a refused command has its time."""
        self.agreed_until = 0
        """The instant of the last checkpoint that the replay has met."""
        self._stored = stored
        self._saved_by = stored.origin.release
        self._left = deque(stored.origin.checkpoints)
        self._end = self._left.pop() if self._left else None
        self._digest = Digest()
        self._count = 0
        self._extra_bug = planted_now() if planted_now() != stored.recording.plant else ""
        if self._end is None and (why := self._known_cause()):
            self.divergence = Divergence(0, 0, why)

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Plant the run's bug. A command that another run cannot take ends the block."""
        bug = self._stored.recording.plant
        with with_bug(bug if is_known(bug) else None):
            try:
                yield
            except BadInput as error:
                has_record = bool(self._stored.origin.verdict)
                if self.world is None:
                    if has_record:
                        raise Unplayable(str(error), self._stored.record) from None
                    raise
                if self._digest_lags():
                    self._diverge(self.world.now)
                elif has_record:
                    self._diverge(self.world.now, "one of its commands can no longer be executed")
                if self.divergence is None:
                    raise

    def _digest_lags(self) -> bool:
        """Whether the runs may have parted since the last checkpoint. With the same code, the file is to blame."""
        return self._saved_by != this_release() or bool(self._extra_bug or changes_since(self._stored))

    def observe(self, observation: Observation) -> None:
        if self.divergence is not None or self._end is None:
            return
        self._digest.observe(observation)
        self._count += 1
        wanted = self._left[0] if self._left else self._end
        if observation.at > wanted.at or self._count > wanted.count:
            self._diverge(min(observation.at, wanted.at))
        elif self._left and self._count == wanted.count:
            if self._digest.hexdigest().startswith(wanted.digest):
                self.agreed_until = self._left.popleft().at
            else:
                self._diverge(observation.at)

    def finish(self) -> Divergence | None:
        """The verdict on a replay that has reached the end of the recording."""
        if self._end is not None and not self._digest.hexdigest().startswith(self._end.digest):
            self._diverge(self._left[0].at if self._left else self._end.at)
        return self.divergence

    def _diverge(self, latest: int, cause: str = "") -> None:
        if self.divergence is None:
            earliest = min(self.agreed_until, latest)  # Times are negative during a head start.
            self.divergence = Divergence(earliest, latest, cause or self._known_cause() or self._likely_cause())

    def _known_cause(self) -> str:
        """A cause that is known before the replay begins."""
        bug = self._stored.recording.plant
        if not is_known(bug):
            return f'it was saved with the planted bug "{brief(bug)}", which this playground does not have'
        if self._saved_by.random != this_release().random:
            return f"it was saved by another release ({self._saved_by}), whose random choices cannot be reproduced"
        return ""

    def _likely_cause(self) -> str:
        if self._extra_bug:
            return f'it was saved without the planted bug "{self._extra_bug}"'
        if changes := changes_since(self._stored):
            return changes
        if self._saved_by != this_release():
            why = f"it was saved by another release ({self._saved_by}), and {this_release()} behaves differently"
            advice = [f"Such {PLANT_ADVICE}"] if _may_lack_its_bug(self._stored) else []
            return ". ".join((why, *_since(self._stored), *advice))
        return "the file was changed after it was saved, or a program in the run does not act the same way twice"


def unverified(stored: StoredRun) -> str:
    """The warning for a file of another release that has no digest to compare its replay with; usually empty."""
    release = stored.origin.release
    if stored.origin.checkpoints or release == this_release():
        return ""
    warning = "This file holds no digest, so the run cannot be verified and may differ from the saved one"
    return ". ".join((warning, *_since(stored))) + "."


def _since(stored: StoredRun) -> Iterator[str]:
    """Sentences without their full stops: what may have changed the run, and where it can be seen unchanged."""
    release = stored.origin.release
    if stored.migration_note:
        yield stored.migration_note
    if release.version != VERSION:
        yield "The changelog lists the results that have changed"
    if commit := release.commit:
        yield f"Commit {commit} shows the run as it was"


def with_advice(error: BadInput, stored: StoredRun) -> BadInput:
    """The error, with the advice to plant a bug if the file is too old to say whether its run had one."""
    return BadInput(f"{error}; {PLANT_ADVICE}") if _may_lack_its_bug(stored) else error


def _may_lack_its_bug(stored: StoredRun) -> bool:
    return stored.origin.release == RELEASE_0BE8155 and not planted_now()


def is_known(bug: str) -> bool:
    """Whether a run with this planted bug, or with none, can be played."""
    return bug in ("", planted_now()) or bug in all_planted_bugs()


def compare(stored: StoredRun, until: int | None = None) -> Divergence | None:
    """Replay as far as is needed to tell whether the run is the saved one up to `until` (us; by default its end).

    Raises BadInput and RunFailed.
    """
    recording = stored.recording
    comparison = Comparison(stored)
    until = recording.until if until is None else min(until, recording.until)
    with crash_handler(recording.spec, recording.seed) as handler, comparison.watching():
        session = Session(recording.spec, recording.seed, (comparison.observe,))
        comparison.world = session.world
        handler.recording = session.recording
        for now in _played(session, stored):
            if comparison.divergence or (comparison.agreed_until if stored.origin.checkpoints else now) > until:
                break
        else:
            comparison.finish()
    found = comparison.divergence
    return found if found is not None and found.earliest <= until else None


def compare_and_check(stored: StoredRun, expect: Expectations) -> CheckedReplay | Divergence:
    """Compare the whole run like `compare`, but with its checks, so that a caller who needs them replays it only once.

    Raises BadInput and RunFailed.
    """
    recording = stored.recording
    comparison = Comparison(stored)
    recorder = OriginRecorder(recording.spec, whole=False)
    with crash_handler(recording.spec, recording.seed) as handler, comparison.watching():
        running = Run.of(recording, observers=(comparison.observe, *recorder.observers), expect=expect)
        comparison.world = running.session.world
        handler.recording = running.session.recording
        for _ in running.go_on():
            if comparison.divergence:
                break
        else:
            comparison.finish()
    return comparison.divergence or CheckedReplay(running, recorder)


def applicable(recording: Recording) -> Applicable:
    """Replay a run that has diverged, to find out how many of its commands still apply. Raises RunFailed."""
    with crash_handler(recording.spec, recording.seed) as handler, with_bug(recording.plant or None):
        session = Session(recording.spec, recording.seed)
        handler.recording = session.recording
        for place, intervention in enumerate(recording.interventions):
            session.run_until(intervention.at)
            try:
                session.repeat(intervention, f"command {place + 1} of {len(recording.interventions)}")
            except BadInput as error:
                ending = (
                    f"Today's run ends at {intervention.at / 1e6:.3f} s, where a command no longer applies ({error})."
                )
                earlier = recording.interventions[:place]
                return Applicable(replace(recording, interventions=earlier, until=intervention.at), ending)
    return Applicable(recording)


def _played(session: Session, stored: StoredRun) -> Iterator[int]:
    def go_to(at: int) -> Iterator[int]:
        while session.world.now < at:
            yield session.world.now
            session.run_until(min(at, session.world.now + STRIDE))

    for number, intervention in enumerate(stored.recording.interventions, 1):
        yield from go_to(intervention.at)
        session.repeat(intervention, f"recording, intervention {number}")
    yield from go_to(stored.recording.until)
    session.run_until(stored.recording.until)

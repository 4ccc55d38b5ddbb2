"""Holds a replay against what its file says, and tells where and why it has become another run."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import NamedTuple

from algorithms.corrections import listening
from nodes.observation import Observation
from nodes.world import World
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.release import RELEASE_0BE8155, this_release
from playground.session.digest import Digest
from playground.session.failure import crash_handler
from playground.session.planted_bugs.catalogue import planted_bugs, with_bug
from playground.session.planted_bugs.mutation import planted_now
from playground.session.recording import StoredRun
from playground.session.session import Session

STRIDE = 100_000
"""Virtual time after which a replay looks whether it has diverged, microseconds."""


class Divergence(NamedTuple):
    """The runs differ from some instant between `earliest` and `latest` (us) on. `why` is a clause."""

    earliest: int
    latest: int
    why: str

    def __str__(self) -> str:
        first, last = (f"{each / 1e6:.3f} s" for each in (self.earliest, self.latest))
        where = (
            "from its start" if not self.latest else f"at {last}" if first == last else f"between {first} and {last}"
        )
        return f"This is not the saved run: it diverges {where}, because {self.why}."


class Comparison:
    """Give `observe` to the replay's world before it starts, replay inside `watching()`, and call `finish`."""

    def __init__(self, stored: StoredRun) -> None:
        self.divergence: Divergence | None = None
        self.world: World | None = None
        """Set it as soon as it exists, so that a correction has its time."""
        self.agreed_until = 0
        """The instant of the last checkpoint that the replay has met."""
        self._stored, self._saved_by = stored, stored.origin.release
        self._left = deque(stored.origin.checkpoints)
        self._end = self._left.pop() if self._left else None
        self._digest, self._count = Digest(), 0
        self._correction: Divergence | None = None
        self._extra_bug = planted_now() if planted_now() != stored.recording.plant else ""
        if self._end is None and (why := self._known_cause()):
            self.divergence = Divergence(0, 0, why)

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Plant the run's bug, and listen for corrections. A command that another run cannot take ends the block."""
        bug = self._stored.recording.plant
        with with_bug(bug if is_known(bug) else None), listening(self._corrected):
            try:
                yield
            except BadInput as error:
                if self.world is None:
                    raise
                if self._end is not None and self._digest_lags():
                    self._diverge(self.world.now)
                if self.divergence is None:
                    raise with_advice(error, self._stored) from None

    def _digest_lags(self) -> bool:
        """Whether the runs may have parted since the last checkpoint. With the same code, the file is to blame."""
        return self._saved_by != this_release() or bool(self._extra_bug)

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
                self.agreed_until, self._correction = self._left.popleft().at, None
            else:
                self._diverge(observation.at)

    def finish(self) -> Divergence | None:
        """The verdict on a replay that has reached the end of the recording."""
        if self._end is not None and not self._digest.hexdigest().startswith(self._end.digest):
            self._diverge(self._left[0].at if self._left else self._end.at)
        return self.divergence

    def _corrected(self, release: str, now_true: str) -> None:
        """Where there are digests, they decide, and a correction only explains."""
        if self._correction is None and self._saved_by.is_before(release):
            at = self.world.now if self.world is not None else 0
            self._correction = Divergence(at, at, f"release {release} corrected a bug: {now_true}")
            if self._end is None:
                self.divergence = self.divergence or self._correction

    def _diverge(self, latest: int) -> None:
        if self.divergence is None:
            why = self._known_cause()
            found = None if why else self._correction
            self.divergence = found or Divergence(self.agreed_until, latest, why or self._likely_cause())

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
        if self._saved_by != this_release():
            return f"it was saved by another release ({self._saved_by}), and this one ({this_release()}) acts otherwise"
        return "the file was changed after it was saved, or a program in the run does not act the same way twice"


def with_advice(error: BadInput, stored: StoredRun) -> BadInput:
    """The error, with the advice to plant a bug if the file is too old to say whether its run had one."""
    if stored.origin.release != RELEASE_0BE8155 or planted_now():
        return error
    return BadInput(f"{error}; files of 0.1.0 do not name a planted bug, so add --plant BUG if the run had one")


def is_known(bug: str) -> bool:
    """Whether a run with this planted bug, or with none, can be played."""
    return bug in ("", planted_now()) or bug in planted_bugs()


def compare(
    stored: StoredRun, until: int | None = None, show: Callable[[int], object] = lambda now: None
) -> Divergence | None:
    """Replay as far as is needed to tell whether the run is the saved one up to `until` (us; by default its end).

    `show` gets the virtual time at intervals. Raises BadInput and RunFailed.
    """
    recording, comparison = stored.recording, Comparison(stored)
    until = recording.until if until is None else min(until, recording.until)
    with crash_handler(recording.spec, recording.seed) as handler, comparison.watching():
        session = Session(recording.spec, recording.seed, (comparison.observe,))
        comparison.world, handler.recording = session.world, session.recording
        for now in _played(session, stored):
            show(now)
            if comparison.divergence or (comparison.agreed_until if stored.origin.checkpoints else now) > until:
                break
        else:
            comparison.finish()
    found = comparison.divergence
    return found if found is not None and found.earliest <= until else None


def _played(session: Session, stored: StoredRun) -> Iterator[int]:
    def go_to(at: int) -> Iterator[int]:
        while session.world.now < at:
            yield session.world.now
            session.run_until(min(at, session.world.now + STRIDE))

    for number, each in enumerate(stored.recording.interventions, 1):
        yield from go_to(each.at)
        session.repeat(each, f"recording, intervention {number}")
    yield from go_to(stored.recording.until)
    session.run_until(stored.recording.until)

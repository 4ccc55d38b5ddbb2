"""Samples the subject of a question during a run, to find out from when on a graph must probe it after every turn."""

from contextlib import suppress

from playground.cluster import Recording, Session, play_again
from playground.debugger.why.probes import FIELD, Probe, probe_for, probe_or_none
from playground.io import BadInput
from playground.language import parse_condition
from playground.model import asks
from playground.scripts.conditions import ANSWERS

SAMPLE_INTERVAL = 200_000
"""The least time between two samples (us)."""


class Samples:
    """The values of a field or a question in one session. Call `take` at intervals, and at the end of the run."""

    def __init__(self, subject: str, service: str = "") -> None:
        self._subject = subject.strip()
        self._service = service
        self._session: Session | None = None
        self._due = 0
        self._values: list[tuple[int, str, object]] = []
        """The time, the subject with the services that it implied then, and its value."""

    @classmethod
    def of_replay(cls, recording: Recording, subject: str, service: str) -> Samples:
        """Sample a replay without a graph, which is cheap."""
        samples = cls(subject, service)
        session = Session(recording.spec, recording.seed)
        for at in (*range(0, recording.until, SAMPLE_INTERVAL), recording.until):
            play_again(session, recording, at)
            samples.take(session)
        return samples

    def take(self, session: Session) -> None:
        """Read the subject's value if a sample is due."""
        self._session = session
        now = session.world.now
        if now < self._due:
            return
        self._due = now + SAMPLE_INTERVAL
        with suppress(BadInput):  # The subject may name a node that joins later.
            full_subject, probe = probe_for(self._subject, session, self._service)
            self._values.append((now, full_subject, probe_or_none(probe, session)))

    def last_change(self) -> tuple[str, Probe, int]:
        """Return `probe_for` at the end of the run, and an instant after which the value has changed (us).

        That is the start of the run if all samples are equal. Raises BadInput if the subject is invalid.
        """
        session = self._session
        assert session is not None, "A run is sampled at least at its end."
        session.run_until(session.world.now)  # The last command may have left work in this instant.
        full_subject, probe = probe_for(self._subject, session, self._service)
        final_value = probe_or_none(probe, session)
        different = [at for at, sampled, value in self._values if sampled == full_subject and value != final_value]
        # The value before the change is read at the first point from that instant on, so start one sample earlier.
        since = different[-1] - SAMPLE_INTERVAL if different else -session.spec.head_start
        return full_subject, probe, since


def is_about_state(subject: str) -> bool:
    """Return whether a subject is a field, or a question that reads only the cluster's present state.

    Only such a subject can be sampled while a script runs. Metrics are cached between questions, so a sample could
    change what a waiting step reads.
    """
    subject = subject.strip()
    if FIELD.fullmatch(subject):
        return True
    if subject.isidentifier():  # It names a node.
        return False
    try:
        return not asks(parse_condition(subject, "why"), tuple(ANSWERS))
    except BadInput:
        return False

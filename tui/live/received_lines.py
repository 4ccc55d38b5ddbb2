"""Reports the data that the user's subscriptions, such as `consume orders`, receive while the run continues."""

from __future__ import annotations

from collections.abc import Iterator

from playground.cluster import received_by
from playground.language import parse
from playground.model import Ask, Received, request_of
from tui.live.live import LiveRun

WORKLOAD_INTERVAL = 2_000_000
"""The least time between two lines on a workload's data, which would otherwise flood the console (us)."""


class ReceivedLines:
    """The position up to which the subscriptions of one run have been reported. Earlier data is not reported."""

    def __init__(self, run: LiveRun) -> None:
        self._run = run
        self._command_count = 0
        """The number of the session's commands that have been examined."""
        self._reported: dict[int, int] = {}
        """By the request id of each subscription: the number of items reported."""
        self._quiet_until: dict[int, int] = {}
        """By request id: the instant before which a workload's data is not reported."""
        self._find_subscriptions()
        for request_id in self._reported:
            self._reported[request_id] = self._unreported(request_id).total

    def pop_lines(self) -> Iterator[tuple[str, bool]]:
        """Yield a line for each subscription with new data, and whether the user's own commands wrote any of it."""
        self._find_subscriptions()
        now = self._run.now
        for request_id, reported in self._reported.items():
            received = self._unreported(request_id)
            is_due = received.is_from_command or now >= self._quiet_until.get(request_id, 0)
            if received.total > reported and is_due:
                self._reported[request_id] = received.total
                self._quiet_until[request_id] = now + WORKLOAD_INTERVAL
                client = self._run.session.answers.requests[request_id].client
                yield f"{client} received {received.text}", received.is_from_command

    def _unreported(self, request_id: int) -> Received:
        received = received_by(self._run.session, request_id, self._reported[request_id])
        assert received is not None, "Only subscriptions are reported."
        return received

    def _find_subscriptions(self) -> None:
        """Examine the commands that the user has typed since the last call."""
        session = self._run.session
        places = range(self._command_count, len(session.interventions))
        self._command_count = places.stop
        typed_places = [place for place in places if place in self._run.branches.current.typed]
        for place in typed_places:
            recorded = session.interventions[place]
            # `add consumer` is recorded as `consume`, but its purpose is to change the group.
            command = parse(recorded.typed or recorded.text)
            form = request_of(type(command.request)) if isinstance(command, Ask) else None
            if form is not None and form.received is not None:
                self._reported[session.answers.ids_by_place()[place]] = 0

"""What Kafka's classic consumer does when it loses touch with its coordinator (AbstractCoordinator.HeartbeatThread).

It looks for the coordinator, and sends the heartbeat and the commit that it owes once it has found it. It goes on
reading meanwhile, even if its session has expired and others have its partitions.
"""

from __future__ import annotations

from algorithms.broker.client.consumer import TRY_ELSEWHERE, Consumer
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.session import Pending, Session
from algorithms.broker.messages import Response
from algorithms.broker.tcp.session import TcpSession
from algorithms.units import MS

HEARTBEAT = "consumer heartbeat"
COMMIT = "consumer commit"


class JavaConsumer(Consumer):
    _session: TcpSession

    def __init__(self, session: Session, outcomes: Outcomes) -> None:
        super().__init__(session, outcomes)
        self._heard_at = 0
        """When its session was last renewed, as far as it knows (local us)."""

    @property
    def _is_classic_member(self) -> bool:
        return self._reconciler is None and self._membership.state == "stable"

    def take(self, pending: Pending, response: Response) -> None:
        super().take(pending, response)
        if response.error in TRY_ELSEWHERE:
            self._repeat_soon(pending)
        elif pending.purpose in ("heartbeat", "sync"):
            self._heard_at = self._session.now

    def unanswered(self, pending: Pending) -> None:
        super().unanswered(pending)
        self._repeat_soon(pending)

    def _repeat_soon(self, failed: Pending) -> None:
        """Heartbeat.failHeartbeat, and ConsumerCoordinator.autoCommitOffsetsAsync."""
        session = self._session
        if not self._is_classic_member:
            return
        if failed.purpose == "heartbeat":
            session.timer(HEARTBEAT, session.settings.retry_backoff)
        elif failed.purpose.startswith("commit") and session.settings.enable_auto_commit:
            session.timer(COMMIT, session.settings.retry_backoff)

    def on_timer(self, timer: str) -> None:
        if timer in (HEARTBEAT, COMMIT) and self._is_classic_member and not self._find_coordinator():
            self._session.timer(timer, max(MS, self._session.settings.retry_backoff))
        else:
            super().on_timer(timer)

    def _find_coordinator(self) -> str:
        """The coordinator; empty while it is looked up. One that was silent for a whole session is forgotten."""
        session = self._session
        if session.now - self._heard_at > session.settings.session_timeout:
            self._heard_at = session.now
            for pending in session.leave_coordinator(self.group):
                self.unanswered(pending)
        return session.coordinator("GROUP", self.group)

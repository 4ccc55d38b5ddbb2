"""How brokers come and go in Kafka, where that differs from the plain rules (the setting `exact_lifecycle`)."""

from __future__ import annotations

from algorithms.broker.messages import BrokerHeartbeatRequest, BrokerRegistrationRequest
from algorithms.broker.quorum import announce_commit
from algorithms.broker.state import Lifecycle, State

# How soon Kafka's BrokerLifecycleManager sends the next heartbeat in these two cases (us).
WHILE_CATCHING_UP = 10_000
AFTER_ASKING_TO_STOP = 50_000


class ExactLifecycle(Lifecycle):
    follows_unregistered = True

    def after_heartbeat(self, state: State) -> None:
        """Send the next heartbeat early while the broker starts, and once when it has asked to stop."""
        if state.is_shutting_down and not state.has_asked_to_stop:
            state.has_asked_to_stop = True
            state.timer("heartbeat", AFTER_ASKING_TO_STOP)
        elif not state.was_unfenced:
            state.timer("heartbeat", WHILE_CATCHING_UP)

    def has_other_session(self, state: State, request: BrokerRegistrationRequest) -> bool:
        """A session stays valid even after a controlled shutdown (ClusterControlManager.registerBroker)."""
        known = state.image.brokers.get(request.broker)
        contact = state.active.contact.get(request.broker)
        if known is None or contact is None:
            return False
        return known.incarnation != request.incarnation and state.now - contact <= state.settings.broker_session_timeout

    def on_registration(self, state: State, broker: str) -> None:
        """A session begins only with the first heartbeat."""

    def inherited_sessions(self, state: State) -> list[str]:
        return [name for name, broker in state.image.brokers.items() if not broker.is_fenced]

    def must_wait_to_leave(self, request: BrokerHeartbeatRequest) -> bool:
        return request.want_shut_down

    def tick_interval(self, state: State) -> int:
        """Eight times in a session (QuorumController.maybeFenceStaleBrokerPeriodNs)."""
        return state.settings.broker_session_timeout // 8

    def after_commit(self, state: State) -> None:
        state.effects += announce_commit(state.quorum, state.now)

"""The subscription of a client that is deployed as a consumer (the settings `group_id` and `subscribe`).

Such an application consumes from its start, and again after each restart, until it is told to stop. What it was told
last is on its disk, as it would be in its configuration.
"""

from __future__ import annotations

from algorithms.broker.client.consumer import Consumer
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.session import Session
from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import Consume, StopConsuming
from algorithms.machine import Record, Save, Saved

CELL = "subscription"


def wanted(settings: BrokerClientSettings, saved: Record | None) -> Consume | None:
    """What the client consumes when it starts with `saved` in its cell; None if it consumes nothing."""
    if saved is not None:
        return saved if isinstance(saved, Consume) else None
    return Consume(settings.subscribe, settings.group_id) if settings.subscribe else None


class Subscription:
    """Keeps the consumer subscribed. It does nothing for a client without a `group_id`."""

    def __init__(self, session: Session, outcomes: Outcomes, consumer: Consumer) -> None:
        self._session, self._outcomes, self._consumer = session, outcomes, consumer
        self.wanted: Consume | None = None
        self._waits = False
        """Whether the timer for the next attempt is set."""

    def start(self, saved: Saved) -> None:
        """Subscribe as in the last life."""
        if self._session.settings.group_id:
            self.wanted = wanted(self._session.settings, saved.cell(CELL))
            self.subscribe()

    def told(self, command: Record) -> None:
        """Remember a command that starts or stops the consumer."""
        if self._session.settings.group_id and isinstance(command, Consume | StopConsuming):
            self.wanted = command if isinstance(command, Consume) else None
            self._session.effects.append(Save(CELL, command))

    def step(self) -> None:
        """Try again later if the consumer has given up, for example because its topic did not exist yet."""
        if self.wanted is not None and not self._waits and not self._consumer.state_word:
            self._waits = True
            self._session.timer(CELL, self._session.settings.request_timeout)

    def subscribe(self) -> None:
        """Start the consumer, unless it runs."""
        self._waits = False
        if self.wanted is not None and not self._consumer.state_word:
            self._consumer.begin(self._outcomes.own(self.wanted), self.wanted)

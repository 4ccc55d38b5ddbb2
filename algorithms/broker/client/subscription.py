"""The subscription of a client that is deployed as a consumer (the settings `group_id` and `subscribe`).

Such an application consumes from its start, and again after each restart, until it is told to stop. What it was told
last is on its disk, as it would be in its configuration.
"""

from __future__ import annotations

from algorithms.broker.client.consumer import Consumer
from algorithms.broker.client.outcomes import Outcomes
from algorithms.broker.client.session import Session
from algorithms.broker.commands import Consume, ConsumeWithoutAutoStore, StopConsuming
from algorithms.machine import Record, Save, Saved

CELL = "subscription"


class Subscription:
    """Keeps the consumer subscribed. It does nothing for a client without a `group_id`."""

    def __init__(self, session: Session, outcomes: Outcomes, consumer: Consumer) -> None:
        self._session = session
        self._outcomes = outcomes
        self._consumer = consumer
        self.wanted: Consume | None = None
        self._waits = False
        """Whether the timer for the next attempt is set."""

    def start(self, saved: Saved) -> None:
        """Subscribe as in the last life, or in the first life as the settings say."""
        settings = self._session.settings
        last = saved.cell(CELL)
        if last is None and settings.subscribe:
            self.told(Consume(settings.subscribe, settings.group_id))
        elif isinstance(last, Consume):
            self.wanted = last
        self.subscribe()

    def told(self, command: Record) -> None:
        """Remember a command that starts or stops the consumer."""
        if isinstance(command, ConsumeWithoutAutoStore):
            command = StopConsuming()  # Whoever stores its offsets is gone after a restart.
        if self._session.settings.group_id and isinstance(command, Consume | StopConsuming):
            self.wanted = command if isinstance(command, Consume) else None
            self._session.effects.append(Save(CELL, command))

    def suspend(self) -> None:
        """Subscribe no more in this life. The disk keeps the subscription for the next."""
        self.wanted = None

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

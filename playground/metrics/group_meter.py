"""Puts together the history of each consumer group, from the three observers that record its parts."""

from __future__ import annotations

from playground.cluster.session import Session
from playground.health.backlog import Backlog, Deliveries, DeliveryAnomaly
from playground.health.group_history import GroupHistory


class GroupMeter:
    """The consumer groups of one service.

    Its ledger has their members and lanes, its backlog their lag, and its `deliveries` their skips and duplicates.
    """

    def __init__(self, session: Session, service: str, deliveries: Deliveries | None) -> None:
        self._system = session.system(service)
        self._ledger = session.ledgers.get(service)
        self._deliveries = deliveries

    def attach(self) -> None:
        """Observe the session again after it has been copied."""
        if self._deliveries is not None and hasattr(self._deliveries, "attach"):
            self._deliveries.attach()

    def anomalies(self) -> list[DeliveryAnomaly]:
        """Return the records that the groups have skipped or received again so far."""
        if self._deliveries is None or not hasattr(self._deliveries, "anomalies"):
            return []
        return list(self._deliveries.anomalies())

    def histories(self, backlog: Backlog | None) -> list[GroupHistory]:
        """Return the history so far of each group."""
        anomalies = self.anomalies()
        histories = []
        for history in self._system.inspection.group_histories(self._ledger):
            lag = history.lag
            if backlog is not None and hasattr(backlog, "lag_history"):
                lag = backlog.lag_history(history.group)
            own = [anomaly for anomaly in anomalies if anomaly.group == history.group]
            histories.append(history._replace(lag=lag, anomalies=own))
        return histories

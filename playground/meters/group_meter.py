"""Puts together the history of each consumer group, from the three observers that record its parts."""

from collections.abc import Sequence

from msgspec.structs import replace

from playground.cluster import Session
from playground.health import NEVER_READ, READ_TWICE, Backlog, Deliveries, DeliveryAnomaly, GroupHistory, Misread
from playground.record import ServiceFigures


class GroupMeter:
    """The consumer groups of one service.

    Its ledger has their members and lanes, its backlog their lag, and its `deliveries` their skips and duplicates.
    """

    def __init__(self, session: Session, service: str, deliveries: Deliveries | None) -> None:
        self._system = session.system(service)
        self._ledger = session.ledgers.get(service)
        self._deliveries = deliveries
        self._misread_when_held: list[Misread] | None = None

    def attach(self) -> None:
        """Subscribe to the session."""
        if self._deliveries is not None:
            self._deliveries.attach()

    def hold(self) -> None:
        """Note that the final healing starts, so that `with_misread` can tell which records it has affected."""
        self._misread_when_held = self.misread()

    def misread(self) -> list[Misread]:
        """Return the records that the groups will never receive or have received again, counted by cause."""
        return [] if self._deliveries is None else self._deliveries.misread()

    def anomalies(self) -> list[DeliveryAnomaly]:
        """Return the records that the groups have skipped or received again so far."""
        return [] if self._deliveries is None else list(self._deliveries.anomalies())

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

    def with_misread(self, figures: ServiceFigures) -> ServiceFigures:
        """Add the numbers of records that a consumer group never read, or read twice."""
        if self._deliveries is None or not figures.groups:
            return figures
        misread = self.misread()
        if self._misread_when_held is not None:
            misread = _with_growth(misread, self._misread_when_held)

        repeated = [records for records in misread if records.kind == READ_TWICE]
        return replace(
            figures,
            never_read=sum(records.count for records in misread if records.kind == NEVER_READ),
            read_twice=sum(records.count for records in repeated),
            read_twice_in_healing=sum(records.in_healing for records in repeated),
            misread=tuple(misread),
        )


def _with_growth(misread: Sequence[Misread], at_last_step: Sequence[Misread]) -> list[Misread]:
    """Set `in_healing` to the number of records that have been added since the last step."""
    earlier = {(records.group, records.kind, records.cause): records.count for records in at_last_step}
    grown = []
    for records in misread:
        growth = records.count - earlier.get((records.group, records.kind, records.cause), 0)
        grown.append(replace(records, in_healing=max(0, growth)))
    return grown

"""Unique names for records that have the same value.

A value that was produced once is its own name. If it was produced again, each send gets its own name, and the record at
an offset gets the name of the send that was acknowledged there.
"""

from collections.abc import Mapping, Sequence

from playground.checks import Excuse, Findings, log_anomalies
from playground.checks.log_anomalies import Log, LogFacts, Operation, Partition, Send, topic_of


def find(
    history: Sequence[Operation], logs: Mapping[Partition, Log], known: LogFacts, retried: Sequence[Send] = ()
) -> Findings:
    """Like `log_anomalies.find`, for a history in which values may have been produced more than once.

    `retried` are the sends that are known to have been made more than once.
    """
    names = _Names(history, retried)
    if not names.repeated:
        return log_anomalies.find(history, logs, known)
    named_logs = names.logs(logs)
    return log_anomalies.find(names.history(history), named_logs, names.facts(known))


class _Names:
    def __init__(self, history: Sequence[Operation], retried: Sequence[Send]) -> None:
        self._retried = {(send.partition, send.offset) for send in retried}
        by_value: dict[str, list[Send]] = {}
        for operation in history:
            if isinstance(operation, Send) and operation.value:
                by_value.setdefault(operation.value, []).append(operation)
        self.repeated = {value: same for value, same in by_value.items() if len(same) > 1}
        """All sends of each value that was produced more than once."""
        self._at: dict[tuple[Partition, int, str], str] = {}
        """By partition, offset and value: the name of the record there."""
        self._unplaced: dict[str, list[tuple[Send, str]]] = {}
        """Sends with an unknown offset, with their names; failed ones come last."""
        self._values: dict[str, str] = {}
        """By name."""
        for value, same in self.repeated.items():
            named = [(send, _name(value, number)) for number, send in enumerate(same, 1)]
            self._values |= {name: value for _, name in named}
            self._at |= {(send.partition, send.offset, value): name for send, name in named if send.offset >= 0}
            unplaced = [entry for entry in named if entry[0].offset < 0]
            self._unplaced[value] = sorted(unplaced, key=lambda entry: entry[0].outcome == "fail")

    def history(self, operations: Sequence[Operation]) -> list[Operation]:
        """The same operations with names in place of values. Call `logs` first: it assigns most of the names."""
        count = dict.fromkeys(self.repeated, 0)
        named: list[Operation] = []
        for operation in operations:
            if operation.value not in self.repeated:
                named.append(operation)
            elif isinstance(operation, Send):
                count[operation.value] += 1
                named.append(operation._replace(value=_name(operation.value, count[operation.value])))
            else:
                named.append(
                    operation._replace(value=self._name_at(operation.partition, operation.offset, operation.value))
                )
        return named

    def logs(self, logs: Mapping[Partition, Log]) -> dict[Partition, Log]:
        """The same logs with names in place of values."""
        return {
            partition: [(offset, self._name_at(partition, offset, value)) for offset, value in log]
            for partition, log in logs.items()
        }

    def facts(self, known: LogFacts) -> LogFacts:
        """The same facts with names in place of values."""

        def excuse_for_loss(partition: Partition, offset: int, name: str) -> Excuse | None:
            return known.excuse_for_loss(partition, offset, self._values.get(name, name))

        who = {value: who for value, who in known.who.items() if value not in self.repeated}
        aborted = {self._named(*record) for record in known.aborted}
        return known._replace(who=who, excuse_for_loss=excuse_for_loss, aborted=aborted)

    def _named(self, partition: Partition, offset: int, value: str) -> tuple[Partition, int, str]:
        """Unlike `_name_at`, this gives no name to a record that has none yet."""
        return partition, offset, self._at.get((partition, offset, value), value)

    def _name_at(self, partition: Partition, offset: int, value: str) -> str:
        """A record that no client learned of belongs to a send without an offset. If none is left, it is a copy."""
        if value not in self.repeated:
            return value
        place = partition, offset, value
        if place not in self._at:
            unplaced = self._unplaced[value]
            number = next((i for i, (send, _) in enumerate(unplaced) if _may_be_in(send, partition)), None)
            self._at[place] = self._copied(*place) if number is None else unplaced.pop(number)[1]
        return self._at[place]

    def _copied(self, partition: Partition, offset: int, value: str) -> str:
        """The next send in the same partition that was retried, because its last attempt is the acknowledged one.
        Otherwise the last send before the copy, or else the first send of the value."""
        offsets = [send.offset for send in self.repeated[value] if send.partition == partition]
        retried = [
            other_offset
            for other_offset in offsets
            if other_offset > offset and (partition, other_offset) in self._retried
        ]
        before = max((other_offset for other_offset in offsets if other_offset < offset), default=-1)
        return self._at.get((partition, min(retried, default=before), value), value)


def _may_be_in(send: Send, partition: Partition) -> bool:
    """A send without an offset may name only its topic, or a partition without the topic's id."""
    return send.partition in (partition, topic_of(partition)) or partition.startswith(f"{send.partition} (")


def _name(value: str, number: int) -> str:
    return value if number == 1 else f"{value} (send {number})"

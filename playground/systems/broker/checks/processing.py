"""The check that a group processes its input: every record at least once, and in transactions at most once (KIP-447).

It checks what clients were given and told. Real consumers seek and delete offsets unseen, so a run with any passes.
"""

from collections.abc import Callable, Mapping, Sequence

from algorithms.broker.client.machine import BrokerClient
from algorithms.broker.commands import Consumed, OffsetsCommitted, Poll, Polled, Seek, Transacted
from algorithms.broker.errors import Error
from algorithms.broker.messages import EndTxnRequest, FetchResponse, ListOffsetsResponse
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition, write_partition
from algorithms.machine import Answer, Asked, Failed, Invoke, Received, Send, Started
from nodes.observation import Turn
from nodes.world import World
from playground.checks import CheckResult, Findings
from playground.checks.log_anomalies import LogFacts
from playground.systems.broker.checks.retained import Log

PROCESSED_ONCE = "processed-once"
GUARANTEE = "no group committed past a record it never received, and no two committed transactions had the same input"


def _is_commit(message: object) -> bool:
    return type(message) is EndTxnRequest and message.committed


class Processing:
    """Follows the groups of one service. `name` gives a partition's name in the history."""

    def __init__(self, world: World, name: Callable[[Log], str]) -> None:
        self._world = world
        self._name = name
        self._has_real_clients = False
        self.undecided: dict[tuple[str, int, int], tuple[str, tuple[Consumed, ...]]] = {}
        """By client, life and request: the group and the input of each transaction that may have committed, or
        still may."""
        self._asked_to_commit: set[tuple[str, int, int]] = set()
        self._delivered: set[tuple[str, TopicPartition, int, int]] = set()
        """Group, partition, topic id and offset."""
        self._inputs: dict[tuple[str, Consumed], tuple[str, int]] = {}
        """By group and record: the client whose transaction has processed it, and when (true us)."""
        self._twice: list[tuple[str, Consumed, tuple[str, int], tuple[str, int]]] = []
        self._committed: dict[tuple[str, Log], tuple[int, str, int]] = {}
        """By group and log: the highest offset whose commit was confirmed, to which client, and when (true us)."""
        self._begins: dict[tuple[str, TopicPartition], int] = {}
        """By group and partition: the highest offset at which `auto.offset.reset` has let a member begin."""
        self._deleted: dict[tuple[str, TopicPartition], int] = {}
        """By group and partition: the highest log start with which a leader has refused a member's position."""
        self._sought: set[tuple[str, TopicPartition]] = set()
        self._fetched: dict[tuple[TopicPartition, int], int] = {}
        """By partition and leader epoch: the last offset that any consumer has fetched."""

    def turn(self, turn: Turn, machine: BrokerClient | None) -> None:
        """Take a turn of a client; `machine` is None for a gateway."""
        if machine is None:
            self._has_real_clients = True
            return
        program = machine.transactions._program
        group = machine.consumer.group
        event = turn.event
        life = self._world.nodes[turn.node].life
        if program is not None and program.polled:
            self.undecided[turn.node, life, program.request_id] = program.positions.group, program.polled
            if any(type(effect) is Send and _is_commit(effect.message) for effect in turn.effects):
                self._asked_to_commit.add((turn.node, life, program.request_id))
        if type(event) is Started:
            # A transaction of an earlier life that never asked to commit has processed nothing.
            for ended in [key for key in self.undecided if key[0] == turn.node and key[1] < life]:
                if ended not in self._asked_to_commit:
                    del self.undecided[ended]
        elif group and type(event) is Received:
            self._hears(group, event.message)
        elif type(event) is Asked and type(event.command) is Seek:
            self._sought.add((group, event.command.partition))
        for effect in turn.effects:
            if type(effect) is Invoke and type(effect.command) is Poll:
                group = effect.command.group  # The consumer may have left it later in this turn.
            elif type(effect) is Answer:
                self._ends((turn.node, life, effect.request_id), machine, group, effect.result)

    def _hears(self, group: str, message: object) -> None:
        if type(message) is FetchResponse:
            for entry in message.partitions:
                if entry.error is Error.OFFSET_OUT_OF_RANGE:
                    where = group, entry.partition
                    self._deleted[where] = max(self._deleted.get(where, 0), entry.log_start_offset)
                for batch in entry.batches:
                    key = entry.partition, batch.partition_leader_epoch
                    self._fetched[key] = max(self._fetched.get(key, 0), batch.last_offset)
        elif type(message) is ListOffsetsResponse:
            for listed in message.partitions:
                where = group, listed.partition
                self._begins[where] = max(self._begins.get(where, 0), listed.offset)
                if listed.error is Error.NONE and listed.offset < self._deleted.get(where, 0):
                    self._may_read_again(group, listed.partition, range(listed.offset, self._deleted[where]))

    def _may_read_again(self, group: str, partition: TopicPartition, offsets: range) -> None:
        """A member resets because one leader has deleted these records, and the next leader still has them."""
        for name, record in tuple(self._inputs):
            if (name, record.partition) == (group, partition) and record.offset in offsets:
                del self._inputs[name, record]

    def _ends(self, request: tuple[str, int, int], machine: BrokerClient, group: str, result: object) -> None:
        client = request[0]
        if type(result) is Polled and result.generation:
            self._deliver(group, result.records)
        elif type(result) is OffsetsCommitted and result.generation == machine.consumer.generation:
            for entry in result.offsets:
                self._commit(client, group, (entry.partition, entry.topic_id), entry.offset)
        elif type(result) is Failed:
            self.undecided.pop(request, None)
        elif type(result) is Transacted and request in self.undecided:
            group, records = self.undecided.pop(request)
            self._deliver(group, records)
            settings = machine.session.settings
            for record in records:
                self._commit(client, group, (record.partition, record.topic_id), record.offset + 1)
                # As in Kafka, the promise needs these two settings.
                if group and settings.isolation_level == "read_committed" and not settings.enable_auto_commit:
                    self._process(group, record, (client, self._world.now))

    def _deliver(self, group: str, records: tuple[Consumed, ...]) -> None:
        self._delivered.update((group, record.partition, record.topic_id, record.offset) for record in records)

    def _commit(self, client: str, group: str, log: Log, offset: int) -> None:
        if group and offset > self._committed.get((group, log), (0,))[0]:
            self._committed[group, log] = offset, client, self._world.now

    def _process(self, group: str, record: Consumed, by: tuple[str, int]) -> None:
        if (group, record) in self._inputs:
            self._twice.append((group, record, self._inputs[group, record], by))
        self._inputs[group, record] = by

    # ------------------------------------------------------------ the verdict

    def result(
        self,
        logs: Mapping[str, Sequence[tuple[int, str]]],
        known: LogFacts,
        settings: BrokerSettings,
        why_lost: Callable[[Log, int, int, int], str],
    ) -> CheckResult:
        """`logs` are the committed records at the end, and `why_lost` is that of the checks of replication."""
        found = Findings()
        for group, record, (first, before), (second, at) in () if self._has_real_clients else self._twice:
            may_have_expired = at - before >= settings.offsets_retention // 2
            if not may_have_expired and (group, record.partition) not in self._sought:
                where = f"offset {record.offset} of {write_partition(record.partition)}"
                who = f"two transactions of {first}" if first == second else f"transactions of {first} and {second}"
                sentence = f"group {group} processed {where} twice: {who} consumed it, and both committed"
                found.add(PROCESSED_ONCE, sentence, tuple(dict.fromkeys((first, second))), at=at)
        in_doubt = ((group, record) for group, records in self.undecided.values() for record in records)
        got = self._delivered | {
            (group, record.partition, record.topic_id, record.offset) for group, record in in_doubt
        }
        for (group, log), (end, client, at) in () if self._has_real_clients else self._committed.items():
            name = self._name(log)
            start = self._begins.get((group, log[0]), 0)
            offsets = (offset for offset, _ in logs.get(name, ()) if start <= offset < end)
            skipped = next((offset for offset in offsets if (group, *log, offset) not in got), None)
            if skipped is None or name in known.compacted or (group, log[0]) in self._sought:
                continue
            # If the log has lost records that were read, others have taken their offsets.
            read = ((epoch, last) for (partition, epoch), last in self._fetched.items() if partition == log[0])
            if not any(why_lost(log, last, 0, epoch) for epoch, last in read):
                what = f"{client} committed offset {end} of {name}"
                sentence = f"{what}, but group {group} never processed offset {skipped}"
                found.add(PROCESSED_ONCE, sentence, (client,), at=at)
        return found.result(PROCESSED_ONCE, GUARANTEE)

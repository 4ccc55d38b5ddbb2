"""The checks of replication, which hold whatever clients do (KIP-101, KIP-497).

Epochs and high watermarks are checked after each turn of a broker, new batches ten times a second. Batches of compacted
topics are not compared, because each replica compacts its log independently.
"""

from collections import defaultdict
from typing import NamedTuple

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.records import RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from nodes.faults import PowerLoss
from nodes.observation import Booted, Injected, Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.broker.changed_replicas import ChangedReplicas
from playground.systems.broker.checks import retained
from playground.systems.broker.checks.retained import BatchIndex, Log, RetainedLogs, cause, log_of, words
from playground.systems.broker.lookup import brokers, cleanup_policies

ONE_LEADER = "one-leader-an-epoch"
ONE_CONTROLLER = "one-controller-an-epoch"
HIGH_WATERMARK = "high-watermark"
OFFSETS = "contiguous-offsets"
EQUAL_REPLICAS = "equal-replicas"
NAMES = (ONE_LEADER, ONE_CONTROLLER, HIGH_WATERMARK, OFFSETS, EQUAL_REPLICAS, *retained.NAMES)
GUARANTEES = {
    ONE_LEADER: "no partition had two leaders in the same leader epoch",
    ONE_CONTROLLER: "no controller epoch had two active controllers",
    HIGH_WATERMARK: "no high watermark moved backwards under one leader or passed the end of the log",
    OFFSETS: "the offsets in every log have no gaps",
    EQUAL_REPLICAS: "all replicas hold the same batches below their high watermarks",
    **retained.GUARANTEES,
}


class _Election(NamedTuple):
    """A broker became the leader with a log that ended at `end`, at the true time `at` (us).

    `unclean`: it was not in sync.
    """

    at: int
    leader: str
    epoch: int
    end: int
    unclean: bool

    def without(self, offset: int) -> str:
        """The election as the cause of a lost record."""
        how = " by an unclean election" if self.unclean else ""
        return f"{self.leader} became the leader in epoch {self.epoch}{how}, but its log was missing offset {offset}"


class Replication:
    """Checks the logs of one service."""

    def __init__(self, world: World, service: str, findings: Findings) -> None:
        self._world = world
        self._service = service
        self._findings = findings
        self._held = RetainedLogs(findings)
        self.power_losses = self._held.power_losses
        self._leaders: dict[tuple[Log, int], str] = {}
        self._elections: dict[Log, list[_Election]] = {}
        self._controllers: dict[int, str] = {}
        self._watermarks: dict[tuple[str, Log], tuple[int, int]] = {}
        """By broker and log: the leader epoch, and the high watermark in that epoch."""
        self.committed: dict[Log, int] = {}
        """The highest high watermark that any broker has had."""
        self._batches: defaultdict[Log, BatchIndex] = defaultdict(BatchIndex)
        """By log and base offset: the first batch that was seen below a high watermark."""
        self._compared: dict[tuple[str, Log], int] = {}
        """The number of the first batch of each replica that has not been compared."""
        self._changed = ChangedReplicas()

    def observe(self, observation: Observation) -> None:
        if type(observation) is Turn:
            if observation.service == self._service:
                machine = self._world.nodes[observation.node].machines.get(self._service)
                if isinstance(machine, BrokerMachine):
                    self.turn(observation, machine.state)
        elif isinstance(observation, Booted):
            self._forget(observation.node)
        elif isinstance(observation, Injected) and isinstance(observation.fault, PowerLoss):
            self.power_losses.power_lost(observation.fault.node, observation.at)

    def _forget(self, node: str) -> None:
        """Forget what the broker knew before it restarted."""
        self._watermarks = {key: watermark for key, watermark in self._watermarks.items() if key[0] != node}
        self._changed.forget(node)
        self._compared = {key: position for key, position in self._compared.items() if key[0] != node}

    def why_lost(self, log: Log, offset: int, since: int = 0, epoch: int = -1) -> str:
        """The first election of a leader whose log lacked `offset`; empty if there was none.

        It counts if it took place after the true time `since` (us) and after the leader epoch `epoch`.
        """
        later = (
            election for election in self._elections.get(log, ()) if election.at >= since and election.epoch > epoch
        )
        return next((election.without(offset) for election in later if election.end <= offset), "")

    def start_of(self, replica: Replica) -> int:
        """The offset before which a leader has deleted the log's records. Consumers may have skipped those."""
        return max(replica.log.start_offset, self._held.hidden_before.get(log_of(replica), 0))

    def first_copy(self, log: Log, offset: int) -> int:
        """The offset of a deleted copy of the record at `offset`; `offset` itself if there is none."""
        return self._held.first_copy(log, offset)

    def was_compacted(self, log: Log) -> bool:
        """Whether a replica has compacted the log, whatever the cleanup policy is by now."""
        return log in self._held.compacted

    def producers(self) -> dict[str, str]:
        """The producer of each value that was committed below a high watermark as part of a transaction."""
        return {
            str(record.value): f"producer {batch.producer_id}, epoch {batch.producer_epoch}"
            for log in self._batches.values()
            for batch in log.batches
            if batch.is_transactional and not batch.control
            for record in batch.records
        }

    def turn(self, turn: Turn, state: State) -> None:
        """Check a turn of a broker; `state` is its state afterwards."""
        self._held.observe(turn, state)
        node = turn.node
        epoch = state.active.epoch
        if epoch and self._controllers.setdefault(epoch, node) != node:
            other = self._controllers[epoch]
            sentence = f"{other} and {node} were both the controller in epoch {epoch}"
            self._findings.add(ONE_CONTROLLER, sentence, (other, node))
        for replica in self._changed.take(state):
            where = node, log_of(replica)
            known = self._watermarks.get(where)
            now = replica.leader_epoch, replica.high_watermark
            if known != now:
                self._watermarks[where] = now
                self._moved(turn, replica, known)

    def _moved(self, turn: Turn, replica: Replica, known: tuple[int, int] | None) -> None:
        node = turn.node
        log = log_of(replica)
        high_watermark = replica.high_watermark
        self.committed[log] = max(self.committed.get(log, 0), high_watermark)
        if high_watermark > replica.log.end_offset:
            end = replica.log.end_offset
            sentence = f"the high watermark of {log[0]} is {high_watermark}, but its log ends at {end}"
            self._findings.add(HIGH_WATERMARK, sentence, (node,), cause(turn, log[0]), topic=log[0].topic)
        if replica.leading is None:
            return
        epoch = replica.leader_epoch
        began = known is None or known[0] != epoch
        if began:
            unclean = (log, epoch) in self._held.unclean
            election = _Election(turn.at, node, epoch, replica.leading.epoch_start_offset, unclean)
            self._elections.setdefault(log, []).append(election)
            self._held.elected(node, replica)
        self._held.committed(replica, 0 if began or known is None else known[1])
        leader = self._leaders.setdefault((log, epoch), node)
        if leader != node:
            self._findings.add(ONE_LEADER, f"{leader} and {node} both led {log[0]} in epoch {epoch}", (leader, node))
        if not began and known is not None and known[1] > high_watermark:
            sentence = f"the high watermark of {log[0]} went back from {known[1]} to {high_watermark}"
            self._findings.add(HIGH_WATERMARK, sentence, (node,), cause(turn, log[0]), topic=log[0].topic)

    # ------------------------------------------------------------ logs

    def look(self) -> None:
        """Compare the new batches in every log."""
        policies = cleanup_policies(self._world, self._service)
        for name, state in brokers(self._world, self._service).items():
            for partition, replica in state.replicas.items():
                if policies.get(partition.topic) != "delete":
                    continue
                where = log_of(replica)
                is_compared = self._compared.get((name, where)) == replica.log.first + len(replica.log.batches)
                if not is_compared and not self.was_compacted(where):
                    self._compare(name, replica)

    def forget_deleted(self) -> None:
        """Forget the batches that all replicas have deleted. Afterwards `producers` is incomplete."""
        self._held.forget_deleted(also_in=self._batches)

    def _compare(self, node: str, replica: Replica) -> None:
        where = log_of(replica)
        log = replica.log
        first = log.first
        batches = log.batches
        looked = self._compared.get((node, where), first)
        place = min(max(looked, first) - first, len(batches))
        reference = self._batches[where]
        while place < len(batches) and batches[place].next_offset <= replica.high_watermark:
            batch = batches[place]
            if place and batches[place - 1].next_offset != batch.base_offset:
                last = batches[place - 1].last_offset
                sentence = f"the log of {where[0]} jumps from offset {last} to offset {batch.base_offset}"
                self._findings.add(OFFSETS, sentence, (node,), topic=where[0].topic)
            known = reference.get(batch.base_offset)
            if known is None and self._world.nodes[node].waiting[self._service]:
                break  # Nobody has heard of this high watermark yet, and a crash may still undo it.
            if known is None:
                reference.put(batch)
            elif known is not batch and known != batch:
                self._differs(node, where, known, batch)
            place += 1
        self._compared[node, where] = first + place

    def _differs(self, node: str, log: Log, known: RecordBatch, batch: RecordBatch) -> None:
        sentence = (
            f"offset {batch.base_offset} of {log[0]} is below the high watermark and holds {words(batch)}, "
            f"but {words(known)} was committed there"
        )
        why = self.why_lost(log, batch.base_offset, epoch=known.partition_leader_epoch)
        excuse = self.power_losses.of_batch(log, known) or self.power_losses.of_batch(log, batch)
        self._findings.add(EQUAL_REPLICAS, sentence, (node,), why, excuse=excuse, topic=log[0].topic)

"""Brokers on a bench, with one partition whose followers fetch only as far as the caller lets them."""

from collections.abc import Mapping

from algorithms.broker.errors import Error
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import CreateTopicsRequest, FetchResponse, ProduceRequest, ProduceResponse
from algorithms.broker.messages.data import PartitionBatch
from algorithms.broker.records import KeyValue, RecordBatch
from algorithms.broker.replica import Replica
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from playground.teaching.practice import Draws, LogPicture, LogRow, MachineHarness, Packet

TOPIC = "orders"
PRODUCE_TIMEOUT = 30_000_000


class Partition:
    """Every broker has a replica. `followers` are in the order in which the controller would elect them."""

    def __init__(self, draws: Draws, replicas: int, min_in_sync: int, is_unclean: bool = False) -> None:
        settings = BrokerSettings(
            min_insync_replicas=min_in_sync,
            unclean_leader_election_enable=is_unclean,
            # Short waits save turns, and no answer depends on them.
            replica_lag_time_max=200_000,
            replica_fetch_wait_max=100_000,
            broker_heartbeat_interval=100_000,
            broker_session_timeout=300_000,
        )
        self.names = tuple(f"n{number}" for number in range(1, replicas + 1))
        self.bench = bench = MachineHarness(
            {name: BrokerMachine(name, self.names, settings) for name in self.names}, draws
        )
        self._limits: dict[str, int] = {}
        """By follower: the log end offset at which the leader's answers stop reaching it."""
        self._requests = 0
        states = [machine.state for machine in bench.machines.values()]
        bench.run_until(lambda: not any(state.is_fenced for state in states))
        bench.request(states[0].controller, CreateTopicsRequest("admin", 1, TOPIC, replicas, replicas))
        bench.run_until(lambda: all(len(state.replicas) == replicas for state in states))
        # Each broker leads one partition of the topic, so this choice varies the leader.
        self.key = TopicPartition(TOPIC, draws.between(0, replicas - 1))
        self.leader, *self.followers = states[0].image.partitions[self.key].replicas
        # A follower that has asked before its leader knew the topic waits a while. One record shows that all fetch.
        self.produce(acks=1)
        bench.run_until(lambda: self.replica(self.leader).high_watermark)

    def replica(self, name: str) -> Replica:
        return self.bench.machines[name].state.replicas[self.key]

    def end(self, name: str) -> int:
        """The log end offset."""
        return self.replica(name).log.end_offset

    @property
    def in_sync(self) -> tuple[str, ...]:
        """As the leader knows them."""
        leading = self.replica(self.leader).leading
        assert leading is not None, "The leader changes only when it fails."
        return leading.in_sync_replicas

    def picture(self) -> LogPicture:
        rows = []
        for name in self.names:
            role = "leader" if name == self.leader else "follower"
            membership = "in the ISR" if name in self.in_sync else "not in the ISR"
            rows.append(LogRow(name, (None,) * self.end(name), f"{role}, {membership}"))
        return LogPicture("offset", 0, tuple(rows))

    def _may_arrive(self, packet: Packet) -> bool:
        is_fetched = isinstance(packet.message, FetchResponse) and packet.source == self.leader
        if not is_fetched or packet.target not in self._limits:
            return True
        return self.end(packet.target) < self._limits[packet.target]

    # ------------------------------------------------------------ what happens to it

    def fill(self, end: int, in_sync: Mapping[str, int], out_of_sync: Mapping[str, int]) -> None:
        """Write records until the leader's log has this end. Each follower stops at the end that is given for it.

        Those that are to be out of sync must have the shortest logs. The leader removes them itself, for lagging.
        """
        self._limits = {**in_sync, **out_of_sync}
        if out_of_sync:
            self._write_up_to(max(out_of_sync.values()) + 1)
            self.bench.run_until(lambda: len(self.in_sync) == 1 + len(in_sync), self._may_arrive)
        self._write_up_to(end)

    def _write_up_to(self, end: int) -> None:
        while self.end(self.leader) < end:
            self.produce(acks=1)

    def produce(self, acks: int, catching_up: tuple[str, ...] = ()) -> Error | None:
        """Send one record, after which these followers fetch all there is. Returns the answer, if one has come."""
        self._requests += 1
        batch = PartitionBatch(self.key, RecordBatch((KeyValue(None, "order"),)))
        self.bench.replies.clear()
        self.bench.request(self.leader, ProduceRequest("producer", self._requests, acks, PRODUCE_TIMEOUT, "", (batch,)))
        for name in catching_up:
            del self._limits[name]
        self.bench.exchange(self._may_arrive)
        answers = [reply.partitions[0].error for reply in self.bench.replies if isinstance(reply, ProduceResponse)]
        return next(iter(answers), None)

    def fail_over(self) -> str:
        """The leader fails for good, and what it has sent is lost. Returns the new leader."""
        bench = self.bench
        bench.crash(self.leader)
        bench.pending = [packet for packet in bench.pending if packet.source != self.leader]

        def successor() -> str:
            return next((name for name in self.followers if self.replica(name).leading is not None), "")

        bench.run_until(successor)
        return successor()

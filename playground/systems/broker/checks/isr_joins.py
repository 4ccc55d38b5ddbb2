"""Checks that only followers that do not lag join the in-sync replicas (KIP-16, KIP-966).

A follower that joins the ISR must have been caught up within the last `replica_lag_time_max`. One that lags more would
have to leave again at once, and would then join and leave in turn.
"""

from algorithms.broker.machine import BrokerMachine
from algorithms.broker.messages import AlterPartitionRequest, FetchRequest
from algorithms.broker.messages.administration import PartitionAlteration
from algorithms.broker.state import State
from algorithms.broker.topics import write_partition
from algorithms.machine import Received, Send
from algorithms.units import SECOND
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import Findings
from playground.systems.broker.checks.retained import Log, log_of
from playground.systems.broker.lookup import brokers

CAUGHT_UP = "in-sync-when-joined"
NAMES = (CAUGHT_UP,)
GUARANTEES = {CAUGHT_UP: "no lagging follower joined the in-sync replicas"}

Ends = list[tuple[int, int]]
"""Pairs of a time (true us) and the log's end offset at that time, oldest first."""


class Joiners:
    def __init__(self, world: World, service: str, findings: Findings) -> None:
        self._world = world
        self._service = service
        self._findings = findings
        self._ends: dict[tuple[Log, int], Ends] = {}
        """By log and leader epoch: the leader's end offsets for as long as a follower may lag, and one older entry."""

    def observe(self, observation: Observation) -> None:
        """Take one observation, in which a leader may request another ISR."""
        if type(observation) is not Turn or observation.service != self._service:
            return
        if type(observation.event) is not Received or type(observation.event.message) is not FetchRequest:
            return  # A request that is repeated was decided earlier, and the high watermark has waited since then.
        for effect in observation.effects:
            if type(effect) is Send and type(effect.message) is AlterPartitionRequest:
                machine = self._world.machine(observation.node, self._service)
                if isinstance(machine, BrokerMachine):
                    for alteration in effect.message.partitions:
                        self._check(machine.state, alteration)

    def _check(self, leader: State, alteration: PartitionAlteration) -> None:
        replica = leader.leading(alteration.partition)
        if replica is None or replica.leading is None:
            return
        ends = self._ends.get((log_of(replica), alteration.leader_epoch), [])
        latest = self._world.now - _longest_lag(leader)
        if not ends or ends[0][0] > latest:
            return
        at, end = next(sample for sample in reversed(ends) if sample[0] <= latest)
        for name in alteration.in_sync_replicas:
            if name == leader.name or name in replica.leading.in_sync_replicas:
                continue
            reached = replica.leading.followers[name].log_end_offset
            if reached < end:
                what = f"{leader.name} adds {name} to the ISR of {write_partition(alteration.partition)}"
                sentence = f"{what}, though {name}'s log ends at offset {reached}"
                cause = f"{name} lags: the leader's log ended at {end} {(self._world.now - at) / SECOND:.1f} s ago"
                self._findings.add(CAUGHT_UP, sentence, (leader.name, name), cause)

    def look(self) -> None:
        """Record the end offsets of the leaders' logs."""
        for state in brokers(self._world, self._service).values():
            latest = self._world.now - _longest_lag(state)
            for replica in state.replicas.values():
                if replica.leading is not None:
                    ends = self._ends.setdefault((log_of(replica), replica.leader_epoch), [])
                    ends.append((self._world.now, replica.log.end_offset))
                    while len(ends) > 1 and ends[1][0] <= latest:
                        del ends[0]


def _longest_lag(leader: State) -> int:
    """Twice the allowed lag, because a leader measures it with its own clock, which may drift."""
    return 2 * leader.settings.replica_lag_time_max

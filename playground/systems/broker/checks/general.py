"""What the general invariants mean for brokers: what they acknowledge, what is on disk, what follows from a log.

Brokers acknowledge what they have written, synced or not, because they rely on the other replicas.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import pairwise

from algorithms.broker.errors import Error
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.log.producers import Producers
from algorithms.broker.messages import FetchRequest, ProduceRequest, ProduceResponse
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.replica import Replica
from algorithms.broker.state import State
from algorithms.machine import Append, Received
from algorithms.raft.machine import RaftMachine
from nodes.observation import Turn
from playground.checks.invariants import Derived, Held

# ---------------------------------------------------------------- acknowledgements


def _fetches(turn: Turn, state: State, disk: Held, request: FetchRequest) -> str | None:
    """A follower's fetch acknowledges everything before its offset. Only those that follow a write are news."""
    if not any(type(each) is Append for each in turn.effects):
        return None
    for each in request.partitions:
        replica = state.replicas.get(each.partition)
        if replica is not None and each.fetch_offset > (end := _written_end(disk, replica.log)):
            return f"that it has {each.partition} up to offset {each.fetch_offset}, but has written it only up to {end}"
    return None


def _produced(turn: Turn, state: State, disk: Held, response: ProduceResponse) -> str | None:
    """While a response waits for one partition, another may lose its leader and its records."""
    if len(response.partitions) > 1 and not (
        type(turn.event) is Received and type(turn.event.message) is ProduceRequest
    ):
        return None
    for each in response.partitions:
        replica = state.leading(each.partition) if each.error is Error.NONE else None
        if replica is not None and each.base_offset >= (end := _written_end(disk, replica.log)):
            return f"that it has offset {each.base_offset} of {each.partition}, but its log on disk ends before {end}"
    return None


def _written_end(disk: Held, log: PartitionLog) -> int:
    """A log may end after its last batch: it may be empty, or cut where compaction has left a gap."""
    last = disk.last(log.journal)
    written = last.next_offset if isinstance(last, RecordBatch) else 0
    has_all = not log.batches or log.batches[-1].next_offset <= written
    return max(written, log.end_offset) if has_all else written


CLAIMS = {FetchRequest: _fetches, ProduceResponse: _produced}

# ---------------------------------------------------------------- recovery and derived values


def persistent(state: State) -> Mapping[str, object]:
    """The logs, and the vote in the metadata quorum."""
    found: dict[str, object] = {"partitions": sorted(map(str, state.replicas))}
    for partition, replica in state.replicas.items():
        log = replica.log
        end = log.batches[-1].next_offset if log.batches else log.start_offset
        found[f"start of {partition}"] = min(log.start_offset, end)
        found[f"log of {partition}"] = {each.base_offset: each for each in log.batches}
    if isinstance(voter := state.quorum.machine, RaftMachine):
        found["term and vote in the metadata quorum"] = voter.state.current_term, voter.state.voted_for
    return found


def derived(state: State) -> Iterator[Derived]:
    """What each replica keeps beside its batches."""
    for partition, replica in state.replicas.items():
        log = replica.log
        yield Derived(f"size of {partition}", log.size, sum(map(batch_size, log.batches)))
        in_segments = sum(each.batches for each in log.segments)
        yield Derived(f"number of batches in the segments of {partition}", in_segments, len(log.batches))
        yield from _of_producers(replica, may_have_expired=state.now > state.settings.producer_id_expiration)
        if _is_regular(log):
            readable = [each for each in log.batches if each.base_offset >= log.start_offset]
            cached = {each.base_offset: log.epochs.epoch_at(each.base_offset) for each in readable}
            rebuilt = {each.base_offset: each.partition_leader_epoch for each in readable}
            yield Derived(f"leader epochs of {partition}", cached, rebuilt)


def _of_producers(replica: Replica, may_have_expired: bool) -> Iterator[Derived]:
    """A partition rightly remembers producers whose batches were cleaned away, and forgets idle ones."""
    log, kept = replica.log, replica.producers
    if log.start_offset or sum(len(each.records) for each in log.batches) != log.end_offset:
        if kept.newest_offset >= log.end_offset:
            yield Derived(f"newest batch of a producer in {replica.partition}", kept.newest_offset, None)
        return
    spare = Producers()
    spare.rebuild(log.batches, 0)
    rebuilt = _summary(spare, log.end_offset, may_have_expired)
    for what, value in _summary(kept, log.end_offset, may_have_expired).items():
        yield Derived(f"{what} in {replica.partition}", value, rebuilt[what])


def _summary(producers: Producers, end: int, may_have_expired: bool) -> Mapping[str, object]:
    found: dict[str, object] = {
        "open transactions": {each.producer_id: each.start_offset for each in producers.open_transactions()},
        "aborted transactions": producers.aborted_between(0, end),
    }
    if not may_have_expired:
        found |= {"number of producers": producers.count, "newest batch of a producer": producers.newest_offset}
    return found


def _is_regular(log: PartitionLog) -> bool:
    """Whether the log has no gaps and its epochs only grow, which an unsafe `truncation` does not guarantee."""
    return bool(log.batches and log.batches[0].base_offset <= log.start_offset) and all(
        one.next_offset == other.base_offset and one.partition_leader_epoch <= other.partition_leader_epoch
        for one, other in pairwise(log.batches)
    )

"""What the general invariants mean for brokers: what they acknowledge, what is on disk, what follows from a log.

Brokers acknowledge what they have written, synced or not, because they rely on the other replicas.
"""

from collections.abc import Iterator, Mapping
from copy import copy
from itertools import pairwise

from msgspec.structs import replace

from algorithms.broker.errors import Error
from algorithms.broker.log.partition_log import PartitionLog
from algorithms.broker.log.producers import Producers
from algorithms.broker.messages import (
    BrokerRegistrationRequest,
    FetchRequest,
    FetchResponse,
    ProduceRequest,
    ProduceResponse,
)
from algorithms.broker.messages.data import FetchPartition
from algorithms.broker.records import RecordBatch, batch_size
from algorithms.broker.replica import Replica
from algorithms.broker.replication.fetch import fetch
from algorithms.broker.state import State
from algorithms.broker.topics import write_partition
from algorithms.lives import Life
from algorithms.machine import Append, Received, Send
from algorithms.raft.machine import RaftMachine
from nodes.observation import Turn
from playground.checks import Derived, Held
from playground.systems.broker.checks import duties, metadata_changes

# ---------------------------------------------------------------- acknowledgements


def _fetches(turn: Turn, state: State, disk: Held, request: FetchRequest) -> str | None:
    """A follower's fetch acknowledges everything before its offset. Only those that follow a write are news."""
    if Append not in map(type, turn.effects):
        return None
    for entry in request.partitions:
        replica = state.replicas.get(entry.partition)
        if replica is not None and entry.fetch_offset > (end := _written_end(disk, replica.log)):
            offset = entry.fetch_offset
            where = write_partition(entry.partition)
            return f"that it has {where} up to offset {offset}, but has written it only up to {end}"
    return None


def _produced(turn: Turn, state: State, disk: Held, response: ProduceResponse) -> str | None:
    """While a response waits for one partition, another may lose its leader and its records."""
    request = turn.event.message if type(turn.event) is Received else None
    if len(response.partitions) > 1 and type(request) is not ProduceRequest:
        return None
    is_for_all = len(response.partitions) == 1  # Only a request with acks=all is answered in a later turn.
    if type(request) is ProduceRequest and request.client_id == response.client_id:
        is_for_all = request.acks == -1 and request.correlation_id == response.correlation_id
    for entry in response.partitions:
        replica = state.leading(entry.partition) if entry.error is Error.NONE else None
        if replica is not None and entry.base_offset >= (end := _written_end(disk, replica.log)):
            offset = entry.base_offset
            where = write_partition(entry.partition)
            return f"that it has offset {offset} of {where}, but its log on disk ends before {end}"
        if replica is not None and is_for_all and replica.topic_id == entry.topic_id:
            if entry.base_offset >= replica.high_watermark:
                return (
                    f"that offset {entry.base_offset} of {write_partition(entry.partition)} is committed, but it is not"
                )
            if not state.enough_in_sync(replica):
                return (
                    f"that {write_partition(entry.partition)} has committed a record, but too few replicas are in sync"
                )
    return None


def _serves(turn: Turn, state: State, disk: Held, response: FetchResponse) -> str | None:
    """Only followers get records that are not committed. A broker's client id is its name and its incarnation."""
    for entry in response.partitions:
        is_early = entry.batches and entry.batches[-1].next_offset > entry.high_watermark
        if is_early and response.client_id.rpartition(".")[0] not in state.image.brokers:
            return f"about records in {write_partition(entry.partition)} that are not committed"
    return None


def served_to_any_reader(state: State, request: FetchRequest) -> str | None:
    """What a consumer's fetch would wrongly get without read_committed, which often no client of a run asks for.

    A spare copy of the broker answers it, and only while one of its partitions has records that are not committed.
    """
    held = filter(None, (state.replicas.get(entry.partition) for entry in request.partitions))
    ahead = [replica for replica in held if replica.log.end_offset > replica.high_watermark]
    if not ahead:
        return None
    spare = copy(state)
    spare.effects = []
    spare.replicas = {replica.partition: duties.spare_replica(replica) for replica in ahead}
    asked = tuple(FetchPartition(replica.partition, replica.high_watermark) for replica in ahead)
    fetch(spare, "", replace(request, read_committed=False, max_wait=0, min_bytes=1, partitions=asked))
    answers = (effect.message for effect in spare.effects if type(effect) is Send)
    found = (partition for answer in answers if type(answer) is FetchResponse for partition in answer.partitions)
    return next(
        (f"records of {write_partition(entry.partition)} that are not committed" for entry in found if entry.batches),
        None,
    )


def _registers(turn: Turn, state: State, disk: Held, request: BrokerRegistrationRequest) -> str | None:
    """A mark that outlives the boot would vouch for the logs after the next crash, too."""
    if disk.cell("life") != Life(request.incarnation):
        return f"that it is in incarnation {request.incarnation}, but has not saved that number"
    if disk.cell("clean shutdown") is not None:
        return "that it has restarted, but has not removed the marker of its clean shutdown"
    return None


def _written_end(disk: Held, log: PartitionLog) -> int:
    """A log may end after its last batch: it may be empty, or cut where compaction has left a gap."""
    last = disk.last(log.journal)
    written = last.next_offset if isinstance(last, RecordBatch) else 0
    has_all = not log.batches or log.batches[-1].next_offset <= written
    return max(written, log.end_offset) if has_all else written


CLAIMS = {
    FetchRequest: _fetches,
    FetchResponse: _serves,
    ProduceResponse: _produced,
    BrokerRegistrationRequest: _registers,
    **metadata_changes.CLAIMS,
}

# ---------------------------------------------------------------- recovery and derived values


def persistent(state: State) -> Mapping[str, object]:
    """The logs, and the vote in the metadata quorum."""
    found: dict[str, object] = {"partitions": sorted(map(str, state.replicas))}
    for partition, replica in state.replicas.items():
        log = replica.log
        end = log.batches[-1].next_offset if log.batches else log.start_offset
        found[f"start of {write_partition(partition)}"] = min(log.start_offset, end)
        found[f"log of {write_partition(partition)}"] = {batch.base_offset: batch for batch in log.batches}
    if isinstance(voter := state.quorum.machine, RaftMachine):
        found["term and vote in the metadata quorum"] = voter.state.current_term, voter.state.voted_for
    return found


def derived(state: State) -> Iterator[Derived]:
    """What follows from the metadata, and what each replica keeps beside its batches."""
    yield from duties.roles(state)
    yield from duties.snapshot(state.image)
    for partition, replica in state.replicas.items():
        log = replica.log
        yield Derived(f"size of {write_partition(partition)}", log.size, sum(map(batch_size, log.batches)))
        in_segments = sum(segment.batches for segment in log.segments)
        yield Derived(
            f"number of batches in the segments of {write_partition(partition)}", in_segments, len(log.batches)
        )
        yield from _of_producers(state, replica)
        if _is_regular(log):
            readable = [batch for batch in log.batches if batch.base_offset >= log.start_offset]
            cached = {batch.base_offset: log.epochs.epoch_at(batch.base_offset) for batch in readable}
            rebuilt = {batch.base_offset: batch.partition_leader_epoch for batch in readable}
            yield Derived(f"leader epochs of {write_partition(partition)}", cached, rebuilt)


def _of_producers(state: State, replica: Replica) -> Iterator[Derived]:
    """A partition rightly remembers producers whose batches were cleaned away, and forgets idle ones."""
    log = replica.log
    kept = replica.producers
    if log.start_offset or sum(len(batch.records) for batch in log.batches) != log.end_offset:
        if kept.newest_offset >= log.end_offset:
            yield Derived(
                f"newest batch of a producer in {write_partition(replica.partition)}", kept.newest_offset, None
            )
        return
    may_have_expired = state.now > state.settings.producer_id_expiration
    if not may_have_expired and state.settings.truncation == "leader_epoch":
        yield from duties.producers(replica)
    spare = Producers()
    spare.rebuild(log.batches, 0)
    rebuilt = _summary(spare, log.end_offset, may_have_expired)
    for what, value in _summary(kept, log.end_offset, may_have_expired).items():
        yield Derived(f"{what} in {write_partition(replica.partition)}", value, rebuilt[what])


def _summary(producers: Producers, end: int, may_have_expired: bool) -> Mapping[str, object]:
    found: dict[str, object] = {
        "open transactions": {
            transaction.producer_id: transaction.start_offset for transaction in producers.open_transactions()
        },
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

"""What Raft's messages cost. `replicated.capacity` has the rules."""

from algorithms import kv
from algorithms.raft.machine import RaftServer
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse, InstallSnapshot, InstallSnapshotResponse
from algorithms.raft.publishing import Published
from algorithms.replicated.messages import ClientRequest, ClientResponse
from nodes.work import AFTER_ALL_WORK, FREE, ONE_COPY, PASSING_ON, Context, Cost, Prices
from playground.systems.replicated import LogCapacity, LogGauges, request_cost


def _request(message: ClientRequest, context: Context) -> Cost:
    """An etcd member serves its own clients' reads, and the leader only confirms the read index (`Range`)."""
    state = context.machine.state
    is_read = type(message.request.command) is kv.Get
    is_read_by_member = is_read and state.settings.forward_requests and state.settings.reads not in ("log", "local")
    if not is_read_by_member:
        return request_cost(message, state, followers=len(state.configuration.voters) - 1)
    if context.is_peer_a_server:
        return Cost(passing_on=PASSING_ON)
    if state.leading is not None:
        return ONE_COPY
    return Cost(copies=1, is_sheddable=True)  # It is forwarded immediately, and its response waits for this work.


def _responding(message: ClientResponse, context: Context) -> Cost:
    """An etcd follower responds to its client only after it has applied what the leader had committed."""
    state = context.machine.state
    is_forwarded = state.settings.forward_requests and state.leading is None and not context.is_peer_a_server
    was_served_locally = type(context.cause) is ClientRequest
    return AFTER_ALL_WORK if is_forwarded and not was_served_locally else FREE


def _acknowledging(message: AppendEntriesResponse, context: Context) -> Cost:
    """etcd's heartbeats confirm no new entries, so a busy follower responds to them immediately."""
    cause = context.cause
    is_heartbeat = type(cause) is AppendEntries and not cause.entries
    return FREE if is_heartbeat and context.machine.state.heartbeats_overtake else AFTER_ALL_WORK


def _published(message: Published, context: Context) -> Cost:
    """A member reaches its own entry only after the work for all earlier ones."""
    return AFTER_ALL_WORK


def _sending_snapshot(message: InstallSnapshot, context: Context) -> Cost:
    keys = context.machine.state.store.size if message.done else 0
    return Cost(bulk=PASSING_ON * keys)


def _installing_snapshot(message: InstallSnapshotResponse, context: Context) -> Cost:
    if not message.installed:
        return FREE
    keys = context.machine.state.store.size
    return Cost(bulk=PASSING_ON * keys, waits_for_bulk=True)


def _committed(message: AppendEntries) -> int:
    """Count the entries that are committed already. A follower that gets those is catching up."""
    return min(len(message.entries), max(0, message.leader_commit - message.prev_log_index))


def _storing(message: AppendEntries, context: Context) -> Cost:
    old = _committed(message)
    return Cost(copies=len(message.entries) - old, bulk=PASSING_ON * old)


def _passing_on(message: AppendEntries, context: Context) -> Cost:
    old = _committed(message)
    return Cost(passing_on=PASSING_ON * (len(message.entries) - old), bulk=PASSING_ON * old)


class RaftGauges(LogGauges):
    def last_index(self, server: RaftServer) -> int:
        return server.log.last_index


CAPACITY = LogCapacity(
    RaftGauges,
    Prices(
        receiving={AppendEntries: _storing, ClientRequest: _request, Published: _published},
        sending={
            AppendEntries: _passing_on,
            ClientResponse: _responding,
            AppendEntriesResponse: _acknowledging,
            InstallSnapshot: _sending_snapshot,
            InstallSnapshotResponse: _installing_snapshot,
        },
    ),
)

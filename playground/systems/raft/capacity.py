"""What Raft's messages cost. `replicated.capacity` has the rules."""

from __future__ import annotations

from algorithms.raft.machine import RaftMachine, RaftServer
from algorithms.raft.messages import AppendEntries, AppendEntriesResponse
from algorithms.replicated.messages import ClientRequest
from nodes.work import PASSING_ON, Cost, Prices
from playground.systems.replicated.capacity import LogCapacity, LogGauges, acknowledgement, request_cost


def _request(message: ClientRequest, machine: RaftMachine) -> Cost:
    return request_cost(message, machine.state, followers=len(machine.state.configuration.voters) - 1)


def _committed(message: AppendEntries) -> int:
    """Count the entries that are committed already. A follower that gets those is catching up."""
    return min(len(message.entries), max(0, message.leader_commit - message.prev_log_index))


def _storing(message: AppendEntries, machine: RaftMachine) -> Cost:
    old = _committed(message)
    return Cost(copies=len(message.entries) - old, bulk=PASSING_ON * old)


def _passing_on(message: AppendEntries, is_to_server: bool) -> Cost:
    old = _committed(message)
    return Cost(passing_on=PASSING_ON * (len(message.entries) - old), bulk=PASSING_ON * old)


class RaftGauges(LogGauges):
    def last_index(self, server: RaftServer) -> int:
        return server.log.last_index


CAPACITY = LogCapacity(
    RaftGauges,
    Prices(
        receiving={ClientRequest: _request, AppendEntries: _storing},
        sending={AppendEntries: _passing_on, AppendEntriesResponse: acknowledgement},
    ),
)

"""What the messages of Multi-Paxos cost. `replicated.capacity` has the rules."""

from algorithms.paxos.messages import Accept, Accepted, Chosen, HeartbeatReply
from algorithms.paxos.state import State
from algorithms.replicated.messages import ClientRequest
from nodes.work import FREE, PASSING_ON, Context, Cost, Prices
from playground.systems.replicated import LogCapacity, LogGauges, acknowledgement, request_cost


def _request(message: ClientRequest, context: Context) -> Cost:
    state = context.machine.state
    configuration = state.configuration_for(state.commit_index + 1)
    return request_cost(message, state, followers=len(configuration.acceptors) - 1)


def _accepting(message: Accept, context: Context) -> Cost:
    """The leader has paid for its own copy with the request. A value that comes again is not stored again."""
    state = context.machine.state
    if state.leading:
        return FREE
    slots = range(max(message.first_slot, state.commit_index + 1), message.first_slot + len(message.values))
    known = map(state.accepted.get, slots)
    return Cost(copies=sum(proposal is None or proposal.ballot != message.ballot for proposal in known))


def _passing_on(message: Accept, context: Context) -> Cost:
    return Cost(passing_on=PASSING_ON * len(message.values))


def _catching_up(message: Chosen, context: Context) -> Cost:
    return Cost(bulk=PASSING_ON * len(message.proposals))


class PaxosGauges(LogGauges):
    def last_index(self, server: State) -> int:
        return server.leading.next_slot - 1 if server.leading else server.acceptor.last_slot


CAPACITY = LogCapacity(
    PaxosGauges,
    Prices(
        receiving={ClientRequest: _request, Accept: _accepting, Chosen: _catching_up},
        # If the reply to a heartbeat overtook an `Accepted`, the leader would take its `Accept` for lost.
        sending={Accept: _passing_on, Accepted: acknowledgement, HeartbeatReply: acknowledgement, Chosen: _catching_up},
    ),
)

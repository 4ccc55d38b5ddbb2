"""The races of Multi-Paxos, for the profile `rounds`.

Each lets a bare quorum choose some writes, and reads them through the next leader. The writes have keys of their own,
because the workload would soon overwrite a lost value.
"""

from collections.abc import Callable, Generator, Sequence
from functools import partial

from algorithms import kv
from algorithms.paxos.messages import Configuration
from algorithms.paxos.settings import PaxosSettings
from algorithms.paxos.state import State
from algorithms.replicated.messages import ClientCommand
from algorithms.units import MS
from playground.model import Ask, Line, Named, ServiceSpec
from playground.nemesis import GLANCE, MOMENT, ROUND_TRIP, STEP_TIMEOUT, Lines, Names, Race, Sides, Stage, minority_of
from playground.systems.replicated import Members, log_state

Writes = Sequence[kv.Put]
Found = Generator[Line, None, str]
"""Lines that wait for a server to reach a state. They return its name, or an empty text if none does."""


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    injector = stage.injector
    picker = stage.picker
    chosen = list[Callable[[Cluster], Lines]]()
    if len(picker.cut_clients) < 2 or not injector.permits("partition"):
        return []
    if injector.permits("power-loss") and injector.permits("disk slow"):
        chosen += [_cut_the_power_after_a_choice] * 2
    if injector.permits("hold"):
        chosen += [_report_two_values] * 2
        if injector.permits("pause") and injector.permits("kill", "power-loss"):
            chosen += [_prepare_the_same_round] * 3
        if "members" in picker.own_kinds():
            chosen += [_overtake_a_change] * 8
    return [partial(race, Cluster(stage, service)) for race in chosen]


class Cluster:
    """The servers of one service, and requests to them."""

    def __init__(self, stage: Stage, service: ServiceSpec) -> None:
        assert isinstance(service.settings, PaxosSettings), f"{service.name} is not a Multi-Paxos service."
        self.stage = stage
        self.injector = stage.injector
        self.picker = stage.picker
        self.settings = service.settings
        self._service = service.name

    def state(self, server: str) -> State | None:
        state = log_state(self.picker.session.world, self._service, server)
        return state if isinstance(state, State) else None

    def sides(self) -> Sides | None:
        """The two sides of the acceptors, with the leader first. None unless there are three or more, and all of them
        run."""
        leader = self.picker.session.leader(self._service) or ""
        state = self.state(leader)
        acceptors = state.configurations.newest.configuration.acceptors if state else ()
        if len(acceptors) < 3 or leader not in acceptors or not all(map(self.state, acceptors)):
            return None
        servers = (leader, *self.picker.shuffled(_without(acceptors, leader)))
        size = minority_of(acceptors)
        return Sides(servers[:size], servers[size:-size], servers[-size:])

    def wait_until(self, among: Names, holds: Callable[[State], bool], within: int = STEP_TIMEOUT) -> Found:
        def found() -> str:
            return next((server for server in among if (state := self.state(server)) and holds(state)), "")

        yield from self.injector.wait_until(found, within, GLANCE // 2)
        return found()

    def write(self, client: str, count: int) -> Generator[Line, None, Writes]:
        writes = [kv.Put(f"race-{client}-{number}", str(self.injector.now)) for number in range(count)]
        yield from self.injector.do(*(Ask(put, client, self._service) for put in writes))
        return writes

    def read(self, client: str, writes: Writes) -> Lines:
        yield from self.injector.do(*(Ask(kv.Get(put.key), client, self._service) for put in writes))
        yield from self.injector.wait(4 * ROUND_TRIP)

    def change(self, client: str, acceptors: Names) -> Lines:
        return self.injector.do(Ask(Members(tuple(map(Named, sorted(acceptors)))), client, self._service))


def _without(servers: Names, *others: str) -> Names:
    return tuple(server for server in servers if server not in others)


def _has_applied(writes: Writes, state: State) -> bool:
    return all(state.store.apply(kv.Get(put.key)) == put.value for put in writes)


def _proposes(writes: Writes, state: State) -> bool:
    values = state.leading.values.values() if state.leading else ()
    return any(isinstance(value, ClientCommand) and value.command in writes for value in values)


def _has_a_change_open(state: State) -> bool:
    open_slots = state.acceptor.proposals(state.commit_index + 1, state.acceptor.last_slot)
    return any(isinstance(proposal.value, Configuration) for proposal in open_slots)


def _leads(state: State) -> bool:
    return state.leading is not None


def _cut_the_power_after_a_choice(cluster: Cluster) -> Lines:
    """An acceptor with a slow disk loses power just after a choice. It is the only one in both quorums."""
    injector = cluster.injector
    picker = cluster.picker
    sides = cluster.sides()
    if sides is None:
        return
    quorum = (*sides.one, *sides.middle)
    client = picker.any(picker.cut_clients)
    slow = quorum[-1] if picker.sometimes(0.2) else quorum[0]
    yield from injector.partition(quorum, sides.other)
    yield from injector.begin("disk slow", (slow,), picker.between(100 * MS, 200 * MS))
    writes = yield from cluster.write(client, 3)
    yield from cluster.wait_until(quorum[:1], partial(_has_applied, writes), STEP_TIMEOUT // 2)
    yield from injector.partition((slow, *sides.other), _without(quorum, slow))
    yield from injector.begin("power-loss", (slow,))
    yield from injector.end((slow,))
    yield from cluster.wait_until((slow, *sides.other), _leads)
    yield from cluster.read(client, writes)


def _report_two_values(cluster: Cluster) -> Lines:
    """A leader's proposals lose their slots to those of its successor, which alone knows that they are chosen.

    Then the old leader runs phase 1 again, and only the ballots tell it which values to keep (P2c).
    """
    injector = cluster.injector
    picker = cluster.picker
    sides = cluster.sides()
    if sides is None:
        return
    old = sides.one
    rest = (*sides.middle, *sides.other)
    clients = picker.cut_clients
    yield from cluster.stage.split(old, rest)
    for server in rest:
        yield from injector.hold("acceptances", (server,), _without(rest, server), "Accepted")
    yield from cluster.write(clients[0], 4)
    writes = yield from cluster.write(clients[1], 2)
    successor = yield from cluster.wait_until(rest, partial(_proposes, writes))
    if (state := cluster.state(successor)) is None:
        return
    ballot = state.ballot
    yield from injector.wait(ROUND_TRIP)
    yield from injector.cut("news", (successor,), _without(rest, successor))
    yield from injector.end(("acceptances",))
    yield from injector.wait(GLANCE)
    witnesses = _without(rest, successor)[: len(sides.middle)]
    yield from injector.partition((*old, *witnesses), _without(rest, *witnesses))
    for kind in ("PrePrepare", "Prepare"):
        yield from injector.cut("rivals", witnesses, old, message=kind)
    if picker.sometimes(0.3):
        yield from injector.restart(picker.any((old, witnesses)))
    yield from cluster.wait_until(old, lambda it: _leads(it) and it.ballot > ballot)
    yield from cluster.read(clients[1], writes)


def _prepare_the_same_round(cluster: Cluster) -> Lines:
    """Two proposers time out together, and both complete phase 1. Only their names order their ballots."""
    injector = cluster.injector
    picker = cluster.picker
    settings = cluster.settings
    sides = cluster.sides()
    if sides is None:
        return
    middle = (sides.one[0], *sides.middle[1:])
    one = (sides.middle[0], *sides.one[1:])
    rivals = tuple(sorted((one[0], sides.other[0])))
    clients = picker.cut_clients
    voters = _without((*one, *middle, *sides.other), *rivals)
    yield from injector.crash(voters)  # After their restart they follow no leader, and their timers begin anew.
    yield from injector.partition((*one, *middle, clients[0]), (*sides.other, *middle, *clients[1:]))
    yield from injector.wait(ROUND_TRIP)
    yield from injector.begin("pause", rivals)
    yield from injector.wait(settings.election_timeout_longest)
    yield from injector.end(voters)
    if settings.reads == "lease":  # A restarted server waits for a lease that it may have granted.
        yield from injector.wait(settings.election_timeout_shortest)
    for rival in rivals:
        yield from injector.hold(f"ballot of {rival}", (rival,), middle, "Prepare")
    yield from injector.end(rivals)
    for rival in rivals:
        yield from cluster.wait_until((rival,), lambda it: it.role == "preparing", 2 * ROUND_TRIP)
    yield from injector.wait(2 * GLANCE)  # A Prepare leaves only after a sync.
    for rival in rivals:
        yield from injector.end((f"ballot of {rival}",))
        yield from injector.wait(MOMENT)
    yield from injector.cut("copies", rivals[:1], middle, message="Prepare")  # Their refusal would end the ballot.
    first = yield from cluster.write(clients[0], 1)
    second = yield from cluster.write(clients[1], 1)
    for writes in (first, second):
        yield from cluster.wait_until(rivals, partial(_has_applied, writes), STEP_TIMEOUT // 3)
    yield from injector.wait(ROUND_TRIP // 2)
    yield from injector.end()
    yield from cluster.read(picker.any(clients), (*first, *second))


def _overtake_a_change(cluster: Cluster) -> Lines:
    """The slots after a change of acceptors are chosen before the change itself, and without the future acceptors.

    Those hear that the change is chosen, but cannot catch up. They must not go on alone.
    """
    injector = cluster.injector
    picker = cluster.picker
    sides = cluster.sides()
    if sides is None or injector.until - injector.now < 2 * STEP_TIMEOUT:  # There must be time to undo the change.
        return
    leader = sides.one[:1]
    future = sides.other
    client = picker.any(picker.cut_clients)
    leaving = (*sides.one[1:], *sides.middle)
    for cut_client in picker.cut_clients:
        yield from injector.hold(f"requests of {cut_client}", (cut_client,), leader, "ClientRequest")
    writes = yield from cluster.write(client, 2)
    yield from injector.wait(ROUND_TRIP)
    yield from injector.hold("acceptances", future, leader, "Accepted")
    yield from injector.cut("change", leader, leaving, message="Accept")
    yield from cluster.change(client, future)
    for server in future:
        yield from cluster.wait_until((server,), _has_a_change_open, STEP_TIMEOUT // 4 // len(future) + ROUND_TRIP)
    for kind in ("Accept", "Chosen", "InstallSnapshot"):
        yield from injector.cut("news", (*leader, *leaving), future, message=kind)
    yield from injector.end(("change", f"requests of {client}"))
    yield from injector.wait(ROUND_TRIP)
    yield from injector.end(("acceptances",))
    if picker.sometimes(0.3):
        yield from injector.wait(ROUND_TRIP)
        yield from injector.crash(leader)
    yield from cluster.wait_until(future, _leads, STEP_TIMEOUT // 3)
    yield from injector.end()
    yield from cluster.read(client, writes)
    yield from cluster.change(client, (*leader, *leaving, *future))
    yield from injector.wait(4 * ROUND_TRIP)

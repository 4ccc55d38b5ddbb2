"""Stages the races on which replication protocols most often fail, for the profile `rounds`.

Each race needs four or five faults at the right steps, which random rounds rarely line up. None needs knowledge of a
protocol. Most end with reads, so that the damage is visible to clients.

They look for:

- a vote or promise that is not saved, a second vote in one term, and a counted vote of an earlier term
- a write or a catch-up that is acknowledged before it is synced
- an uncommitted write that is applied, and a gap that a new leader does not fill
- two quorums during a change of members
- a snapshot transfer that never finishes
- an old reply that is matched with a restarted client's new request
"""

from collections.abc import Callable, Sequence
from functools import partial
from importlib import import_module

from algorithms.machine import Received, TimerFired
from algorithms.units import MS
from playground.model import Spec
from playground.nemesis.injector import NETWORK, Lines
from playground.nemesis.picker import Names, Picker
from playground.nemesis.read_back import read_with_two_clients
from playground.nemesis.stage import GLANCE, MOMENT, ROUND_TRIP, STEP_TIMEOUT, Race, Stage
from playground.system_api import system_of


class AimedDraws:
    """The `FaultDraws` for a system's own fault that should concern these servers, and not many others."""

    def __init__(self, picker: Picker, aim: Names) -> None:
        self._picker = picker
        self._aim = aim
        self.servers = picker.servers
        self.clients = picker.clients
        self.honest = picker.honest

    def between(self, least: int, most: int) -> int:
        return least if self._picker.sometimes(0.6) else self._picker.between(least, most)

    def any[T](self, among: Sequence[T]) -> T:
        return self._picker.any(among)

    def target(self, among: Sequence[str]) -> str:
        return self.any([node for node in among if node in self._aim] or among)

    def shuffled(self, names: tuple[str, ...]) -> tuple[str, ...]:
        rest = (name for name in self._picker.shuffled(names) if name not in self._aim)
        return (*(name for name in self._aim if name in names), *rest)

    def sometimes(self, probability: float) -> bool:
        return self._picker.sometimes(probability)


def own_races(stage: Stage, spec: Spec) -> list[Race]:
    """The races that the systems of these services have written for their own protocols."""
    modules = ((system_of(service.kind).fault_model.races, service) for service in spec.services)
    return [race for module, service in modules if module for race in import_module(module).races(stage, service)]


def general_races(stage: Stage) -> list[Race]:
    """The races for any system that the scenario permits. One that is listed twice is worth twice the time."""
    injector = stage.injector
    races = list[Callable[[Stage], Lines]]()
    if len(stage.picker.servers) < 3 or not injector.permits("partition"):
        return []
    races += [_wake_the_old_leader, *[_interrupt_catching_up] * 2]
    if injector.permits("kill", "power-loss"):
        races += [_keep_one_copy] * 2
    if injector.permits("power-loss") and injector.permits("disk slow"):
        races += [_recover_on_slow_disks] * 2
    if stage.picker.own_kinds():
        races += [_split_during_a_change] * 4
    if injector.permits("cut") and injector.permits("hold"):
        races += [_let_two_compete, _delay_the_answers, _bring_the_old_leader_back]
        if len(stage.picker.cut_clients) > 1:
            races.append(_leave_a_gap)
        if "client-crash" in stage.picker.drawn.kinds and stage.picker.cut_clients:
            races += [_answer_an_earlier_life]
    return [partial(race, stage) for race in races]


def _wake_the_old_leader(stage: Stage) -> Lines:
    """The leader sleeps through its successor's first write. Then it meets those who knew, after their restart."""
    injector = stage.injector
    picker = stage.picker
    (old, middle, other) = stage.sides()
    yield from injector.begin("pause", old)
    yield from stage.split(old, (*middle, *other))
    yield from stage.wait_for_writes(1)
    if picker.sometimes(0.75):
        yield from injector.restart(middle)
        yield from stage.split((*old, *middle), other)
    yield from read_with_two_clients(injector)
    yield from injector.wait(GLANCE)
    yield from injector.end(old)
    yield from stage.let_clients_see()


def _keep_one_copy(stage: Stage) -> Lines:
    """A bare majority acknowledges a write. Only one of those servers is part of the next majority."""
    injector = stage.injector
    picker = stage.picker
    (one, middle, stale) = stage.sides()
    survivor = picker.any((one[0], middle[0]))
    loses_power = picker.sometimes(0.65)
    yield from injector.partition((*one, *middle), stale)
    if loses_power:
        yield from injector.begin("disk slow", (survivor,), picker.scaled(60 * MS, 240 * MS))
    yield from stage.wait_for_writes(1 if loses_power else 3)
    yield from injector.crash(server for server in (*one, *middle) if server != survivor)
    if loses_power:
        yield from injector.end((survivor,))
        yield from injector.restart((survivor,))
    else:  # Late copies of messages can take the write away, too.
        yield from injector.wait(2 * ROUND_TRIP)
    yield from injector.end((NETWORK,))
    yield from stage.let_clients_see()


def _recover_on_slow_disks(stage: Stage) -> Lines:
    """The middle misses some writes, and the leader alone takes another. Then the middle catches up on a slow disk.

    Either it does so with the leader, loses power halfway, and forms a majority with the others. Or it does so with
    the others, and the leader returns before they have finished.
    """
    injector = stage.injector
    picker = stage.picker
    steps = stage.steps
    (one, middle, other) = stage.sides()
    sync = picker.between(60 * MS, 150 * MS)
    is_with_leader = picker.sometimes(0.7)
    yield from injector.partition((*one, *other), middle)
    yield from stage.wait_for_writes(2)
    yield from injector.crash((*middle, *other))
    yield from steps.wait_for(injector, lambda it: it.node == one[0] and stage.promises(it), 4 * ROUND_TRIP)
    yield from injector.wait(GLANCE)
    yield from injector.crash(one)
    yield from injector.end_all_but(other if is_with_leader else one)
    yield from injector.begin("disk slow", middle, sync)
    # Its first promise is usually a vote, and its second is about the writes that it has missed.
    for _ in range(picker.any((2, 2, 2, 2, 1, 3)) if is_with_leader else 1):
        yield from steps.wait_for(injector, lambda it: it.node == middle[0] and stage.promises(it), STEP_TIMEOUT)
    if is_with_leader:
        yield from read_with_two_clients(injector)
        yield from injector.wait(picker.between(sync // 2, sync) - MS)
        yield from injector.crash(one)
        yield from injector.begin("power-loss", middle)
        yield from injector.end(middle)
    yield from injector.end(other if is_with_leader else one)
    yield from stage.let_clients_see()


def _let_two_compete(stage: Stage) -> Lines:
    """Two servers speak up at once, and cannot hear each other. Between their requests the middle may restart."""
    injector = stage.injector
    picker = stage.picker
    (one, middle, other) = stage.sides()
    one, middle = (middle[0], *one[1:]), (one[0], *middle[1:])  # The leader goes into the middle.
    rivals = one[0], other[0]
    yield from stage.split((*one, *middle), (*other, *middle))
    yield from injector.wait(GLANCE)
    yield from injector.crash(middle)
    yield from stage.let_speak_first(rivals)
    yield from injector.end(server for server in picker.present() if server != rivals[1])
    yield from injector.wait(MOMENT)
    yield from injector.end(rivals)
    step = yield from stage.steps.wait_for(injector, lambda it: it.node in middle and stage.promises(it), STEP_TIMEOUT)
    if step is not None and type(step.event) is Received:
        for rival in rivals:
            yield from injector.hold(rival, (rival,), middle)
        yield from injector.wait(ROUND_TRIP // 3)
        if picker.sometimes(0.6):
            yield from injector.restart(middle)
        yield from injector.end(rival for rival in rivals if rival != step.event.source)
        yield from injector.wait(ROUND_TRIP // 2)
        yield from injector.end(rivals)
    yield from stage.let_clients_see(times=3)


def _delay_the_answers(stage: Stage) -> Lines:
    """A server asks the others for something, such as votes, and gets their answers only during its next try."""
    injector = stage.injector
    picker = stage.picker
    steps = stage.steps
    leader = stage.picker.leading()
    asking = None
    if leader and picker.sometimes(0.7):
        asking = yield from stage.favour(
            picker.any([server for server in picker.present() if server != leader]), leader
        )
    if asking is None or not stage.asks_all(asking):
        asking = yield from steps.wait_for(injector, stage.asks_all, STEP_TIMEOUT)
    late = asking.node if asking else ""
    answer = yield from steps.wait_for(injector, lambda it: stage.answers(it, late), ROUND_TRIP)
    if asking is None or answer is None:
        return
    others = tuple(server for server in picker.present() if server != late)
    shape = steps.shape(asking)
    yield from injector.end()
    if type(asking.event) is TimerFired or picker.sometimes(0.3):  # It also misses what the others decide meanwhile.
        yield from injector.hold("answers", others, (late,))
        yield from injector.wait(GLANCE)
        yield from injector.cut(late, (late,), others)
        yield from stage.wait_for_writes(1)
        yield from steps.wait_for(injector, lambda it: it.node == late and stage.speaks_up(it), STEP_TIMEOUT // 2)
    else:
        yield from injector.hold("answers", others, (late,), steps.sent(answer, late)[0])
        yield from injector.wait(ROUND_TRIP)
        yield from injector.restart((late,))
        yield from injector.begin("pause", others)
        yield from steps.wait_for(injector, lambda it: it.node == late and stage.speaks_up(it), STEP_TIMEOUT)
        yield from injector.restart(others)  # Their timers begin anew, so they do not compete.
        yield from steps.wait_for(injector, lambda it: it.node == late and steps.shape(it) == shape, STEP_TIMEOUT)
    yield from injector.end()
    yield from stage.let_clients_see()


def _bring_the_old_leader_back(stage: Stage) -> Lines:
    """The leader takes writes that the others replace. It catches up, and leads again without a restart."""
    injector = stage.injector
    picker = stage.picker
    (old, middle, other) = stage.sides()
    yield from stage.split(old, (*middle, *other))
    yield from stage.wait_for_writes(picker.between(1, 2))
    # A retry would put the client's write into the others' log as well.
    yield from injector.end()
    for client in picker.cut_clients[:1]:
        yield from injector.cut(client, (client,), picker.present())
    yield from injector.wait(3 * ROUND_TRIP)
    yield from stage.favour(old[0], picker.leading())
    yield from stage.let_clients_see()


def _split_during_a_change(stage: Stage) -> Lines:
    """One of the system's own faults favours the leader's minority, which is cut off after a few steps."""
    injector = stage.injector
    picker = stage.picker
    (one, middle, other) = stage.sides()
    steps = stage.steps
    is_early = picker.sometimes(0.25)
    if is_early:
        yield from stage.split(one, (*middle, *other))
    yield from injector.fault_of_a_service(AimedDraws(picker, (*one, *middle)), injector.longest // 2)
    if not is_early:
        for _ in range(picker.any((1, 1, 2, 3))):
            yield from steps.wait_for(injector, lambda it: it.node == one[0] and stage.promises(it), 2 * ROUND_TRIP)
        yield from stage.split(one, (*middle, *other))
    yield from stage.let_clients_see(times=4)


def _interrupt_catching_up(stage: Stage) -> Lines:
    """A server misses some writes. A few steps after its return it restarts, or is cut off again."""
    injector = stage.injector
    picker = stage.picker
    steps = stage.steps
    behind = picker.any((picker.leading(), "")) or picker.any(picker.present())
    others = tuple(server for server in picker.present() if server != behind)
    yield from stage.split((behind,), others)
    yield from stage.wait_for_writes(picker.any((2, 5, 8)))
    yield from injector.end()
    for _ in range(picker.between(1, 3)):
        steps.begin_round()
        for _ in range(picker.between(1, 3)):
            yield from steps.wait_for(injector, lambda it: it.node == behind and steps.is_new(it), 2 * ROUND_TRIP)
        if picker.sometimes(0.25):
            yield from injector.pause(MS, GLANCE)
        if picker.sometimes(0.45):
            yield from injector.restart((behind,))
            continue
        yield from injector.cut(behind, others, (behind,), both=picker.sometimes(0.5))
        yield from injector.wait(picker.any((picker.scaled(2 * MS, ROUND_TRIP), picker.between(0, 2 * STEP_TIMEOUT))))
        yield from injector.end((behind,))


def _leave_a_gap(stage: Stage) -> Lines:
    """Of two requests in a row, the leader passes on only the second. Then it is cut off, before any repair."""
    injector = stage.injector
    picker = stage.picker
    servers = stage.picker.leader_first()
    leader = servers[:1]
    others = servers[1:]
    clients = picker.shuffled(picker.cut_clients)
    for client in clients:
        yield from injector.hold(client, (client,), leader)
    yield from injector.pause(3 * ROUND_TRIP, 6 * ROUND_TRIP)
    yield from injector.cut(servers[0], leader, others)
    yield from injector.end(clients[:1])
    yield from injector.wait(MOMENT)
    yield from injector.end()
    yield from stage.steps.wait_for(injector, lambda it: it.node in others and stage.promises(it), ROUND_TRIP)
    yield from injector.pause(MS, GLANCE)
    yield from injector.partition(leader, others)
    yield from stage.let_clients_see()


def _answer_an_earlier_life(stage: Stage) -> Lines:
    """A client restarts twice, and gets the first answers of one life when it waits for those of the next."""
    injector = stage.injector
    picker = stage.picker
    client = stage.picker.any(stage.picker.cut_clients)
    yield from injector.begin("restart", (client,))
    yield from injector.hold("answers", picker.present(), (client,))
    yield from injector.pause(8 * ROUND_TRIP, 16 * ROUND_TRIP)
    yield from injector.begin("restart", (client,))
    yield from injector.cut(client, (client,), picker.present())
    yield from injector.wait_for(lambda: injector.activity.sent[client], STEP_TIMEOUT)
    yield from injector.end()
    yield from stage.let_clients_see()

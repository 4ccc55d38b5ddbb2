"""Repeats the moves of a failing run in the simulator, with its own checks. The result is a recording like any other.

Every move happens at the same microsecond as in the search, so a node that reads its clock or uses `random` does the
same. The links between servers hold all messages, and a command delivers each one.
"""

from collections import Counter
from collections.abc import Sequence

from msgspec.structs import astuple, replace

from nodes.draws import POWER_LOSS, Draw, Occasion
from nodes.faults import Constant
from playground.experiments import Director
from playground.io import BadInput, write_duration
from playground.model import Ask, DiskSpec, NetworkSpec, PluginRequest, Spec
from playground.record import LIVENESS
from playground.runner import Run
from playground.usercode.hosts.maelstrom.members import ADD, REMOVE
from playground.usercode.hosts.maelstrom.search.clients import NAMES
from playground.usercode.hosts.maelstrom.search.cluster import CLIENT
from playground.usercode.hosts.maelstrom.search.moves import WOKEN, Move
from playground.usercode.hosts.maelstrom.search.plan import Plan, Setting
from playground.usercode.hosts.maelstrom.search.steps import ASK, CALM, DELIVER, FIRE, MEMBERS, RESTART, STALL, STEP
from playground.usercode.hosts.maelstrom.settings import SERVICES_NODE
from playground.usercode.hosts.maelstrom.specs import hosted

LATENCY = STEP // 10
"""The latency of the clients' links (us). A request and its reply fit between two steps."""


def replay_in_simulator(spec: Spec, plan: Plan, setting: Setting, moves: Sequence[Move]) -> Run:
    """The run at its end. `spec` has the user's code. Raises BadInput if a move is impossible."""
    plan = plan.for_run(setting)
    run = Run.of(_cluster(spec, plan, setting, moves), setting.seed, settle=plan.settle)
    with run.guard():
        Stage(run, plan, moves).play()
    return run


def is_stuck(run: Run) -> bool:
    return any(check.name == LIVENESS and check.holds is False for check in run.result().checks)


def _cluster(spec: Spec, plan: Plan, setting: Setting, moves: Sequence[Move]) -> Spec:
    """A cluster with only what the moves need: no workload, no targets, and no time that no step accounts for."""
    settings = replace(plan.settings, init=setting.init, attributes=plan.settings.mode == "class")
    service = replace(hosted(spec), settings=settings, client=CLIENT, special=(), members=())
    callers = max((NAMES.index(move.other) + 1 for move in moves if move.kind == ASK), default=1)
    losses = Counter[str]()
    draws = []
    for move in moves:
        losses[move.node] += _loses_power(move)
        if _loses_power(move) and move.number:
            occasion = Occasion(plan.service, move.node, "", POWER_LOSS, losses[move.node])
            draws.append(Draw("keep", occasion, move.number))  # This power loss spares so many writes.
    return Spec(
        nodes=setting.nodes,
        clients=(*NAMES[:callers], SERVICES_NODE),
        services=(service,),
        network=NetworkSpec(Constant(LATENCY)),
        disk=DiskSpec(0),
        service_time=0,
        quiet=True,
        draws=tuple(draws),
    )


def _loses_power(move: Move) -> bool:
    return move.kind == RESTART and move.other == POWER_LOSS


class Stage:
    """Carries out the moves in one run of the simulator."""

    def __init__(self, run: Run, plan: Plan, moves: Sequence[Move]) -> None:
        self._run = run
        self._plan = plan
        self._moves = moves
        self._nodes = run.session.spec.nodes
        self._director = Director(run.session, self._nodes)
        self._end = (moves[-1].at if moves else 0) + STEP
        self._numbers: dict[tuple[str, str], list[int]] = {}
        """By link: the numbers of all its packets so far."""
        self._wanted = Counter((move.other, move.node, move.number) for move in moves if move.kind == DELIVER)
        self._stalled: set[str] = set()

    def play(self) -> None:
        ends = " ".join((*self._nodes, SERVICES_NODE))
        self._director.do(f"hold {ends} -- {ends}")
        for move in self._moves:
            self._go_to(move.at - LATENCY if move.kind == ASK else move.at, move.at)
            if move.kind == CALM:
                return self._calm()
            self._do(move)
        return self._go_to(self._end - 1, self._end - 1)

    def _go_to(self, at: int, spared: int) -> None:
        """Advance to `at`. Only moves fire timers, so one that is due by `spared` is put off to the end of the run."""
        world = self._run.session.world
        self._postpone_timers(spared)
        self._director.wait(min(at - world.now, LATENCY))  # A request arrives, and its turn may set timers.
        for packet in world.held:
            numbers = self._numbers.setdefault((packet.source, packet.target), [])
            if packet.number not in numbers:
                numbers.append(packet.number)
        self._postpone_timers(spared)
        self._director.wait(at - world.now)

    def _postpone_timers(self, due_by: int) -> None:
        for node, name, timer in self._director.timers_due(due_by):
            self._director.postpone(node, name, self._end - timer.due)

    def _do(self, move: Move) -> None:
        director = self._director
        node = move.node
        if move.kind == DELIVER:
            numbers = self._numbers.get((move.other, node), [])
            name = (move.other, node, move.number)
            if not 0 <= move.number < len(numbers):
                raise BadInput(f"{move.other} has not sent that many messages to {node}")
            self._wanted[name] -= 1
            director.deliver(numbers[move.number], again_later=self._wanted[name] > 0)
        elif move.kind in (FIRE, WOKEN):
            director.fire(node, move.other)
        elif move.kind == ASK and move.call is not None:
            words = tuple(word for word in astuple(move.call) if word is not None)
            director.do(Ask(PluginRequest("rpc", words), move.other, self._plan.service))
        elif move.kind == MEMBERS:
            director.do(f"{self._plan.service}: {ADD if move.number else REMOVE} {node}")
        elif move.kind == STALL:
            self._stalled.add(node)
            director.do(f"disk {node} slow {write_duration(self._end)}")
        elif move.kind == RESTART:
            if _loses_power(move):
                director.do(f"power-loss {node}")
            if node in self._stalled:
                self._stalled.remove(node)
                director.do(f"disk {node} ok")
            director.do(f"restart {node}")

    def _calm(self) -> None:
        if self._plan.tolerance.loses and len(self._nodes) > 1:
            self._director.do("cut all -- all")
        self._run.finish()

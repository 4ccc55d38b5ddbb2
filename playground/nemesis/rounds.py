"""The schedule `rounds`: one short round of faults after another, each ending in the middle of the cluster's reaction.

Deep bugs need several faults in a row, each at the right step of the recovery from the one before. Figure 8 of the Raft
paper is an example. So a round sets a minority apart and watches the servers, and the next round begins after a random
number of unusual steps, without time to heal. The cluster is small and its load is light, so a round costs little.

Sometimes a round stages a race, or lets the cluster rest. If it does not recover then, it gets no more faults, which
might hide the stall, and `liveness` fails.
"""

from collections.abc import Callable
from itertools import permutations

from algorithms.units import MS, SECOND
from nodes.observation import Watch
from playground.model import busy_clients
from playground.nemesis.injector import ECHO, NETWORK, Injector, Lines
from playground.nemesis.picker import Names, minority_of
from playground.nemesis.races import general_races, own_races
from playground.nemesis.read_back import read_own_write
from playground.nemesis.stage import Stage
from playground.nemesis.steps import Steps

LATE = "late messages"
"""The name under which the injector knows the messages that are held back."""
LONGEST_REST = 5 * SECOND
WITHOUT_SERVICE = 8
"""After this many rounds in which no request has succeeded, the cluster is left in peace until one does."""


def in_rounds(injector: Injector) -> Lines:
    return Rounds(injector).whole_run()


class Rounds:
    """`play` is the sequence of one round. Each run has its own odds for the faults, and leaves some of them out."""

    def __init__(self, injector: Injector) -> None:
        self._injector = injector
        self._picker = injector.picker
        spec = injector.spec
        spares_majority = injector.spares_majority
        self.steps = Steps(spec)
        injector.watch(Watch(self.steps.observe))
        odds = self._picker.any
        has_partitions = bool(injector.permits("partition"))
        # A restart also repairs whatever was wrong only in memory, so some runs have none.
        has_crashes = self._picker.sometimes(0.6) or not has_partitions
        instead = 0 if has_partitions else 3
        ways: list[tuple[Callable[[Names], Lines], int]] = [
            (self._partition, _only_if(has_partitions, odds((3, 6, 9)))),
            (self._bridge, _only_if(has_partitions, odds((0, 0, 1, 3)))),
            (injector.crash, _only_if(has_crashes, odds((0, 2, 5))) + instead),
            (self._cut_the_power, _only_if(has_crashes and not spares_majority, odds((0, 1, 3)))),
            (self._freeze, odds((0, 0, 1, 3)) + instead),
            (self._lose_messages, odds((0, 0, 1, 4))),
            (self._leave_alone, 1),
        ]
        self._ways = [way for way, times in ways for _ in range(times)]
        self._restarts = _only_if(has_crashes, odds((0.1, 0.3, 0.6)))
        self._slow_disks = _only_if(has_crashes, odds((0, 0, 0.5)))
        self._late_messages = odds((0, 0, 0.4))
        self._echoes = odds((0, 0, 0, 0, 0, 60 * MS, 600 * MS))
        """How late the copies of packets may be (us); 0 if there are none."""
        self._lost_answers = odds((0, 0.1, 0.4))
        self._early_stop_odds = odds((0.2, 0.5))
        """The probability that an acknowledged write ends the round."""
        stage = Stage(injector, self.steps)
        self._races = [] if spares_majority else general_races(stage)
        if not spares_majority and not injector.chaos.is_served:  # These make keys, topics and znodes of their own.
            self._races += own_races(stage, spec)
        self._staging = _only_if(bool(self._races), odds((0, 0.1, 0.4, 0.8)))
        """The probability that a race takes the place of a round."""
        self._resting = odds((0, 0.05, 0.25))
        self._has_workload = bool(busy_clients(spec))
        self.is_stuck = False
        """Whether the cluster did not recover during a rest. Another fault might hide that, so the run ends."""
        self._served = self._idle_rounds = 0

    def whole_run(self) -> Lines:
        """It ends early if a healthy majority has served nobody."""
        injector = self._injector
        yield from injector.wait(0)
        while injector.now < injector.until and not injector.core and not self.is_stuck:
            yield from self.play()
        yield from injector.end()

    def play(self) -> Lines:
        picker = self._picker
        activity = self._injector.activity
        self._idle_rounds = 0 if activity.succeeded > self._served else self._idle_rounds + 1
        self._served = activity.succeeded
        if picker.drawn.core and picker.sometimes(0.25):
            yield from self._leave_a_core()
        elif self._idle_rounds > WITHOUT_SERVICE or picker.sometimes(self._resting):
            yield from self._rest()
        elif picker.own_kinds() and picker.sometimes(0.15):
            yield from self._let_a_change_run()
        elif picker.sometimes(self._staging):
            yield from self._stage_races()
        else:
            yield from self._begin()
            self.steps.begin_round()
            yield from self._wait_for_the_end()

    def _rest(self) -> Lines:
        """End all faults until a client has been served and every service has recovered."""
        injector = self._injector
        limit = self._injector.now + LONGEST_REST
        yield from injector.end_all_but([ECHO])
        if self._has_workload or self._idle_rounds > WITHOUT_SERVICE:
            yield from injector.wait_for(lambda: injector.activity.succeeded, LONGEST_REST, 20 * MS)
        self.is_stuck = not (yield from injector.wait_until(self._may_go_on, limit - injector.now, 20 * MS))

    def _may_go_on(self) -> bool:
        return self._injector.has_recovered() or self._is_a_server_out()

    def _is_a_server_out(self) -> bool:
        """In a rest, that is due to the scenario's steps or to the server's own crash. Waiting would not help."""
        world = self._picker.session.world
        servers = self._picker.present()
        is_cut = any(world.network.blocked(*pair) for pair in permutations(servers, 2))
        return is_cut or any(world.nodes[server].paused or not world.nodes[server].up for server in servers)

    def _let_a_change_run(self) -> Lines:
        """A system's own fault can have many steps, and most rounds would interrupt it at the first."""
        injector = self._injector
        yield from self._rest()
        if not self.is_stuck:
            lasts = yield from injector.fault_of_a_service(self._picker, injector.longest // 16)
            yield from injector.wait(min(lasts, SECOND))

    def _stage_races(self) -> Lines:
        """One or more, each between two rests."""
        yield from self._rest()
        while not self.is_stuck and self._injector.now < self._injector.until:
            yield from self._echo()
            self.steps.begin_round()
            yield from self._picker.any(self._races)()
            yield from self._rest()
            if not self._picker.sometimes(self._staging):
                return

    def _leave_a_core(self) -> Lines:
        """Whatever state the last rounds have left, any majority must be able to serve a client."""
        injector = self._injector
        began = self._injector.now
        limit = self._picker.drawn.core
        outside = self._minority(self._picker.leading())
        verbs = (*injector.permits("kill", "isolate"), *["deafen"] * len(injector.permits("cut")))
        if not (yield from injector.wait_with_a_core(outside, verbs, limit)):
            injector.core = tuple(server for server in self._picker.present() if server not in outside)
            injector.core_time = range(began, began + limit)

    def _minority(self, *suspects: str) -> Names:
        """Mostly as many servers as a majority can do without. Each suspect is as likely as all others together."""
        picker = self._picker
        servers = self._picker.present()
        first = picker.any((*filter(None, suspects), picker.any(servers)))
        most = 1 if self._injector.spares_majority else minority_of(servers)
        return tuple(
            sorted(picker.shuffled(servers), key=lambda server: server != first)[: picker.any((1, most, most, most))]
        )

    # ------------------------------------------------------------ what a round does

    def _begin(self) -> Lines:
        injector = self._injector
        picker = self._picker
        servers = self._picker.present()
        actor = self.steps.latest.node if self.steps.latest else picker.any(servers)
        leader = picker.leading()
        way = picker.any(self._ways)
        apart = self._minority(actor, leader, leader)
        keeps = [NETWORK] if way in (self._partition, self._bridge) else []
        if picker.sometimes(self._restarts):
            yield from injector.restart((picker.any((actor, actor, picker.any(servers))),))
        keeps.append(ECHO)
        if picker.sometimes(0.4):
            keeps.append(LATE)
        yield from injector.end_all_but(keeps)
        yield from way(apart)
        if picker.sometimes(self._late_messages) and (sent := self.steps.sent(self.steps.latest)):
            yield from injector.hold(LATE, (actor,), servers, picker.any(sent))
        if picker.sometimes(self._slow_disks):
            yield from injector.begin(
                "disk slow", (picker.any((leader or actor, picker.any(servers))),), picker.scaled(10 * MS, 100 * MS)
            )
        yield from self._echo()
        if picker.sometimes(0.3):
            yield from injector.fault_of_a_service(picker, picker.scaled(injector.longest // 32, injector.longest // 2))

    def _echo(self) -> Lines:
        if self._echoes:
            yield from self._injector.echo((*self._picker.present(), *self._picker.cut_clients), self._echoes)

    def _partition(self, apart: Names) -> Lines:
        yield from self._split(apart, tuple(server for server in self._picker.present() if server not in apart))

    def _bridge(self, apart: Names) -> Lines:
        """One server hears both sides, so each side has a majority."""
        others = self._picker.shuffled(tuple(server for server in self._picker.present() if server not in apart))
        yield from self._split((*apart, *others[:1]), others)

    def _split(self, one: Names, other: Names) -> Lines:
        """A server that wrongly goes on alone does harm only if a client stays with it."""
        clients = self._picker.shuffled(self._picker.cut_clients)
        if len(clients) > 1 and self._picker.sometimes(0.6):
            one = (*one, clients[0])
            other = (*other, *clients[1:])
        yield from self._injector.partition(one, other)

    def _lose_messages(self, apart: Names) -> Lines:
        """A log gets holes only if some messages arrive and others do not."""
        yield from self._injector.lose(apart[0], apart, self._picker.present(), self._picker.any((0.3, 0.6)))

    def _cut_the_power(self, apart: Names) -> Lines:
        """Cut the power of all servers, right after an acknowledgement and while disks are slow. Those `apart` stay
        down."""
        injector = self._injector
        picker = self._picker
        servers = self._picker.present()
        slow = [server for server in servers if server not in apart or picker.sometimes(0.5)]
        yield from injector.begin("disk slow", slow, picker.scaled(20 * MS, 200 * MS))
        yield from injector.wait_for_a_write(SECOND)
        for verb in (injector.permits("power-loss") or injector.permits("kill"))[:1]:
            yield from injector.begin(verb, servers)
        yield from injector.end(server for server in servers if server not in apart)

    def _freeze(self, apart: Names) -> Lines:
        """These servers are paused, or what they send is held back, until the cluster has moved on."""
        if self._picker.sometimes(0.5):
            yield from self._injector.begin("pause", apart)
        else:
            yield from self._injector.hold(apart[0], apart, self._picker.present())

    def _leave_alone(self, apart: Names) -> Lines:
        yield from ()

    def _lose_an_answer(self) -> Lines:
        """A client that joins a group or opens a session must repeat any of its requests if the answer is lost."""
        injector = self._injector
        picker = self._picker
        client = self.steps.asking
        if client in picker.cut_clients and picker.sometimes(self._lost_answers):
            yield from injector.cut(client, picker.present(), (client,))
            yield from injector.pause(5 * MS, 40 * MS)
            yield from injector.end((client,))
        self.steps.asking = ""

    # ------------------------------------------------------------ when it ends

    def _wait_for_the_end(self) -> Lines:
        injector = self._injector
        picker = self._picker
        steps = self.steps
        enough = picker.rng.random() * picker.any((3, 6, 12, 24))
        limit = min(injector.until, injector.now + picker.scaled(injector.longest // 8, injector.longest // 2))
        acknowledged = injector.activity.acknowledged
        while steps.weight <= enough and injector.now < limit:
            yield from injector.wait_for_the_next_event(limit)
            if steps.asking:
                yield from self._lose_an_answer()
            if injector.activity.acknowledged > acknowledged:
                acknowledged = injector.activity.acknowledged
                if picker.sometimes(self._early_stop_odds):
                    return
                yield from read_own_write(injector)
        # A step's messages leave only after its write. A moment later they are under way, and a cut lets them through.
        if picker.sometimes(0.4):
            yield from injector.pause(MS // 2, 4 * MS)


def _only_if[Odds: (int, float)](applies: bool, drawn: Odds) -> Odds:
    """The odds are drawn either way, because a draw that is left out would shift all later ones."""
    return drawn if applies else 0

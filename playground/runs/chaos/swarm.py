"""Random faults that watch the cluster: they pick their victims by role, and strike at critical moments.

They are plain commands with the names of nodes, so a recording replays without this module.

The fault model is that of the profile `uniform`. A fault ends only what it began.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from heapq import heappop, heappush
from itertools import count
from typing import NamedTuple

from msgspec.structs import replace

from algorithms.units import MS
from nodes.dice import Dice
from playground.io.keywords import old_keywords
from playground.runs.chaos.moments import Moment, Moments
from playground.runs.chaos.profiles import EXTRA_REQUEST, SEQUENCES, SEVERE, SwarmDraw
from playground.runs.chaos.schedule import Chaos, FaultGenerator, service_faults
from playground.runs.script import Line, Watchful
from playground.session.language import names_of, parse_step
from playground.session.language.steps import At, Now, StepAction, StepActions
from playground.session.language.values import Argument, Ask, Calm, Command, Named, OnLinks, OnNodes
from playground.session.plugin.faults import FaultDraws
from playground.session.plugin.registry import system_of
from playground.session.spec import Spec

LEADING = ("leader", "primary")
"""The roles that count as the leader."""
MILD_AT_ONCE = 3
"""The most faults under way that put no server out."""
BLACKOUT = 8
"""A fault that exceeds the budget is mostly this many times shorter, because little happens during it."""

ENDED_BY = {
    "kill": ("kill", "restart"), "power-loss": ("power-loss", "restart"), "pause": ("pause", "resume"),
    "failing-disk": ("disk fail", "restart"), "client-crash": ("kill", "restart"), "client-pause": ("pause", "resume"),
    "lying-disk": ("disk lie", "disk honest"), "full-disk": ("disk full", "disk ok"),
}  # fmt: skip
"""The commands that begin and end the faults of nodes that take no argument."""

Names = tuple[str, ...]


class Blow(NamedTuple):
    """A fault, and what ends it."""

    begin: OnNodes | OnLinks
    end: OnNodes | OnLinks | None = None


class Strike(NamedTuple):
    """Faults that began together. `out` are the servers that they put out, `message` the kind that they hold back."""

    kind: str
    until: int
    out: Names = ()
    blows: tuple[Blow, ...] = ()
    message: str = ""


class ExtraRequests:
    """The `FaultModel.extra_requests` of all services, as a `ServiceFaults`."""

    kinds = (EXTRA_REQUEST,)

    def __init__(self, spec: Spec, has_rare_ones: bool = False) -> None:
        models = ((each.name, system_of(each.kind).fault_model) for each in spec.services)
        texts = (
            text.format(service=name)
            for name, model in models
            for text in (*model.extra_requests, *(model.rare_requests if has_rare_ones else ()))
        )
        self._spec, self._texts = spec, tuple(texts)

    @old_keywords(weather="draws")
    def begin(self, draws: FaultDraws) -> None:
        """The requests need no preparation."""

    @old_keywords(weather="draws")
    def deeds(self, kind: str, lasts: int, draws: FaultDraws) -> StepActions:
        step = parse_step(draws.any(self._texts), "an extra request", 1, names_of(self._spec))
        assert isinstance(step, Now), f"An extra request begins at once, unlike {step}."
        return step.deeds


class Swarm(FaultGenerator, Watchful):
    """The faults of what a seed has `drawn`. `requests` are those of the scenario's steps."""

    @old_keywords(climate="drawn")
    def __init__(self, chaos: Chaos, drawn: SwarmDraw, seed: int | str, spec: Spec, requests: Sequence[Ask]) -> None:
        has_rare_ones = chaos.profile in SEQUENCES
        own = (*service_faults(spec, requests, has_rare_ones), ExtraRequests(spec, has_rare_ones))
        chaos = Chaos(chaos.start, drawn.duration, drawn.gap, drawn.longest, drawn.kinds)
        super().__init__(chaos, Dice(seed, "chaos"), spec.nodes, spec.clients, "", own)
        if "lying-disk" not in drawn.kinds:
            self.liars = ()
        self.drawn = self.climate = drawn  # `climate` is the released name.
        self.ordinary_clients = spec.clients
        """The clients that may crash, pause or be cut off."""
        self.cut_clients = spec.clients
        """The clients whose links the faults of servers' links may include."""
        if drawn.budget and any(each in SEVERE for each in drawn.kinds):
            self.used_its_budget = False
        self._plan: list[tuple[int, int, Moment | Blow]] = []
        """A heap of the strikes to come, and of the ends of the faults under way."""
        self._tickets = count()
        self._strikes: list[Strike] = []
        """Those under way, oldest first."""
        self.moments = Moments(spec.clients)
        self._has_leaders = any(
            role in LEADING for each in spec.services for role in system_of(each.kind).inspection.roles
        )

    @property
    def end(self) -> int:
        """When the last fault ends, and the time of the core begins (us)."""
        return self.chaos.start + self.chaos.duration

    def __iter__(self) -> Iterator[Line]:
        yield from self.during(self.chaos.start, self.end)
        if self.drawn.core:
            yield from self._leave_a_core()

    def during(self, start: int, end: int) -> Iterator[Line]:
        """Faults that begin and end between these times (us)."""
        self.chaos = replace(self.chaos, start=start, duration=end - start)
        now, due = start, start + self.gap()
        while now < self.end or self._plan:
            yield Line(0, At(now, ()))  # The script asks for the next line when the world has reached this instant.
            if now < self.end:
                self._look(now)
            if due <= now:
                self._schedule(now, Moment())
                due = now + self.gap()
            while self._plan and self._plan[0][0] <= now:
                what = heappop(self._plan)[2]
                yield from self._lift(now, what) if isinstance(what, Blow) else self._strike(now, what)
            now = min(due, self.moments.next_look(self.session.world, now), *(each[0] for each in self._plan[:1]))
        yield Line(0, At(self.end, ()))

    def _schedule(self, at: int, what: Moment | Blow) -> None:
        heappush(self._plan, (min(at, self.end), next(self._tickets), what))

    # ------------------------------------------------------------ when

    def _look(self, now: int) -> None:
        """Plan a strike for some of what is new: at once, or a few round trips later."""
        for moment in self.moments.new(self.session):
            for held in [each for each in self._strikes if each.message and each.message == moment.message]:
                if self.drawn.aim:  # The answers of the last round arrive in the next one.
                    self._cut_short(now, held)
            if self.sometimes(self.drawn.aim / 100 * moment.rarity):
                aimed = moment._replace(node=self.any((moment.node, moment.target or moment.node)))
                self._schedule(now + self.any((0, 0, self.scaled(MS, 60 * MS))), aimed)

    def _cut_short(self, now: int, strike: Strike) -> None:
        self._strikes.remove(strike)
        self._plan = sorted((now if what in strike.blows else at, ticket, what) for at, ticket, what in self._plan)

    def scaled(self, least: int, most: int) -> int:
        """A time of which each order of magnitude is as likely as the next. Whole numbers make it portable."""
        upper = most >> self.between(0, max(0, (most // max(1, least)).bit_length() - 1))
        return self.between(upper // 2, upper)

    # ------------------------------------------------------------ whom

    def target(self, among: Sequence[str]) -> str:
        """Often one that is out: operators remove dead nodes, and leaders hand over to those that have just died."""
        out = [each for each in among if each in self._out()]
        return self.any(out if out and self.sometimes(0.5) else among)

    def present(self) -> Names:
        """The servers that exist now."""
        return tuple(each for each in self.servers if each in self.session.world.nodes)

    def leading(self) -> str:
        """The leader of a random service; empty if it has none."""
        service = self.any(self.session.spec.services).name
        system = self.session.system(service)
        roles = (each for each in system.inspection.roles if each in LEADING)
        return next(
            (name for each in roles for name in system.inspection.in_role(self.session.world, service, each)), ""
        )

    def leader_first(self) -> Names:
        """The servers that exist now, in a random order after the leader."""
        leader = self.leading()
        return tuple(sorted(self.shuffled(self.present()), key=lambda each: each != leader))

    def _victims(self, kind: str, moment: Moment) -> Names:
        if kind.startswith("client-"):
            clients = self.shuffled(self.ordinary_clients)
            return clients[: self.between(1, (len(clients) + 1) // 2)]
        who, servers = self.any(self.drawn.victims), self.shuffled(self.present())
        first = moment.node or (self.leading() if who == "leader" or self.sometimes(0.3) else "")
        minority = minority_of(servers)
        size = {"minority": minority, "majority": len(servers) // 2 + 1, "all": len(servers)}.get(who, 1)
        ordered = sorted(servers, key=lambda each: each != first)
        return tuple(ordered[: minority if kind in ("halves", "bridge") else size])

    # ------------------------------------------------------------ what

    def _strike(self, now: int, moment: Moment) -> Iterator[Line]:
        if now >= self.end or not self.drawn.kinds:
            return
        self._strikes = [each for each in self._strikes if each.until > now]
        kinds = self.drawn.kinds
        is_in_a_write = moment.node and not moment.message and "power-loss" in kinds
        kind = "power-loss" if is_in_a_write and self.sometimes(0.7) else self.any(kinds)
        if not self._make_room(now, kind, moment):
            return
        victims, lasts = self._victims(kind, moment), self.scaled(self.drawn.longest // 8, self.drawn.longest)
        out = victims if kind in SEVERE else ()
        if 0 < self.drawn.budget < len({*out, *self._out()}) and out and self.sometimes(0.7):
            lasts //= BLACKOUT
        lasts = min(lasts, self.end - now)
        if kind in self._own:
            self._strikes.append(Strike(kind, now + lasts))
            yield Line(0, At(now, self._own[kind].deeds(kind, lasts, self)))
            return
        blows = self._of_each(kind, victims)
        blows = self._between(kind, victims, moment) if blows is None else blows
        if blows:
            self._strikes.append(Strike(kind, now + lasts, out, tuple(blows), moment.message * (kind == "hold-kind")))
        if 0 < self.drawn.budget <= len(self._out()):
            self.used_its_budget = True
        for blow in blows:
            yield _line(now, blow.begin)
            if blow.end is not None:
                self._schedule(now + (self.between(0, lasts) if kind in ("swizzle", "strobe") else lasts), blow)

    def own_kinds(self) -> list[str]:
        """The kinds of the systems' own faults that the seed has drawn."""
        return [each for each in self.drawn.kinds if each in self._own]

    def of_a_service(self, lasts: int, draws: FaultDraws) -> StepActions:
        """A fault of one of those kinds; empty if there is none."""
        if not (kinds := self.own_kinds()):
            return ()
        kind = self.any(kinds)
        return self._own[kind].deeds(kind, lasts, draws)

    def _out(self) -> set[str]:
        return {name for each in self._strikes for name in each.out}

    def _make_room(self, now: int, kind: str, moment: Moment) -> bool:
        """Whether a fault of this kind may begin. At a critical moment the oldest one gives way to it.

        So a deposed leader returns just when its successor is struck, and the cluster always has the means to go on.
        """
        if not self.drawn.budget:
            return True
        if kind == "bounce" and self._has_leaders and not moment.node and not self.leading():
            return False  # Every restart sets a timer back, and a slow election would never end.
        if kind in self._own or kind == "bounce":
            return sum(each.kind == kind for each in self._strikes) <= bool(moment.node)
        alike = [each for each in self._strikes if each.blows and bool(each.out) == (kind in SEVERE)]
        if len(self._out()) < self.drawn.budget if kind in SEVERE else len(alike) < MILD_AT_ONCE:
            return True
        if moment.node and moment.node not in self._out():
            self._cut_short(now, alike[0])
            return True
        return False

    def _under_way(self) -> Iterator[Blow]:
        return (what for _, _, what in sorted(self._plan) if isinstance(what, Blow))

    def _lift(self, now: int, blow: Blow) -> Iterator[Line]:
        """End a fault. That restores a link or a disk altogether, so its other faults are begun again."""
        assert blow.end is not None, "Only faults with an end are planned."
        yield _line(now, blow.end)
        if now < self.end:
            restored, lasting = _parts(blow.end), (what for at, _, what in sorted(self._plan) if at > now)
            for each in lasting:
                if isinstance(each, Blow) and _parts(each.end) & restored:
                    yield _line(now, each.begin)

    def _of_each(self, kind: str, victims: Names) -> list[Blow] | None:
        """The faults of single nodes; None if this kind is one of links."""
        begin: tuple[Argument, ...] = ()
        end: tuple[Argument, ...] = ()
        verb, undo = ENDED_BY.get(kind, (kind, kind))
        match kind:
            case "bounce":
                verb, undo = "restart", ""
            case "slow-node":
                begin, end = (self.scaled(100, 10 * MS),), (None,)
            case "drift":
                begin, end = (self.between(-100_000, 100_000),), (0,)
            case "skew":
                begin, undo = (self.milliseconds(-500, 500),), ""
            case "strobe":
                jumps = [_on("skew", each, (sign * 300 * MS,)) for each in victims for sign in (1, -1) * 3]
                return [Blow(each, each) for each in jumps]
            case "slow-disk":
                verb, undo, begin = "disk slow", "disk ok", (self.scaled(10 * MS, 500 * MS),)
            case "power-loss" | "lying-disk":
                victims = tuple(each for each in victims if (each in self.liars) == (kind == "lying-disk"))
            case _ if kind not in ENDED_BY:
                return None
        stopped = [each.end for each in self._under_way()]
        free = [each for each in victims if _on("restart", each) not in stopped and _on("resume", each) not in stopped]
        return [Blow(_on(verb, each, begin), _on(undo, each, end) if undo else None) for each in free]

    def _between(self, kind: str, victims: Names, moment: Moment) -> list[Blow]:
        if kind == "echo" and self.sometimes(0.5):
            return self._echo_everywhere()
        others = self.shuffled(tuple(each for each in self.present() if each not in victims))
        if kind in ("isolate", "swizzle") or not others:
            return [blow for each in victims for blow in self._links(kind, (each,), self.present(), moment)]
        if kind == "halves" and self.sometimes(0.5):
            clients = self.shuffled(self.cut_clients)
            victims, others = victims + clients[::2], others + clients[1::2]
        elif kind == "bridge":
            others = others[1:]
        elif kind.endswith(("-kind", "echo")) and self.sometimes(0.6):
            others += self.cut_clients
        elif kind not in ("halves", "mute", "deafen"):
            others = others[: self.between(1, len(others))] + self.cut_clients * self.sometimes(0.3)
        return self._links(kind, victims, others, moment)

    def _echo_everywhere(self) -> list[Blow]:
        """One of two copies is nearly always on time, so a late one meets a cluster that has moved on."""
        nodes, late = tuple(map(Named, (*self.present(), *self.cut_clients))), self.scaled(100 * MS, 800 * MS)
        begins: dict[str, tuple[Argument, ...]] = {"duplicate": (1.0,), "reorder": (0.15, late)}
        end = OnLinks("heal", nodes, nodes, False)
        return [Blow(OnLinks(verb, nodes, nodes, False, given), end) for verb, given in begins.items()]

    def _links(self, kind: str, ones: Names, others: Names, moment: Moment) -> list[Blow]:
        others = tuple(each for each in others if each not in ones)
        (fault, arguments), message = self._link_fault(kind), ""
        if kind in ("lose-kind", "slow-kind", "hold-kind", "echo"):
            message = moment.message or self.any(tuple(self.moments.messages) or ("",))
            if not moment.message and self.sometimes(0.5):
                message = self.moments.latest  # So replication falls behind while elections go on.
        late = self.scaled(self.drawn.longest // 16, self.drawn.longest // 2 + MS)
        faults: dict[str, list[tuple[str, tuple[Argument, ...]]]] = {
            "slow-kind": [("slow", (late,))],
            "hold": [("hold", ())],
            "hold-kind": [("hold", ())],
            "echo": [("duplicate", (1.0,)), ("reorder", (0.5, late))],
        }
        is_one_way = kind in ("one-way-cut", "mute", "deafen", "hold") or (fault != "cut" and self.sometimes(0.5))
        if kind == "deafen" or (kind != "mute" and self.sometimes(0.5)):
            ones, others = others, ones
        ends = tuple(map(Named, sorted(ones))), tuple(map(Named, sorted(others))), not is_one_way
        begins = faults.get(kind, [(fault, arguments)]) if ones and others else []
        undo = "release" if kind.startswith("hold") else "heal"
        return [Blow(OnLinks(verb, *ends, given, message), OnLinks(undo, *ends, (), message)) for verb, given in begins]

    def _leave_a_core(self) -> Iterator[Line]:
        """Heal a majority and break the others for good, so that progress cannot depend on their return."""
        # Those that were out until now know least, so a core with them has most to do.
        late, leader = self._out(), self.leading()
        ordered = sorted(self.shuffled(self.present()), key=lambda each: (each != leader, each in late))
        outside = ordered[: (len(ordered) - 1) // 2]
        self.core = tuple(each for each in self.present() if each not in outside)
        self.core_time = range(self.end, self.end + self.drawn.core)
        yield _line(self.end, Calm())
        for each in outside:
            yield _line(self.end, _on(self.any(("kill", "pause", "isolate", "mute", "deafen", "deafen")), each))
        yield Line(0, At(self.end + self.drawn.core, ()))


def minority_of(servers: Names) -> int:
    """How many servers a majority can do without, but at least one."""
    return max(1, (len(servers) - 1) // 2)


def _line(at: int, command: Command) -> Line:
    return Line(0, At(at, (StepAction(command),)))


def _on(verb: str, node: str, arguments: tuple[Argument, ...] = ()) -> OnNodes:
    return OnNodes(verb, (Named(node),), arguments)


def _parts(end: OnNodes | OnLinks | None) -> set[object]:
    """The links, or the parts of nodes, that a command restores."""
    if isinstance(end, OnLinks):
        pairs = [(source, target) for source in end.sources for target in end.targets]
        return {*pairs, *(each[::-1] for each in pairs if end.both)}
    return {(end.fault.split()[0], end.nodes)} if end is not None and end.fault != "skew" else set()

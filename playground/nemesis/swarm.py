"""The schedule `swarm`: faults that pick their victims by role, and strike at critical moments.

A fault ends only what it began. A swarm therefore has its own `Timetable`: under `retries`, a sequence runs
beside it and ends all of the injector's faults whenever it likes.

A moment is critical when a node sends a type of message, or makes a type of write, that no node has for a while, as in
any election, snapshot or rebalance. The fault usually hits before the node can sync.
"""

from collections.abc import Iterator
from typing import NamedTuple

from algorithms.units import MS
from playground.model import At, Calm, Command, Line, OnLinks, OnNodes
from playground.nemesis.fault_kinds import KINDS, Arguments, Kind, ending, named, takes_out
from playground.nemesis.injector import Injector, Lines, line_of
from playground.nemesis.moments import Moment, Moments
from playground.nemesis.picker import Names, minority_of
from playground.nemesis.subject import has_leaders
from playground.nemesis.timetable import Timetable

MILD_AT_ONCE = 3
"""The most faults under way that put no server out."""
BLACKOUT = 8
"""A fault that exceeds the budget is mostly this many times shorter, because little happens during it."""


class Fault(NamedTuple):
    """A command, and the one that ends it."""

    begin: Command
    end: Command | None = None


class FaultBatch(NamedTuple):
    """Faults that began together. `out` are the servers that they put out, `message` the kind that they hold back."""

    kind: str
    until: int
    out: Names = ()
    faults: tuple[Fault, ...] = ()
    message: str = ""


def with_a_core(injector: Injector) -> Lines:
    """A swarm for the whole time, and then the time of the core if the seed has one."""
    drawn = injector.picker.drawn
    if drawn.budget and any(map(takes_out, drawn.kinds)):
        injector.used_its_budget = False
    return SwarmSchedule(injector).whole_run()


class SwarmSchedule:
    """The faults of the kinds and at the rates that the seed has drawn. Times are microseconds."""

    def __init__(self, injector: Injector) -> None:
        self._injector = injector
        self._picker = injector.picker
        self._drawn = injector.picker.drawn
        self._picker.out = self._out
        self._end = injector.until
        self._plan: Timetable[Moment | Fault] = Timetable()
        """The strikes to come, and the ends of the faults under way."""
        self._strikes: list[FaultBatch] = []
        """The strikes under way, oldest first."""
        self.moments = Moments(injector.spec.clients)
        self._has_leaders = has_leaders(injector.spec)
        self._has_struck = False

    def whole_run(self) -> Lines:
        yield from self.during(self._injector.now, self._injector.until)
        if self._drawn.core:
            yield from self._leave_a_core()

    def burst(self, duration: int) -> Lines:
        """Faults for this long from the injector's present on. They have all ended afterwards."""
        injector = self._injector
        goal = min(injector.now + duration, injector.until)
        yield from self.during(injector.now, goal)
        injector.now = goal

    def during(self, start: int, end: int) -> Lines:
        """Faults that begin and end between these times."""
        self._end = end
        picker = self._picker
        now = start
        due = start + picker.exponential(self._drawn.gap)
        while now < end or self._plan:
            yield Line(0, At(now, ()))  # The script asks for the next line when the world has reached this instant.
            if now < end:
                self._look(now)
            if due <= now:
                self._schedule(now, Moment())
                due = now + picker.exponential(self._drawn.gap)
            for _, _, what in self._plan.take_due(now):
                yield from self._lift(now, what) if isinstance(what, Fault) else self._strike(now, what)
            if not self._has_struck and end == picker.end:
                due = picker.in_time(now, due)
            now = min(due, self.moments.next_look(picker.session.world, now), self._plan.first_time(due))
        yield Line(0, At(end, ()))

    def _schedule(self, at: int, what: Moment | Fault) -> None:
        self._plan.add(min(at, self._end), what)

    # ------------------------------------------------------------ when

    def _look(self, now: int) -> None:
        """Plan a strike for some of what is new: at once, or a few round trips later."""
        picker = self._picker
        for moment in self.moments.new(picker.session):
            for held in [strike for strike in self._strikes if strike.message and strike.message == moment.message]:
                if self._drawn.aim:  # The answers of the last round arrive in the next one.
                    self._cut_short(now, held)
            if picker.sometimes(self._drawn.aim / 100 * moment.rarity):
                aimed = moment._replace(node=picker.any((moment.node, moment.target or moment.node)))
                self._schedule(now + picker.any((0, 0, picker.scaled(MS, 60 * MS))), aimed)

    def _cut_short(self, now: int, strike: FaultBatch) -> None:
        self._strikes.remove(strike)
        self._plan.move(now, lambda what: what in strike.faults)

    def _make_room(self, now: int, kind: str, moment: Moment) -> bool:
        """Whether a fault of this kind may begin. At a critical moment the oldest one gives way to it.

        So a deposed leader returns just when its successor is struck, and the cluster always has the means to go on.
        """
        if not self._drawn.budget:
            return True
        if kind == "bounce" and self._has_leaders and not moment.node and not self._picker.leading():
            return False  # Every restart sets a timer back, and a slow election would never end.
        if kind not in KINDS or kind == "bounce":
            return sum(strike.kind == kind for strike in self._strikes) <= bool(moment.node)
        alike = [strike for strike in self._strikes if strike.faults and bool(strike.out) == takes_out(kind)]
        if len(self._out()) < self._drawn.budget if takes_out(kind) else len(alike) < MILD_AT_ONCE:
            return True
        if moment.node and moment.node not in self._out():
            self._cut_short(now, alike[0])
            return True
        return False

    # ------------------------------------------------------------ whom

    def _victims(self, kind: str, moment: Moment) -> Names:
        picker = self._picker
        if kind in KINDS and KINDS[kind].hits == "client":
            clients = picker.shuffled(picker.ordinary_clients)
            return clients[: picker.between(1, (len(clients) + 1) // 2)]
        who = picker.any(self._drawn.victims)
        servers = picker.shuffled(picker.present())
        first = moment.node or (picker.leading() if who == "leader" or picker.sometimes(0.3) else "")
        minority = minority_of(servers)
        size = {"minority": minority, "majority": len(servers) // 2 + 1, "all": len(servers)}.get(who, 1)
        ordered = sorted(servers, key=lambda server: server != first)
        return tuple(ordered[: minority if kind in ("halves", "bridge") else size])

    def _out(self) -> set[str]:
        return {name for strike in self._strikes for name in strike.out}

    # ------------------------------------------------------------ what

    def _strike(self, now: int, moment: Moment) -> Lines:
        picker = self._picker
        drawn = self._drawn
        if now >= self._end or not drawn.kinds:
            return
        self._strikes = [strike for strike in self._strikes if strike.until > now]
        is_in_a_write = moment.node and not moment.message and "power-loss" in drawn.kinds
        kind = "power-loss" if is_in_a_write and picker.sometimes(0.7) else picker.any(drawn.kinds)
        if not self._make_room(now, kind, moment):
            return
        victims = self._victims(kind, moment)
        lasts = picker.scaled(drawn.longest // 8, drawn.longest)
        out = victims if takes_out(kind) else ()
        if 0 < drawn.budget < len({*out, *self._out()}) and out and picker.sometimes(0.7):
            lasts //= BLACKOUT
        lasts = min(lasts, self._end - now)
        if kind not in KINDS:
            # A system may refuse a fault of its own, so that counts only if the seed has no others.
            self._has_struck |= KINDS.keys().isdisjoint(drawn.kinds)
            self._strikes.append(FaultBatch(kind, now + lasts))
            yield picker.own_fault(kind, now, lasts)
            return
        row = KINDS[kind]
        faults = self._between(row, victims, moment) if row.end in ("heal", "release") else self._of_each(row, victims)
        if faults:
            self._has_struck = True
            held = moment.message if kind == "hold-kind" else ""
            self._strikes.append(FaultBatch(kind, now + lasts, out, tuple(faults), held))
        if 0 < drawn.budget <= len(self._out()) and not self._injector.profile.is_thorough:
            self._injector.used_its_budget = True
        for fault in faults:
            yield line_of(now, fault.begin)
            if fault.end is not None:
                self._schedule(now + (picker.between(0, lasts) if kind in ("swizzle", "strobe") else lasts), fault)

    def _under_way(self) -> Iterator[Fault]:
        return (what for _, _, what in self._plan if isinstance(what, Fault))

    def _lift(self, now: int, fault: Fault) -> Lines:
        """End a fault. That restores a link or a disk altogether, so its other faults are begun again."""
        assert fault.end is not None, "Only faults with an end are planned."
        yield line_of(now, fault.end)
        if now < self._end:
            restored = _parts(fault.end)
            lasting = (what for at, _, what in self._plan if at > now)
            for other_fault in lasting:
                if isinstance(other_fault, Fault) and _parts(other_fault.end) & restored:
                    yield line_of(now, other_fault.begin)

    def _of_each(self, kind: Kind, victims: Names) -> list[Fault]:
        """The faults of single nodes."""
        if kind.name == "strobe":
            jumps = [_on(kind.begin, victim, (sign * 300 * MS,)) for victim in victims for sign in (1, -1) * 3]
            return [Fault(jump, jump) for jump in jumps]
        if kind.name in ("power-loss", "lying-disk"):
            victims = tuple(
                victim for victim in victims if (victim in self._picker.liars) == (kind.name == "lying-disk")
            )
        amount = kind.swarm_amount or kind.amount
        arguments = amount(self._picker) if amount else ()
        stopped = [fault.end for fault in self._under_way()]
        free = [
            victim
            for victim in victims
            if _on("restart", victim) not in stopped and _on("resume", victim) not in stopped
        ]
        return [Fault(_on(kind.begin, victim, arguments), ending(_on(kind.begin, victim))) for victim in free]

    def _between(self, kind: Kind, victims: Names, moment: Moment) -> list[Fault]:
        """The faults of the links between the victims and some of the others."""
        picker = self._picker
        if kind.name == "echo" and picker.sometimes(0.5):
            return self._echo_everywhere()
        others = picker.shuffled(tuple(server for server in picker.present() if server not in victims))
        if kind.name in ("isolate", "swizzle") or not others:
            return [fault for victim in victims for fault in self._links(kind, (victim,), picker.present(), moment)]
        if kind.name == "halves" and picker.sometimes(0.5):
            clients = picker.shuffled(picker.cut_clients)
            victims = victims + clients[::2]
            others = others + clients[1::2]
        elif kind.name == "bridge":
            others = others[1:]
        elif kind.picks_a_message and picker.sometimes(0.6):
            others += picker.cut_clients
        elif not kind.takes_out:
            others = others[: picker.between(1, len(others))]
            others += picker.cut_clients if picker.sometimes(0.3) else ()
        return self._links(kind, victims, others, moment)

    def _echo_everywhere(self) -> list[Fault]:
        """One of two copies is nearly always on time, so a late one meets a cluster that has moved on."""
        picker = self._picker
        nodes = named((*picker.present(), *picker.cut_clients))
        late = picker.scaled(100 * MS, 800 * MS)
        begins = (
            OnLinks("duplicate", nodes, nodes, False, (1.0,)),
            OnLinks("reorder", nodes, nodes, False, (0.15, late)),
        )
        return [Fault(command, ending(command)) for command in begins]

    def _links(self, kind: Kind, ones: Names, others: Names, moment: Moment) -> list[Fault]:
        picker = self._picker
        longest = self._drawn.longest
        others = tuple(node for node in others if node not in ones)
        arguments = kind.amount(picker) if kind.amount else ()
        message = self._message(moment) if kind.picks_a_message else ""
        late = picker.scaled(longest // 16, longest // 2 + MS)
        is_one_way = kind.is_one_way or (kind.amount is not None and picker.sometimes(0.5))
        if kind.name == "deafen" or (kind.name != "mute" and picker.sometimes(0.5)):
            ones, others = others, ones
        if not ones or not others:
            return []
        begins: dict[str, Arguments] = {kind.begin if kind.hits == "link" else "cut": arguments}
        if kind.name == "slow-kind":
            begins = {kind.begin: (late,)}
        elif kind.name == "echo":
            begins = {kind.begin: (1.0,), "reorder": (0.5, late)}
        links = named(sorted(ones)), named(sorted(others)), not is_one_way
        commands = (OnLinks(verb, *links, given, message) for verb, given in begins.items())
        return [Fault(command, ending(command)) for command in commands]

    def _message(self, moment: Moment) -> str:
        if moment.message:
            return moment.message
        seen = self._picker.any(tuple(self.moments.messages) or ("",))
        # With the latest one, replication falls behind while elections go on.
        return self.moments.latest if self._picker.sometimes(0.5) else seen

    def _leave_a_core(self) -> Lines:
        """Heal a majority and break the others for good, so that progress cannot depend on their return."""
        injector = self._injector
        picker = self._picker
        end = self._end
        # Those that were out until now know least, so a core with them has most to do.
        late = self._out()
        leader = picker.leading()
        ordered = sorted(picker.shuffled(picker.present()), key=lambda server: (server != leader, server in late))
        outside = ordered[: (len(ordered) - 1) // 2]
        injector.core = tuple(server for server in picker.present() if server not in outside)
        injector.core_time = range(end, end + self._drawn.core)
        yield line_of(end, Calm())
        for server in outside:
            yield line_of(end, _on(picker.any(("kill", "pause", "isolate", "mute", "deafen", "deafen")), server))
        yield Line(0, At(end + self._drawn.core, ()))


def _on(verb: str, node: str, arguments: Arguments = ()) -> OnNodes:
    return OnNodes(verb, named([node]), arguments)


def _parts(end: Command | None) -> set[object]:
    """The links, or the parts of nodes, that a command restores."""
    if isinstance(end, OnLinks):
        pairs = [(source, target) for source in end.sources for target in end.targets]
        return {*pairs, *(pair[::-1] for pair in pairs if end.both)}
    return {(end.fault.split()[0], end.nodes)} if isinstance(end, OnNodes) and end.fault != "skew" else set()

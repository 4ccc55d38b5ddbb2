"""Replaces selectors by names, using the state of the world when the command is carried out.

A resolved command contains only names, so it means the same whenever it is carried out. The caller supplies the random
generator, of which only `random()` is used. A selector that matches no node raises BadInput; the caller decides whether
that ends a run.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import reduce
from typing import TYPE_CHECKING, assert_never

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.agenda import Arrival
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io.browser import hint
from playground.io.errors import BadInput
from playground.io.ranges import NODES
from playground.io.wording import join_with_and
from playground.session.language.faults import description_of
from playground.session.language.names import IT, next_name, no_such, no_such_zone
from playground.session.language.requests import nodes_of, request_of, with_nodes
from playground.session.language.sockets import is_socket_request
from playground.session.language.table import language, no_such_node
from playground.session.language.validity import (
    is_left_to_cluster,
    messages_of,
    names_of,
    refusal,
    resizing_service,
    service_to_change,
)
from playground.session.language.values import (
    ZONE,
    AnyOf,
    Ask,
    But,
    Calm,
    Choice,
    Command,
    Group,
    HealAll,
    InRole,
    InZone,
    Named,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    PlaceSelector,
    PluginRequest,
    SetLoad,
    Several,
    Some,
    Who,
    names_in,
    with_zones,
)
from playground.session.language.wire import is_wire_request
from playground.session.language.write import write_who
from playground.session.load import NO_CAPACITY, busy_clients, why_too_heavy
from playground.session.plugin.registry import system_of
from playground.session.zones import nodes_in, zone_names

if TYPE_CHECKING:
    from playground.session.language.names import Saying
    from playground.session.spec import ServiceSpec, Spec

LISTED = 8
"""How many messages under way, or names on a disk, are listed when a wrong one is named."""


class NoLeader(BadInput):
    """Raised for a command that names the leader of a service while it has none."""


def resolve(command: Command, world: World, spec: Spec, rng: RandomStream) -> Command:
    """Resolve selectors and fill in what was omitted. Raises BadInput."""
    return Resolution(world, spec, rng).command(command)


def resolve_node(who: Who, world: World, spec: Spec, rng: RandomStream) -> str:
    """The single node that `who` denotes now. Raises BadInput."""
    return Resolution(world, spec, rng).one(who)


def bind(command: Command, names: Mapping[str, Group]) -> Command:
    """Replace each name given by a scenario by the nodes that it denotes."""
    match command:
        case OnNodes():
            return replace(command, nodes=_bound(command.nodes, names))
        case OnLinks():
            return replace(command, sources=_bound(command.sources, names), targets=_bound(command.targets, names))
        case Partition(groups):
            return Partition(tuple(_bound(group, names) for group in groups))
        case Ask(request):
            nodes = nodes_of(request)
            return replace(command, request=with_nodes(request, _bound(nodes, names))) if nodes else command
        case OnPoint(who, _, _, fault):
            inner = {name: group for name, group in names.items() if name != IT}
            return replace(command, who=bind_node(who, names), fault=bind(fault, inner))
        case HealAll() | Calm() | OnMessage() | SetLoad():
            return command
        case _:
            assert_never(command)


def bind_node(who: Who, names: Mapping[str, Group]) -> Who:
    """Like `bind`, where one node is wanted. A name for several denotes the first."""
    return _replaced(who, names)[0]


def _bound(group: Group, names: Mapping[str, Group]) -> Group:
    return tuple(selector for who in group for selector in _replaced(who, names))


def _replaced(who: Who, names: Mapping[str, Group]) -> Group:
    match who:
        case Named(name):
            return names.get(name, (who,))
        case But(inner, without):
            others = _replaced(without, names)
            return tuple(reduce(But, others, selector) for selector in _replaced(inner, names))
        case AnyOf(number, inner):
            return tuple(AnyOf(number, selector) for selector in _replaced(inner, names))
        case _:
            return (who,)


def concerned(command: Command) -> Group:
    """The nodes that `it` denotes after this resolved command. None if the command concerns the whole cluster."""
    match command:
        case OnNodes(_, nodes):
            return nodes
        case OnLinks(_, sources):
            return sources
        case Partition(groups):
            return groups[0]
        case Ask(request):
            row = request_of(type(request))
            return nodes_of(request) if row is not None and row.is_about_nodes else ()
        case OnPoint(who):
            return (who,)
        case HealAll() | Calm() | OnMessage() | SetLoad():
            return ()
        case _:
            assert_never(command)


class Resolution:
    """Resolves one command. Nodes that it names or has already selected are not selected again."""

    def __init__(self, world: World, spec: Spec, rng: RandomStream) -> None:
        self.world = world
        self.spec = spec
        self.rng = rng
        self.servers: tuple[str, ...] = tuple(name for name in world.names if name not in spec.clients)
        self.eligible: tuple[str, ...] = self.servers
        self.taken: list[str] = []
        self._drawn: tuple[str, ...] = ()
        self._zoned_clients: tuple[str, ...] = ()
        """The clients that live in a zone, once the command has selected one. They are then part of the rest."""
        self._with_programs: tuple[str, ...] = ()
        """The clients that run a program of the service that is being asked."""

    def command(self, command: Command) -> Command:
        match command:
            case OnNodes():
                return self.on_nodes(command)
            case OnLinks():
                return self.on_links(replace(command, sources=self.group(command.sources)))
            case Partition(groups):
                return self.partition(groups)
            case Ask():
                return self.ask(command)
            case OnMessage():
                return self.on_message(command)
            case OnPoint():
                return self.on_point(command)
            case SetLoad() if not busy_clients(self.spec):
                raise BadInput("this cluster has no workload, so there is no load to change")
            case SetLoad(factor) if reason := why_too_heavy(self.spec, factor):
                raise BadInput(reason)
            case HealAll() | Calm() | SetLoad():
                return command
            case _:
                assert_never(command)

    # ------------------------------------------------------------ kinds of commands

    def on_nodes(self, command: OnNodes) -> Command:
        suits = description_of(command).suits
        self.eligible = tuple(name for name in self.servers if suits(self.world.node(name)))
        nodes = self.group(command.nodes)
        if not nodes:
            raise BadInput("no eligible nodes remain for this command")
        match command.fault:
            case "isolate":
                return self.isolate(nodes)
            case "heal":
                return self.on_links(OnLinks("heal", nodes, (Some(Choice.EVERYONE),), True))
            case "fire" | "postpone":
                return self.on_timer(replace(command, nodes=nodes))
            case "stop" | "start":
                self._known("service", str(command.arguments[0]), tuple(service.name for service in self.spec.services))
                self.servers_only(nodes)
            case "capacity":
                self.servers_only(nodes)
                self._must_have_queues(nodes)
            case "disk wipe":
                self._must_be_down(nodes)
            case "disk corrupt" if command.arguments:
                self._must_be_on_disk(nodes, str(command.arguments[0]))
        return replace(command, nodes=nodes)

    def _must_have_queues(self, nodes: Group) -> None:
        if not self.spec.load.capacity:
            raise BadInput(NO_CAPACITY)
        if not all(self.world.node(name).work for name in names_in(nodes)):
            raise BadInput('worker capacity is fixed; to slow a worker down, use a setting like slow_workers=["n2"]')

    def on_point(self, command: OnPoint) -> OnPoint:
        """Selectors are resolved now, not when the point is reached, since only the world knows when that is."""
        if command.trigger in ("receives", "sends") and (known := messages_of(self.spec)):
            self._known("message", command.what, known)
        if isinstance(command.fault, OnNodes) and command.fault.fault == "disk wipe":
            raise BadInput("a trigger cannot wipe a disk, because the node must be down first")
        who = self.named(command.who)
        fault = bind(command.fault, {IT: (who,)})
        return replace(command, who=who, fault=Resolution(self.world, self.spec, self.rng).command(fault))

    def on_timer(self, command: OnNodes) -> OnNodes:
        """The command, with the service whose timer this is."""
        timer, service, *extra = command.arguments
        sets = [self.world.node(name).timers for name in names_in(command.nodes)]
        named = [
            key
            for key in dict.fromkeys(timer_key for timers in sets for timer_key in timers)
            if service in (None, key[0])
        ]
        found = next((key for key in named if key[1] == timer), None)
        if found is None:
            names = tuple(dict.fromkeys(name for _, name in named))
            if any((service, timer) in node.timers for node in self.world.nodes.values()):
                raise BadInput(f'the timer "{timer}" of {service} is not set on {" or ".join(names_in(command.nodes))}')
            raise BadInput(no_such("timer", str(timer), names, names or ("none",)))
        return replace(command, arguments=(timer, found[0], *extra))

    def on_message(self, command: OnMessage) -> OnMessage:
        """Raise BadInput if the message is not under way."""
        under_way = [*self.world.held, *(packet for _, packet in self.world.in_flight())]
        if all(packet.number != command.number for packet in under_way):
            told = ", ".join(map(self._message, under_way[:LISTED]))
            raise BadInput(f"message #{command.number} is not in flight; messages in flight: {told or 'none'}")
        return command

    def _message(self, packet: Arrival) -> str:
        kind = next(service.kind for service in self.spec.services if service.name == packet.service)
        return f"#{packet.number} {system_of(kind).message_name(packet.message)} {packet.source} -> {packet.target}"

    def isolate(self, nodes: Group) -> Command:
        others = tuple(Named(name) for name in self.servers if Named(name) not in nodes)
        if not others:
            raise BadInput("there are no other servers to isolate these nodes from")
        clients = tuple(Named(name) for name in self._zoned_clients if Named(name) not in nodes)
        return OnLinks("cut", nodes, (*others, *clients), True)

    def _must_be_down(self, nodes: Group) -> None:
        for who in nodes:
            if isinstance(who, Named) and self.world.node(who.name).up:
                raise BadInput(f"{who.name} is up; kill it before wiping its disk")

    def _must_be_on_disk(self, nodes: tuple[Named, ...], place: str) -> None:
        for who in nodes:
            image = self.world.node(who.name).disk.durable
            if not image.records(place):
                words = dict.fromkeys(
                    word for record in image.records() for word in record.words[:2] if not word.isdigit()
                )
                there = ", ".join(list(words)[:LISTED]) or "nothing"
                raise BadInput(f'the disk of {who.name} has no "{place}"; current contents: {there}')

    def on_links(self, command: OnLinks) -> Command:
        if command.message and (known := messages_of(self.spec)):
            self._known("message", command.message, known)
        targets = self.group(command.targets)
        if not any(source != target for source in command.sources for target in targets):
            raise BadInput("a link must connect two different nodes")
        return replace(command, targets=targets)

    def partition(self, groups: tuple[Group, ...]) -> Command:
        """Resolve groups that contain `rest` last, wherever they appear. `*` gets every node that is left then."""
        others = (Some(Choice.EVERYONE),)
        done: dict[int, Group] = {}
        for place, group in sorted(enumerate(groups), key=lambda entry: (entry[1] == others, _has_rest(entry[1]))):
            if group == others:
                placed = {who for side in done.values() for who in side}
                servers_first = sorted(self.world.names, key=lambda name: name in self.spec.clients)
                done[place] = tuple(who for who in _named(servers_first) if who not in placed)
            else:
                done[place] = self.group(group)
        if any(not group for group in done.values()):
            raise BadInput("one of the partition groups would be empty")
        return Partition(tuple(done[place] for place in range(len(groups))))

    def ask(self, command: Ask) -> Command:
        clients = self.spec.clients
        if not clients:
            raise BadInput("this cluster has no client to send the request")
        client = self._known("client", command.client or clients[0], clients)
        if isinstance(command.request, Several):
            self._check_count(command, command.request)
            return command
        if is_left_to_cluster(self.spec, command):
            return Ask(self._resolved_resizing(command.request), client, resizing_service(self.spec))
        if changed := service_to_change(self.spec, command):
            return Ask(self._resolved_resizing(command.request), client, changed)
        service = self._asked(command)
        kind = system_of(service.kind)
        self._must_be_possible(Ask(command.request, command.client, service.name, command.reach))
        if is_socket_request(command.request):
            return self._of_a_socket(Ask(command.request, client, service.name))
        if is_wire_request(command.request) and kind.adapter:
            return self._at_the_wire(
                Ask(command.request, command.client or (*self.spec.gateways, client)[0], service.name)
            )
        self._with_programs = _with_programs(service, clients)
        request = self._resolved_request(command.request)
        row = request_of(type(request))
        if row is not None and row.picks_client and command.client is None:
            return kind.requests.resolve(Ask(request, None, service.name, command.reach), service, self.world)
        return kind.requests.resolve(Ask(request, client, service.name, command.reach), service, self.world)

    def _check_count(self, command: Ask, several: Several) -> None:
        """Refuse the whole command if a part of it would be refused for lack of nodes or clients."""
        service = self._asked(command)
        if reason := names_of(self.spec).refusal(command):
            raise BadInput(reason)
        row = request_of(type(several.request))
        assert row is not None, f"No command says {several.request}."
        if row.picks_client and command.client:
            raise BadInput(f'this command selects its own clients; remove "on {command.client}"')
        if row.check_count is not None:
            row.check_count(several.count, service, self)

    def _resolved_resizing(self, request: Record) -> Record:
        if getattr(request, "weight", 1) != 1:
            raise BadInput("no service in this cluster supports node weights; remove --weight")
        request = self._resolved_request(request)
        self.servers_only(_named(names_in(nodes_of(request))))
        return request

    def _of_a_socket(self, command: Ask) -> Ask:
        if command.client not in self.spec.gateways:
            remedy = hint('"playground serve" adds a client node with sockets', "they are unavailable in a browser")
            raise BadInput(f"{command.client} has no sockets; {remedy}")
        match command.request:
            case PluginRequest("socket-opened", (_, str(server), _)) | PluginRequest(
                "socket-listens", (str(server), _)
            ):
                self._known("server", server, self.servers)
        return command

    def _at_the_wire(self, command: Ask) -> Ask:
        client = self._of_a_socket(command).client or ""
        service = command.service or ""
        gateway = self.world.machine(client, service)
        if gateway is None:
            raise BadInput(f"{client} is down, so it has no connections")
        match command.request:
            case PluginRequest("reset-connections", (str(name),)) if name:
                connected = (connection.client for connection in getattr(gateway, "connections", {}).values())
                self._known("connected client", name, tuple(dict.fromkeys(connected)))
        return command

    def _asked(self, command: Ask) -> ServiceSpec:
        """The named service; otherwise the first one that supports the request, or the first of all.

        A request about a client, such as `shut down`, goes to the service that runs a program there.
        """
        services = {service.name: service for service in self.spec.services}
        if command.service is not None:
            return services[self._known("service", command.service, tuple(services))]
        knowing = [
            service for service in services.values() if not system_of(service.kind).refuses(command, service.name)
        ]
        named = tuple(who.name for who in nodes_of(command.request) if isinstance(who, Named))
        clients = tuple(name for name in named if name in self.spec.clients)
        return (
            [service for service in knowing if _with_programs(service, clients)] or knowing or [*services.values()]
        )[0]

    def _resolved_request(self, request: Record) -> Record:
        row = request_of(type(request))
        return row.resolve(request, self) if row is not None and row.resolve is not None else request

    # ------------------------------------------------------------ for requests that name nodes

    def named(self, who: Who) -> Named:
        """The single node that `who` denotes."""
        return Named(self.one(who))

    def servers_only(self, group: tuple[Named, ...]) -> tuple[Named, ...]:
        """Refuse clients, except those whose program is asked. Rings and brokers check their members themselves."""
        clients = (node.name for node in group if node.name in self.spec.clients)
        if client := next((name for name in clients if name not in self._with_programs), None):
            raise BadInput(f"{client} is a client, not a server; valid servers: {', '.join(self.servers)}")
        return group

    def in_order(self, group: Group) -> tuple[Named, ...]:
        """Each name once, in the order given: the first replica is the preferred one."""
        return _named(dict.fromkeys(name for who in group for name in self.names(who)))

    def new_name(self) -> str:
        """The next free name for a server."""
        return next_name(self.servers[-1], (*self.world.names, *(service.name for service in self.spec.services)))

    def must_be_a_server(self, node: str) -> None:
        """Check that `node` is a server or a valid name for a new one."""
        if node in self.spec.clients:
            raise BadInput(f"{node} is a client; choose another name for the node")
        if node in (IT, *(service.name for service in self.spec.services)):
            raise BadInput(f'invalid node name "{node}"')
        if node not in self.servers and len(self.servers) >= NODES.most:
            raise BadInput(f"the cluster already has {len(self.servers)} nodes; the limit is {NODES.most}")

    def _known(self, what: str, name: str, known: tuple[str, ...]) -> str:
        if name not in known:
            raise BadInput(no_such(what, name, known, known))
        return name

    def _must_be_possible(self, saying: Saying) -> None:
        if reason := refusal(self.spec.services, saying):
            raise BadInput(reason)

    # ------------------------------------------------------------ selectors

    def one(self, who: Who) -> str:
        found = self.names(who)
        if len(found) != 1:
            raise BadInput(f"this command requires exactly one node, not {len(found)}")
        return found[0]

    def group(self, group: Group) -> tuple[Named, ...]:
        """Each name once, in order. Explicit names are resolved before selectors."""
        group = tuple(map(self._spelt_out, group if ZONE in self.world.names else with_zones(group)))
        chosen = [name for who in group if isinstance(who, Named) for name in self.names(who)]
        for who in group:
            if not isinstance(who, Named):
                chosen += self.names(who)
        return _named(dict.fromkeys(chosen))

    def _spelt_out(self, who: Who) -> Who:
        """A role by itself, as in `kill leader`, is that of the first service that has such a role."""
        if not isinstance(who, Named) or who.name in self.world.names:
            return who
        is_role = any(who.name in system_of(service.kind).requests.forms.roles for service in self.spec.services)
        if who.name in language().places_of_services and not is_role:
            having = (
                service.name
                for service in self.spec.services
                if who.name in system_of(service.kind).inspection.selectors
            )
            return PlaceSelector(who.name, next(having, ""), 1)
        if who.name in language().places_of_groups and not is_role:
            return PlaceSelector(who.name, self._only_group(who.name))
        if who.name not in language().roles:
            return who
        services = (
            service.name for service in self.spec.services if who.name in system_of(service.kind).inspection.roles
        )
        return InRole(who.name, next(services, self.spec.services[0].name))

    def _only_group(self, place: str) -> str:
        """The consumer group that a selector means if it names none, as in `kill coordinator`."""
        self._must_be_possible(PlaceSelector(place, ""))
        groups: list[str] = []
        for service in self.spec.services:
            groups += system_of(service.kind).inspection.completions(self.world, service.name, "GROUP")
        if not groups:
            raise BadInput(f"no consumer group currently exists, so there is no {place}")
        if len(groups) > 1:
            example = write_who(PlaceSelector(place, groups[0]))
            raise BadInput(f"the groups {join_with_and(groups)} each have a {place}; specify one, as in {example}")
        return groups[0]

    def names(self, who: Who) -> tuple[str, ...]:
        who = self._spelt_out(who)
        match who:
            case Named(name):
                names: tuple[str, ...] = (self._node(name),)
            case InRole(role, service):
                names = (self._in_role(role, service),)
            case PlaceSelector():
                names = (self._placed(who),)
            case InZone(zone):
                names = self._in_zone(zone)
            case Some(choice):
                names = self._some(choice)
            case But(inner, without):
                excluded = self.names(without)
                names = tuple(name for name in self.names(inner) if name not in excluded)
            case AnyOf(number, inner):
                names = self._any_of(number, inner)
            case _:
                assert_never(who)
        if who not in (Some(Choice.ALL), Some(Choice.EVERYONE)):
            self.taken += names
        return names

    def _node(self, name: str) -> str:
        if name not in self.world.names:
            if name == IT:
                raise BadInput('"it" needs an earlier command that names nodes')
            raise BadInput(no_such_node(name, self.world.names, self.world.names))
        return name

    def _any_of(self, number: int, who: Who) -> tuple[str, ...]:
        """Chosen among all nodes in a role, or all that another selector denotes."""
        who = self._spelt_out(who)
        if isinstance(who, InRole):
            pool = self._all_in_role(who.role, who.service)
        else:
            pool = self.eligible if who == Some(Choice.RANDOM) else self.names(who)
            pool = tuple(name for name in pool if name in self.servers) if isinstance(who, InZone) else pool
        free = [name for name in pool if name not in self.taken or not isinstance(who, InRole)]
        if len(free) < number:
            raise BadInput(f"cannot select {number} nodes: {write_who(who)} currently matches {len(free)}")
        return tuple(name for _, name in sorted((self.rng.random(), name) for name in free)[:number])

    def _all_in_role(self, role: str, service: str) -> tuple[str, ...]:
        self._known("service", service, tuple(candidate.name for candidate in self.spec.services))
        self._must_be_possible(InRole(role, service))
        kind = next(candidate.kind for candidate in self.spec.services if candidate.name == service)
        return system_of(kind).inspection.meant_by(self.world, service, role)

    def _in_role(self, role: str, service: str) -> str:
        found = self._all_in_role(role, service)
        free = tuple(name for name in found if name not in self.taken)
        if not free:
            error = NoLeader if role == "leader" and not found else BadInput
            raise error(f"{service} currently has no {'other ' if found else ''}{role}")
        return free[0] if role == "leader" else self._any(free)

    def _placed(self, placed: PlaceSelector) -> str:
        """Ask the first service whose kind has such places. A plug-in's own selector comes before a built-in one."""
        self._must_be_possible(placed)
        having = [
            service for service in self.spec.services if placed.place in system_of(service.kind).inspection.selectors
        ]
        own = [service for service in having if placed.place in system_of(service.kind).requests.forms.places]
        named = [
            service
            for service in having
            if service.name == placed.key and placed.place in language().places_of_services
        ]
        service = (named or own)[0] if own else having[0]
        return system_of(service.kind).inspection.select(placed, service.name, self.world, self.rng, self.taken)

    def _in_zone(self, zone: str) -> tuple[str, ...]:
        if zone not in (known := zone_names(self.spec)):
            raise BadInput(no_such_zone(zone, known))
        self._zoned_clients = tuple(entry.partition("=")[0] for entry in self.spec.client_zones)
        if not (names := nodes_in(self.spec, zone, (*self.servers, *self._zoned_clients))):
            raise BadInput(f"zone {zone} currently has no nodes")
        return names

    def _some(self, choice: Choice) -> tuple[str, ...]:
        match choice:
            case Choice.RANDOM:
                return (self._random(),)
            case Choice.MAJORITY:
                return self._shuffled()[: len(self.servers) // 2 + 1]
            case Choice.MINORITY:
                return self._shuffled()[len(self.servers) // 2 + 1 :]
            case Choice.REST:
                return tuple(name for name in (*self.servers, *self._zoned_clients) if name not in self.taken)
            case Choice.ALL:
                return self.servers
            case Choice.EVERYONE:
                return self.world.names
            case _:
                assert_never(choice)

    def _random(self) -> str:
        free = tuple(name for name in self.eligible if name not in self.taken)
        if not free:
            raise BadInput("no node is currently eligible for this command")
        return self._any(free)

    def _any(self, names: tuple[str, ...]) -> str:
        return names[int(self.rng.random() * len(names))]

    def _shuffled(self) -> tuple[str, ...]:
        """The servers in a random order that is fixed for the whole command, so that `majority` and `minority` are
        complements."""
        if not self._drawn:
            keyed = sorted((self.rng.random(), name) for name in self.servers)
            self._drawn = tuple(name for _, name in keyed)
        return self._drawn


def _named(names: Iterable[str]) -> tuple[Named, ...]:
    return tuple(Named(name) for name in names)


def _has_rest(group: Group) -> bool:
    """Whether the group contains what others leave over, directly or within another selector."""
    return any(who == Some(Choice.REST) or (isinstance(who, But | AnyOf) and _has_rest((who.who,))) for who in group)


def _with_programs(service: ServiceSpec, clients: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(name for name in clients if getattr(service.client_settings(name), "program", ""))

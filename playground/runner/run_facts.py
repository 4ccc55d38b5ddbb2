"""Gathers the facts of a run that tell which assumptions matter to it."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Any

from msgspec.structs import asdict

from playground.cluster import GivenCommand, Intervention, given_commands
from playground.config import read_setting, values_by_key, zone_names
from playground.health import MissingResource
from playground.io import BadInput
from playground.language import parse, words_in
from playground.model import (
    Ask,
    Command,
    OnLinks,
    OnMessage,
    OnNodes,
    OnPoint,
    Partition,
    ServiceSpec,
    SetLoad,
    Spec,
    is_wire_line,
    names_in,
    nodes_of,
    verb_of,
)
from playground.record import ServiceFigures
from playground.system_api import CLIENT, STARTS, Hit, Production, ServiceFacts, values_of


class ProductionRun:
    """A run of `production` up to its last step at `end` (us). `settings` are those that the user has given."""

    def __init__(self, spec: Spec, settings: Sequence[str], commands: Sequence[Intervention], end: int) -> None:
        self.spec = spec
        self.asked = values_by_key(settings)
        self._end = end
        commands = [command for command in commands if not is_wire_line(command.text)]
        given = given_commands(commands, (*spec.nodes, *spec.clients))
        faults = [command for command in given if command.is_fault and not command.recorded.is_request]
        self.hits = [self._hit_of(fault) for fault in faults]
        self._asks: list[Ask] = []
        for command in commands:
            match parse(command.text):
                case Ask(request) as ask:
                    self._asks.append(ask)
                    if nodes_of(request):
                        self.hits.append(Hit(verb_of(request)))
                case OnNodes(kind, nodes) if kind in STARTS:  # It may be a repair, or the end of a `for`.
                    self.hits.append(Hit(kind, *self._by_role(names_in(nodes)), since=command.at, until=command.at))

    def circumstances(self, service: ServiceSpec, part: Production, figures: ServiceFigures | None) -> ServiceFacts:
        """What of it concerns this service."""
        return ServiceFacts(
            settings=service.settings,
            client=service.client,
            service=service,
            clients=self.spec.clients,
            workload=self.spec.work(service.name),
            servers=self.spec.members(service.name),
            zones=zone_names(self.spec),
            stated=self._stated(service, part),
            requests=[ask.request for ask in self._asks if ask.service == service.name],
            hits=self.hits,
            lacks=set(_lacks(figures)) if figures else (),
            ends_down=bool(figures and figures.outage and figures.outage.is_open),
            is_harmed=bool(figures and (figures.slow or figures.failed or figures.waiting or figures.lost_writes)),
            has_lost_writes=bool(figures and figures.lost_writes),
            is_overloaded=bool(figures and figures.overloads and self.spec.load.capacity),
            has_duplicates=bool(figures and figures.read_twice),
            has_failures=bool(figures and (figures.failed or figures.unknown)),
            downtimes=_downtimes(figures) if figures else (),
        )

    def _stated(self, service: ServiceSpec, part: Production) -> dict[str, Any]:
        """A TOML file or a recording does not tell what was given, but a value that is not production's must be."""
        stated: dict[str, Any] = {}
        for table, record, defaults in (("", service.settings, part.settings), (CLIENT, service.client, part.client)):
            usual = asdict(type(record)()) | values_of(defaults)
            stated |= {table + name: value for name, value in asdict(record).items() if value != usual[name]}
        for path in part.spelling.relative if self.asked else ():  # These follow other settings.
            stated.pop(path, None)
        for key, value in self.asked.items():
            stated[key] = value
            with suppress(BadInput):  # A later setting may have given the name another meaning.
                reading = read_setting(self.spec, key, value)
                if reading and reading.meaning.service.name == service.name:
                    stated |= dict.fromkeys(reading.fields, value)
        return stated

    def _hit_of(self, fault: GivenCommand) -> Hit:
        command = parse(fault.recorded.text)
        if isinstance(command, OnPoint):
            command = command.fault
        kind = _kind_of(command)
        servers, clients = self._targets(command)
        until = fault.until(self._end)
        return Hit(
            kind=kind,
            servers=servers,
            clients=self.spec.clients if kind in ("mute", "deafen") and servers else clients,
            since=fault.recorded.at,
            until=until,
            is_open=fault.taken_back is None and until == self._end,
            words=words_in(fault.recorded.typed or fault.recorded.text),
        )

    def _targets(self, command: Command) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """The servers and the clients, as a `Hit` has them."""
        match command:
            case OnNodes(_, nodes):
                return self._by_role(names_in(nodes))
            case OnLinks(_, sources, targets):
                sides = [names_in(sources), names_in(targets)]
            case Partition(groups):
                sides = list(map(names_in, groups))
            case _:
                return (), ()
        _, clients = self._by_role([name for side in sides for name in side])
        by_size = sorted(filter(None, (self._by_role(side)[0] for side in sides)), key=len)
        if len(by_size) > 1 or by_size == [self.spec.nodes]:
            by_size.pop()
        return tuple(name for side in by_size for name in side), clients

    def _by_role(self, names: Sequence[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
        """The servers among them, and the clients."""
        clients = tuple(name for name in names if name in self.spec.clients)
        return tuple(name for name in names if name not in clients), clients


def _kind_of(command: Command) -> str:
    """What scripts call the fault."""
    match command:
        case Partition():
            return "partition"
        case SetLoad():
            return "load"
        case OnLinks() if command.message:
            return f"{command.fault} one type of message"
        case OnNodes() | OnLinks() | OnMessage():
            return command.fault
    return ""


def _downtimes(figures: ServiceFigures) -> list[range]:
    times = [range(period.since, period.until) for period in figures.periods]
    return times + [range(work.since, work.until) for work in (*figures.stayed_down, *figures.came_back)]


def _lacks(figures: ServiceFigures) -> Iterator[MissingResource]:
    for unavailability in (*figures.stayed_down, *figures.came_back):
        yield unavailability.lack
        if unavailability.why and unavailability.why.lacks_controller:
            yield MissingResource.MAJORITY

"""Gives a person's commands again in a cluster with other settings, so that they mean the same there.

Keys act on nodes by name, but whoever kills n3 because it leads means the leader. Under other settings another node may
lead, and there may be more nodes or fewer.
"""

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from playground.cluster import Intervention, Session, add_everywhere, adds_node, free_name
from playground.config import key_of, meanings_of, replace_product_names
from playground.io import BadInput
from playground.language import affected_nodes, bind, parse, write_command
from playground.model import Ask, Command, Group, Named, OnLinks, Partition, Spec, names_in, nodes_of
from playground.system_api import CLIENT


class SameFaults:
    """Carries commands of the session `old` over to `new`. The leader that counts is that of `service`.

    `overruled` has pairs of a service and a client whose writes take `acks` from the new cluster's settings, even if
    their commands have a value of their own.
    """

    def __init__(self, old: Session, new: Session, service: str, overruled: Collection[tuple[str, str]] = ()) -> None:
        self._overruled = overruled
        self._old = old
        self._new = new
        with_roles = [
            service_spec.name for service_spec in old.spec.services if old.system(service_spec.name).inspection.roles
        ]
        self._service = service if service in with_roles else next(iter(with_roles), "")
        self._counterparts: dict[str, str] = {}
        """By server of the old cluster: the one that has its part in the new one."""
        self._welcomed: Intervention | None = None
        """The latest command that has added a node to all services."""
        self.remarks: list[str] = []
        """What has not been done to the letter."""
        self.omitted: list[str] = []
        """The faults that were impossible in the new cluster."""

    def awaits_leader(self, given: Intervention) -> bool:
        """Whether the command is aimed at a leader that the new cluster has yet to elect."""
        leader = self._old_leader(given.at)
        command = parse(given.text)
        is_aimed = bool(leader) and leader not in self._counterparts and leader in _named(command)
        return is_aimed and not self._new.leader(self._service)

    def do(self, given: Intervention, typed: str, following: Sequence[Intervention]) -> bool:
        """Give the command now, unless it has become impossible. Returns whether it was given."""
        decided = parse(given.text)
        if self._welcomed and _belongs_to(given, self._welcomed):
            return False
        try:
            if isinstance(decided, Ask) and adds_node(decided):
                self._add(given, decided, following)
            else:
                command = self._carried_over(parse(typed), given.at)
                if isinstance(command, Ask) and (acks := new_acks(decided, self._new.spec, self._overruled)):
                    command = replace(command, request=replace(command.request, acks=acks))
                done = parse(self._new.do(command).text)
                for old, new in zip(names_in(affected_nodes(decided)), names_in(affected_nodes(done)), strict=False):
                    if new not in self._counterparts.values():
                        self._counterparts.setdefault(old, new)
                if write_command(command) != write_command(parse(typed)):
                    self.remarks.append(f'"{typed}" is "{write_command(command)}"')
        except BadInput as error:
            self.remarks.append(f'"{typed}" is left out: {error}')
            if not given.is_request:
                self.omitted.append(typed)
            return False
        return True

    def _add(self, given: Intervention, command: Ask, following: Sequence[Intervention]) -> None:
        """The node's share of the other services was planned for the old cluster, so it is planned again."""
        (name,) = names_in(nodes_of(command.request))
        if name in self._old.spec.nodes:
            self._choose_counterparts([name], given.at)
        elif name not in self._counterparts:
            self._counterparts[name] = free_name(self._new)
        again = bind(command, self._names())
        assert isinstance(again, Ask), "Only its node has changed."
        if following and _belongs_to(following[0], given):
            add_everywhere(self._new, again, "console", {})
            self._welcomed = given
        else:
            self._new.do(again)

    def _carried_over(self, command: Command, at: int) -> Command:
        servers = [name for name in _named(command) if name in self._old.spec.nodes]
        self._choose_counterparts(servers, at)
        again = bind(command, self._names() | {name: () for name in servers if name not in self._counterparts})
        return _covering(again, self._new.spec.nodes) if set(servers) == set(self._old.spec.nodes) else again

    def _choose_counterparts(self, servers: Sequence[str], at: int) -> None:
        """The leader's is the leader. Any other server keeps its name if it can, and gets none if no node is left."""
        free = [name for name in self._new.spec.nodes if name not in self._counterparts.values()]
        waiting = [name for name in dict.fromkeys(servers) if name not in self._counterparts]
        old_leader = self._old_leader(at)
        leader = self._service and self._new.leader(self._service)
        pairs = {old_leader: leader} if old_leader in waiting and leader and leader in free else {}
        pairs |= {name: name for name in waiting if name not in pairs and name in free and name != leader}
        spare = sorted((name for name in free if name not in pairs.values()), key=lambda name: name == leader)
        self._counterparts |= pairs | dict(zip((name for name in waiting if name not in pairs), spare, strict=False))

    def _old_leader(self, at: int) -> str:
        terms = self._old.timelines[self._service].leaderships if self._service else ()
        return next((term.node for term in reversed(terms) if term.since < at), "")

    def _names(self) -> dict[str, Group]:
        return {old: (Named(new),) for old, new in self._counterparts.items()}


def with_further_servers(recorded: Intervention, old: Collection[str], new: Sequence[str]) -> Intervention:
    """Extend a recorded command that divides all `old` servers into sides, so that it divides the `new` ones."""
    if recorded.is_request or set(new) <= set(old):
        return recorded
    command = parse(recorded.text)
    if not set(old) <= set(_named(command)):
        return recorded
    return replace(recorded, text=write_command(_covering(command, new)))


def _covering(command: Command, servers: Sequence[str]) -> Command:
    """Add the servers that a partition or a fault on links omits to its largest side, or they would bridge it."""
    named = _named(command)
    further = tuple(Named(name) for name in servers if name not in named)

    def size(group: Group) -> int:
        return sum(name in servers for name in names_in(group))

    match command:
        case Partition(groups):
            largest = max(groups, key=size)
            return Partition(tuple((*group, *further) if group is largest else group for group in groups))
        case OnLinks(_, sources, targets):
            most = max(size(sources), size(targets))
            is_symmetric = sources == targets
            if size(targets) == most:
                command = replace(command, targets=(*targets, *further))
            if size(targets) < most or is_symmetric:
                command = replace(command, sources=(*sources, *further))
    return command


def acks_set_by(settings: Sequence[str], spec: Spec) -> set[tuple[str, str]]:
    """Return the pairs of a service and a client for which these settings choose `acks`."""
    pairs: set[tuple[str, str]] = set()
    for setting in replace_product_names(spec, settings):
        for meaning in meanings_of(key_of(setting), spec):
            if meaning.path == f"{CLIENT}acks":
                clients = [meaning.client] if meaning.client else spec.clients
                pairs.update((meaning.service.name, client) for client in clients)
    return pairs


def new_acks(recorded: Command, spec: Spec, overruled: Collection[tuple[str, str]]) -> str:
    """Return the `acks` of `spec` that replaces a recorded write's own value, or "" if the command stays as it is."""
    if not isinstance(recorded, Ask) or (recorded.service, recorded.client) not in overruled:
        return ""
    service = next(service for service in spec.services if service.name == recorded.service)
    acks: str = getattr(service.client_settings(recorded.client or ""), "acks", "")
    own = getattr(recorded.request, "acks", "")
    return acks if own and own != acks else ""


def _named(command: Command) -> tuple[str, ...]:
    """The nodes that a command has by name."""
    match command:
        case Partition(groups):
            return tuple(name for group in groups for name in names_in(group))
        case OnLinks(_, sources, targets):
            return names_in((*sources, *targets))
        case Ask(request):
            return names_in(nodes_of(request))
        case _:
            return names_in(affected_nodes(command))


def _belongs_to(command: Intervention, addition: Intervention) -> bool:
    """Whether a command was given together with the addition of a node, to give that its side or its share."""
    given = parse(command.text)
    (node,) = _named(parse(addition.text))
    return command.at == addition.at and isinstance(given, Ask | Partition | OnLinks) and node in _named(given)

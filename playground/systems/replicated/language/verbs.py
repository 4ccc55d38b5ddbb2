"""An operator's requests to a replicated log and its clients, as sentences and as values."""

from lark import Token

from algorithms.machine import Ok, Record
from playground.language import Resolution, Words, write_group, write_who
from playground.model import Group, Request, Who


class Transfer(Record, frozen=True):
    """Transfer leadership to `target`."""

    target: Who


class Members(Record, frozen=True):
    """Change the voters. With `force`, even if no majority of them can be reached."""

    voters: Group
    force: bool = False


class Endpoints(Record, frozen=True):
    """Tell a client which servers to ask."""

    servers: Group


class Verbs(Words):
    """Builds the sentences; each method is named after its rule in the grammar."""

    def transfer(self, target: Who) -> Transfer:
        return Transfer(target)

    def members(self, voters: Group, force: Token | None) -> Members:
        return Members(voters, force is not None)

    def endpoints(self, servers: Group) -> Endpoints:
        return Endpoints(servers)


def _transfer(request: Transfer, nodes: Resolution) -> Transfer:
    return Transfer(nodes.servers_only((nodes.named(request.target),))[0])


def _members(request: Members, nodes: Resolution) -> Members:
    return Members(nodes.servers_only(nodes.group(request.voters)), request.force)


def _endpoints(request: Endpoints, nodes: Resolution) -> Endpoints:
    return Endpoints(nodes.servers_only(nodes.group(request.servers)))


def _risk(request: Members, outcome: Record, session: object) -> str:
    """Only a forced recovery answers with a text: what it may have lost."""
    if not (isinstance(outcome, Ok) and outcome.value):
        return ""
    return f"forced recovery: {outcome.value}"


REQUESTS = {
    Transfer: Request(
        "transfer",
        lambda request: f"transfer {write_who(request.target)}",
        "target",
        _transfer,
        is_about_nodes=True,
        is_administrative=True,
    ),
    Members: Request(
        "members",
        lambda request: f"members {write_group(request.voters)}{' --force' if request.force else ''}",
        "voters",
        _members,
        is_administrative=True,
        returned=_risk,
        warns=True,
    ),
    Endpoints: Request("endpoints", lambda request: f"endpoints {write_group(request.servers)}", "servers", _endpoints),
}

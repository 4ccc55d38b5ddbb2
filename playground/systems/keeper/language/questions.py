"""Answers the questions about a keeper in conditions.

Questions are read-only. They see running nodes only; an answer is None if it is unknown. A question that names no
service refers to the first keeper.
"""

from collections.abc import Callable, Iterable
from functools import partial

from algorithms.keeper.state import State
from algorithms.keeper.tree.paths import why_not
from algorithms.keeper.tree.znode import Znode
from algorithms.keeper.view import KeeperClientView
from playground.io import BadInput, whole_in
from playground.scripts.conditions import Answer, Inquiry, Nodes, Value
from playground.systems.keeper import lookup
from playground.systems.keeper.narration.report import KeeperLedger
from playground.systems.keeper.validation import placed_client


def _keeper(inquiry: Inquiry) -> str:
    """The first service with a running server; empty if there is none."""
    return inquiry.first_of(lookup.keeper_services(inquiry.world))


def _path(word: str) -> str:
    """The path itself. Raises BadInput if it is not valid."""
    if why_not(word):
        raise BadInput(why_not(word))
    return word


def _plain(data: str) -> Value:
    """The data as a number if it looks like one, for conditions like `data(/a) == 1`."""
    number = whole_in(data)
    return data if number is None else number


# ---------------------------------------------------------------- znodes


def _exists(inquiry: Inquiry, path: str, node: str = "") -> bool | None:
    state = _state(inquiry, node)
    return state.tree.get(_path(path)) is not None if state is not None else None


def _of_znode(read: Callable[[Znode], Value], inquiry: Inquiry, path: str, node: str = "") -> Value:
    state = _state(inquiry, node)
    znode = state.tree.get(_path(path)) if state is not None else None
    return read(znode) if znode is not None else None


def _state(inquiry: Inquiry, node: str) -> State | None:
    """The server on this node, or the most advanced one."""
    return lookup.furthest(inquiry.world, _keeper(inquiry), (inquiry.node(node),) if node else ())


def _resource(inquiry: Inquiry, name: str) -> Value:
    for state in lookup.servers(inquiry.world, _keeper(inquiry)).values():
        if name in state.resources.held:
            return _plain(state.resources.held[name].value)
    return None


# ---------------------------------------------------------------- servers


def _of_servers(
    total: Callable[[Iterable[int]], int], read: Callable[[State], int], inquiry: Inquiry, subject: str
) -> int | None:
    """Combine the values of one server, or of all servers of the service."""
    inquiry.subject(subject)
    service = subject if subject in inquiry.services() else _keeper(inquiry)
    states = lookup.servers(inquiry.world, service).items()
    found = [read(state) for name, state in states if subject in (service, name)]
    return total(found) if found else None


def _of_ledger(read: Callable[[KeeperLedger], int], inquiry: Inquiry, service: str) -> int | None:
    """Read the session's ledger."""
    ledger = inquiry.session.ledgers.get(inquiry.service(service))
    return read(ledger) if isinstance(ledger, KeeperLedger) else None


# ---------------------------------------------------------------- clients


def _of_client(read: Callable[[KeeperClientView], Value], inquiry: Inquiry, name: str) -> Value:
    view = lookup.clients(inquiry.world, _keeper(inquiry)).get(inquiry.node(name))
    return read(view) if view is not None else None


def _notified(inquiry: Inquiry, subject: str) -> int | None:
    """The number of events of one client, or of all."""
    inquiry.subject(subject)
    service = subject if subject in inquiry.services() else _keeper(inquiry)
    views = lookup.clients(inquiry.world, service).items()
    found = [view.notifications for name, view in views if subject in (service, name)]
    return sum(found) if found else None


def _lock_holder(inquiry: Inquiry, path: str) -> str | None:
    return placed_client(inquiry.world, _keeper(inquiry), "lock-holder", _path(path)) or None


def _believers(inquiry: Inquiry, path: str) -> Nodes:
    _path(path)
    views = lookup.clients(inquiry.world, _keeper(inquiry)).items()
    return Nodes(tuple(name for name, view in views if _believes(view, path)))


def _believes(view: KeeperClientView, path: str) -> bool:
    return any(recipe.path == path and recipe.state in ("held", "leading") for recipe in view.recipes)


ANSWERS: dict[str, Answer] = {
    "znode": _exists,
    "data": partial(_of_znode, lambda znode: _plain(znode.data)),
    "version": partial(_of_znode, lambda znode: znode.version),
    "children": partial(_of_znode, lambda znode: len(znode.children)),
    "resource": _resource,
    "zxid": partial(_of_servers, max, lambda state: state.tree.last_zxid.number),
    "logged": partial(_of_servers, max, lambda state: state.zab.state.last_logged.number),
    "zab-epoch": partial(_of_servers, max, lambda state: state.zab.state.current_epoch),
    "sessions": partial(_of_servers, max, lambda state: len(state.tree.sessions)),
    "watches": partial(_of_servers, sum, lambda state: len(state.watches.listed())),
    "expired": partial(_of_ledger, lambda ledger: ledger.expired),
    "rejected": partial(_of_ledger, lambda ledger: ledger.rejected),
    "overwritten": partial(_of_ledger, lambda ledger: ledger.overwritten),
    "session": partial(_of_client, lambda view: view.state),
    "server-of": partial(_of_client, lambda view: view.server or None),
    "notified": _notified,
    "lock-holder": _lock_holder,
    "believers": _believers,
}

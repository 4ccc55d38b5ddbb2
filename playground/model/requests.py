"""Client requests: the module `verbs` of each system has a table `REQUESTS`, keyed by the type of the request.

A system's verbs import its algorithm's commands, so they are loaded when one of its sentences is first read or written.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from importlib import import_module
from typing import Any, NamedTuple

import msgspec

from algorithms import kv
from algorithms.machine import Record, counted
from playground.io import as_literal
from playground.model.catalogue import all_forms, cached_per_language, command_packages
from playground.model.values import Ask, Command, Group, Named, OnNodes, PluginRequest, Several


def done(value: kv.Value) -> kv.Value:
    """`answer()` for a request that returns nothing."""
    return "done"


def its_value(value: kv.Value) -> kv.Value:
    """`answer()` for a request that returns a value; None if nothing was found."""
    return value


class Received(NamedTuple):
    """The data that a subscription, such as `consume`, has received since an earlier point."""

    total: int
    """The number of items since the subscription started."""
    text: str
    """The new items, as in `2 records: ...`."""
    is_from_command: bool = False
    """Whether a command, and not only a workload, wrote any of the new items."""
    latest_at: int = 0
    """When the last item was received (us)."""


class Request(NamedTuple):
    verb: str
    """The words that the request begins with; also its name in reports and histories."""
    write: Callable[[Any], str]
    """Writes the sentence, without its service and client."""
    nodes: str = ""
    """The field that holds nodes: a name, a selector or several. Names given by a scenario are replaced there."""
    resolve: Callable[[Any, Any], Record] | None = None
    """(request, `Resolution`): replaces the request's selectors by names. Raises BadInput."""
    is_about_nodes: bool = False
    """Whether `it` means the nodes of `nodes` afterwards."""
    makes_node: bool = False
    """Whether the node is created if it does not exist."""
    picks_client: bool = False
    """Whether `Requests.resolve` chooses the client if the command names none."""
    read_in: Callable[[Any, Any], Record] | None = None
    """(request, session): reads the request's input from a file on this machine, before the request is recorded."""
    needs_input: Callable[[Any], bool] | None = None
    """Whether the request reads the run's input file."""
    check_input: Callable[[str], None] | None = None
    """Raises BadInput if the request could not read the file at this path."""
    returned: Callable[[Any, Record, Any], str] | None = None
    """(request, outcome, session): a sentence for the report, such as whether a file came back unchanged."""
    warns: bool = False
    """Whether that sentence is a warning."""
    with_client: Callable[[Any, str], str] | None = None
    """(request, client): the sentence, if the request names its client itself; otherwise empty."""
    answer: Callable[[kv.Value], kv.Value] = done
    """Converts the value of a success for `answer()`."""
    is_intact: Callable[[Any, Record, Any], bool] | None = None
    """(request, outcome, session), for a request that reads a file back: whether its SHA-256 is the stored one."""
    check_count: Callable[[int, Any, Any], None] | None = None
    """(count, `ServiceSpec`, `Resolution`): raises BadInput if the request cannot be given so many times now."""
    received: Callable[[Any, int, int], Received] | None = None
    """(service's ledger, request id, items to skip), for a subscription: what it has received so far."""
    is_administrative: bool = False
    """Whether it is an operator's change to the cluster. Its step then fails unless the change takes effect."""


_SAID = Request("", lambda request: " ".join((request.verb, *map(as_literal, request.arguments))), answer=its_value)


def _write_several(several: Several) -> str:
    action, noun = verb_of(several.request).split()
    return f"{action} {counted(several.count, noun)}"


_SEVERAL = Request("", _write_several, picks_client=True)


@cached_per_language
def request_of(kind: type[Record]) -> Request | None:
    """The row for this type of request; None if no command makes such a request."""
    if kind is PluginRequest:
        return _SAID
    if kind is Several:
        return _SEVERAL
    for package in sorted(command_packages(), key=lambda name: not _is_loaded(name)):
        found: Request | None = _verbs(package).REQUESTS.get(kind)
        if found is not None:
            return found
    return None


def _verbs(package: str) -> Any:
    return import_module(all_forms()[package].verbs)


def _is_loaded(package: str) -> bool:
    """Whether the package's verbs are loaded. Those that are loaded are searched first, to avoid loading others."""
    return all_forms()[package].verbs in sys.modules


def verb_of(request: Record) -> str:
    """The words that the request begins with; the name of its type if no command makes such a request."""
    if isinstance(request, PluginRequest):
        return request.verb
    row = request_of(type(single_of(request)))
    return row.verb if row is not None else type(request).__name__


def single_of(request: Record) -> Record:
    """The request that `Several` repeats; any other request as it is."""
    return request.request if isinstance(request, Several) else request


def is_several(command: Command | None) -> bool:
    """Whether the command has a count, as `add 2 nodes` has."""
    return isinstance(command, Ask) and isinstance(command.request, Several)


def repetitions(command: Command) -> tuple[Command, ...]:
    """`add node` twice for `add 2 nodes`; any other command alone."""
    if not (isinstance(command, Ask) and isinstance(command.request, Several)):
        return (command,)
    single = msgspec.structs.replace(command, request=command.request.request)
    return (single,) * command.request.count


def nodes_of(request: Record) -> Group:
    """The nodes that the request names, if any."""
    row = request_of(type(request))
    if row is None or not row.nodes:
        return ()
    named = getattr(request, row.nodes)
    if isinstance(named, str):
        return (Named(named),)
    return named if isinstance(named, tuple) else (named,)


def as_node_shutdown(command: Command) -> OnNodes | None:
    """A `shut down` that names no service or client, as the fault of the whole node; None for any other command."""
    if isinstance(command, Ask) and not (command.service or command.client) and verb_of(command.request) == "shut down":
        return OnNodes("shut down", nodes_of(command.request))
    return None


def with_nodes(request: Record, nodes: Group) -> Record:
    """A copy of the request with these nodes in place of its own."""
    row = request_of(type(request))
    assert row is not None, f"{request} names no nodes."
    before = getattr(request, row.nodes)
    if isinstance(before, tuple):
        return msgspec.structs.replace(request, **{row.nodes: nodes})
    first = nodes[0]
    if isinstance(before, str):
        return msgspec.structs.replace(request, **{row.nodes: first.name if isinstance(first, Named) else before})
    return msgspec.structs.replace(request, **{row.nodes: first})

"""Finds the requests that one key press sends to several services, so that the event log has one line for them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import takewhile
from typing import NamedTuple

from algorithms import kv
from playground.io import visible
from playground.language import ADD_NODE, REMOVE_NODE
from playground.model import Ask, names_in, nodes_of, verb_of
from playground.system_api import column_of
from playground.text import listed
from tui.live.live import LiveRun

MEMBERSHIP_CHANGES = {ADD_NODE: "add {nodes} to {services}", REMOVE_NODE: "remove {nodes} from {services}"}


class JointRequest(NamedTuple):
    """Consecutive requests of one instant that have one purpose."""

    size: int
    text: str


def joint_request(run: LiveRun, asks: Sequence[Ask]) -> JointRequest | None:
    """Summarize the first request together with those that belong to it. Return None if it stands alone."""
    first = asks[0]
    if change := MEMBERSHIP_CHANGES.get(verb_of(first.request)):
        joint = [first, *takewhile(lambda ask: _completes_change(first, ask), asks[1:])]
        nodes = listed(list(names_in(nodes_of(first.request))))
        clause = change.format(nodes=nodes, services=_titles(run, joint))
        text = f"Asked to {clause}."
    elif isinstance(first.request, kv.Put):
        joint = list(_same_operation(run, first.request.key, asks))
        value = kv.text_of(first.request.value)
        text = f"{first.client} writes {first.request.key} = {value} to {_titles(run, joint)}."
    elif isinstance(first.request, kv.Get):
        joint = list(_same_operation(run, first.request.key, asks))
        text = f"{first.client} reads {first.request.key} from {_titles(run, joint)}."
    else:
        return None
    return JointRequest(len(joint), visible(text)) if len(joint) > 1 else None


def _completes_change(change: Ask, ask: Ask) -> bool:
    """Return whether a request makes the same change in another service, directly or by reassigning replicas."""
    if ask.service == change.service:
        return False
    if verb_of(ask.request) in MEMBERSHIP_CHANGES:
        return ask.request == change.request
    return bool(nodes_of(ask.request))


def _same_operation(run: LiveRun, key: str, asks: Sequence[Ask]) -> Iterator[Ask]:
    """Yield the first requests that read the key or write the same value: from one client, and one for each service."""
    specs = {spec.name: spec for spec in run.session.spec.services}
    purposes = set()
    for ask in asks:
        spec = specs.pop(ask.service or "", None)
        column = column_of(run.session.world, spec, key) if spec else None
        operation = column.operation(ask) if column else None
        if operation is None:
            return
        purposes.add((ask.client, operation.written))
        if len(purposes) > 1:
            return
        yield ask


def _titles(run: LiveRun, asks: Sequence[Ask]) -> str:
    services = dict.fromkeys(ask.service for ask in asks if ask.service)
    return listed([run.monitor.title(service) for service in services])

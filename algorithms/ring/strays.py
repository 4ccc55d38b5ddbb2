"""Strays: keys that a node holds but does not own, because it took a write for another node, or the ring has changed.

A node sends a stray to each of the key's homes. It erases its own copy only when all of them have confirmed, under the
present table, that they have exactly this state on disk. Erasing earlier could destroy the last copy: a home may have
the key from an older write only, or lose its owner's role before it has saved anything.
"""

from __future__ import annotations

from collections import deque

from algorithms.ring import rules
from algorithms.ring.anti_entropy import MAX_KEYS
from algorithms.ring.exchange import Handover, Parcel
from algorithms.ring.messages import FetchKeys, KeysFetched
from algorithms.ring.state import State
from algorithms.ring.versions import Versions, weight

EXCHANGE = 0
"""The exchange's number in messages that carry strays. Those of anti-entropy count from 1."""
LONGEST_WAIT = 4_000_000
"""The longest time before an unconfirmed message is sent again (us)."""


def start(state: State) -> None:
    """Set the first timer to a random time, so that the nodes do not all send at once."""
    state.set_timer("strays", 0, state.settings.hint_interval)


def hand_over(state: State) -> None:
    """Send strays to those of their homes that seem to be alive and have not confirmed them."""
    state.set_timer("strays", state.settings.hint_interval)
    strays = state.ownership.strays_to_send()
    if state.handover.ring is not state.ring:
        state.handover = Handover(state.ring, state.handover.step)
        if strays:
            state.explain(rules.STRAYS, count=len(strays))
    handover = state.handover
    handover.queues = {}
    if not strays and not handover.parcels:
        return
    for key in strays:
        for home in _lacking(state, key):
            handover.queues.setdefault(home, deque()).append(key)
    for home in sorted({**handover.queues, **handover.parcels}):
        if state.is_alive(home):
            _send_if_due(state, home)


def confirmed(state: State, source: str, message: KeysFetched) -> None:
    """A home has a parcel on disk. Erase the keys that no home lacks now, and send the next parcel."""
    handover = state.handover
    parcel = handover.parcels.get(source)
    if parcel is None or parcel.number != message.step or handover.ring is not state.ring:
        return
    del handover.parcels[source]
    for key, versions in parcel.sent.items():
        handover.confirmed.setdefault(key, {})[source] = versions
    _erase(state, [key for key in parcel.sent if not _lacking(state, key)])
    _send_if_due(state, source)


def _erase(state: State, keys: list[str]) -> None:
    for key in keys:
        state.drop(key)
        state.handover.confirmed.pop(key, None)
    if keys:
        state.explain(rules.STRAYS_ERASED, count=len(keys))


def _lacking(state: State, key: str) -> list[str]:
    """The homes that have not confirmed the key's present state.

    If this node has become a home meanwhile, it is always among them, so it never erases a key of its own.
    """
    confirmed = state.handover.confirmed.get(key, {})
    held = state.storage.get(key)
    return [home for home in state.homes(key) if confirmed.get(home) != held]


def _send_if_due(state: State, home: str) -> None:
    """Send the next parcel to this home, or the last one again if it is time."""
    parcel = state.handover.parcels.get(home)
    if parcel is None:
        sent = _next_keys(state, home)
        if sent:
            state.handover.step += 1
            parcel = Parcel(state.handover.step, sent, state.settings.hint_interval, state.now)
            state.handover.parcels[home] = parcel
            _send(state, home, parcel)
    elif parcel.again_at <= state.now:
        parcel.sent_again(state.now, LONGEST_WAIT)
        _send(state, home, parcel)


def _next_keys(state: State, home: str) -> dict[str, Versions]:
    """The next keys of the home's queue that fit into a message; at least one, if there is any."""
    queue = state.handover.queues.get(home, ())
    chosen: dict[str, Versions] = {}
    size = 0
    while queue and len(chosen) < MAX_KEYS:
        versions = state.storage.get(queue[0])
        size += weight(versions)
        if chosen and size > state.settings.transfer_chunk:
            break
        key = queue.popleft()
        if key in state.ownership.strays and state.handover.confirmed.get(key, {}).get(home) != versions:
            chosen[key] = versions
    return chosen


def _send(state: State, home: str, parcel: Parcel) -> None:
    keys = tuple(parcel.sent)
    versions = tuple(parcel.sent.values())
    state.send(home, FetchKeys(state.ring.epoch, EXCHANGE, parcel.number, (), keys, versions))

"""The entry that an etcd member must commit and apply after each start, before it accepts clients (`publishV3`).

The entry follows everything that was committed before the start, so a member that has applied it has caught up. A
proposal that is lost, or whose entry arrives inside a snapshot, is repeated only after the request timeout.
"""

from __future__ import annotations

from algorithms.machine import CancelTimer, Record, Send, SetTimer
from algorithms.raft.etcd import EtcdServer, request_timeout
from algorithms.raft.rafthttp import Streams
from algorithms.raft.replication import append_entry
from algorithms.replicated.messages import Publish

TIMER = "publish"


class Published(Record, frozen=True):
    """From a member to itself: it has applied its own entry. This arrives after the disk writes and the queued work."""


class Publisher:
    """One member's attempts to publish itself."""

    def __init__(self, state: EtcdServer, streams: Streams) -> None:
        self._state = state
        self._streams = streams
        self._entry: Publish | None = None
        """The entry of the current attempt; None if there is no attempt."""
        self._is_proposed = False

    def start_attempt(self) -> None:
        """Start the first attempt, or replace one that has timed out."""
        state = self._state
        self._entry = Publish(state.name, state.now + state.wall_offset)
        self._is_proposed = False
        timeout = request_timeout(state.settings.election_timeout_shortest)
        state.effects.append(SetTimer(TIMER, timeout, timeout))

    def propose_if_possible(self) -> None:
        """Propose the entry once a leader is known.

        A follower also waits for the leader's stream. etcd would post the proposal without one, but ours would be lost.
        """
        state = self._state
        if self._entry is None or self._is_proposed or state.leader is None:
            return
        if state.leading is not None:
            self._is_proposed = True
            take_publish(state, state.name, self._entry)
        elif self._streams.can_send_to(state.leader):
            self._is_proposed = True
            state.pass_on(state.leader, self._entry)

    def applied(self, entry: Publish) -> None:
        """End the attempt if the entry is its own, and not that of another member, attempt or incarnation."""
        if entry == self._entry:
            self._entry = None
            self._state.effects += [CancelTimer(TIMER), Send(self._state.name, Published())]


def take_publish(state: EtcdServer, source: str, message: Publish) -> None:
    """Append a member's entry, or forward it to the leader. A leader that is transferring leadership drops it."""
    if state.leading is None:
        if state.leader is not None:
            state.pass_on(state.leader, message)
    elif state.leading.transfer is None:
        append_entry(state, state.leading, message)

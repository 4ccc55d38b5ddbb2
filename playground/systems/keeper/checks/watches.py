"""Checks that clients get a watch event before they see a newer state (Hunt, Konar, Junqueira, Reed 2010, 2.1 and 2.3).

A watch is active from the zxid of the reply that set it. If a client gets a reply with a later zxid than that of a
change before it gets the event, the event is late or lost. Two cases are no violations: a one-time watch may miss a
znode that was created and deleted while its client was disconnected, and a client gets no events of znodes that it may
not read. Such a hidden change uses up a one-time watch at the server. The client does not know that, and sets the watch
again at its next server, which may then report the old change.
"""

from bisect import bisect_right
from collections.abc import Callable, Iterable

from algorithms.keeper.commands import (
    AddWatch,
    Exists,
    GetChildren,
    GetData,
    RemoveWatches,
    RemoveWatchesOfKinds,
    WatchMode,
)
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import EventType, Reply, WatchEvent
from algorithms.keeper.tree.paths import is_below
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Record
from playground.checks import Findings, Lead
from playground.systems.keeper.checks.access import AccessRules, event_words
from playground.systems.keeper.checks.names import WATCHES
from playground.systems.keeper.checks.sequence import Changes, Sequence

DATA = frozenset((EventType.NODE_CREATED, EventType.NODE_DATA_CHANGED, EventType.NODE_DELETED))
FIRES: dict[str, frozenset[EventType]] = {
    "data": DATA,
    "exists": DATA,
    "child": frozenset((EventType.NODE_CHILDREN_CHANGED, EventType.NODE_DELETED)),
    "persistent": frozenset(EventType),
    "persistent_recursive": DATA,
}
STAYS = {WatchMode.PERSISTENT: "persistent", WatchMode.PERSISTENT_RECURSIVE: "persistent_recursive"}
ONE_TIME = "data", "exists", "child"
NOTHING = Changes()
AWAY = -1
"""A persistent watch with this zxid is active from the next reply on."""


class WatchRules:
    """Checks the watches of one service's clients. `events` counts watch events.

    `leads` takes a client and the zxid of a change, and says where the event of that change should have been sent.
    """

    def __init__(
        self,
        sequence: Sequence,
        findings: Findings,
        access: AccessRules,
        leads: Callable[[str, int], tuple[Lead, ...]] = lambda client, zxid: (),
    ) -> None:
        self._sequence = sequence
        self._findings = findings
        self._access = access
        self._leads = leads
        self._watches: dict[str, dict[tuple[str, str], int]] = {}
        """By client: the kind and path of each watch, with the zxid since which it is active."""
        self._silenced: dict[str, dict[tuple[str, str], None]] = {}
        """By client: the watches that it still has, although a hidden change has used them up."""
        self._away: set[str] = set()
        """Clients that have a new connection and no reply on it yet."""
        self._received: dict[str, dict[tuple[EventType, str, int], None]] = {}
        """By client: the events that arrived on this connection while it had persistent watches."""
        self.events = 0

    def forget(self, client: str) -> None:
        """Forget the watches of a session that has ended."""
        self._watches.pop(client, None)
        self._silenced.pop(client, None)
        self._received.pop(client, None)

    def begun(self, client: str) -> None:
        """Take a new connection, on which the client sets its watches again."""
        self._away.add(client)
        self._received.pop(client, None)
        for key in self._watches.get(client, {}):
            if key[0] in STAYS.values():
                self._watches[client][key] = AWAY

    def may_be_missed(self, client: str, event: WatchEvent) -> bool:
        """Whether the event may tell of a change that happened before the client's present connection."""
        return client in self._away and event.mode is WatchMode.STANDARD

    # ------------------------------------------------------------ events and replies

    def event(self, client: str, event: WatchEvent) -> None:
        """Take a watch event that the client received."""
        self.events += 1
        watches = self._watches.get(client, {})
        zxid = event.zxid.number
        if any(kind in STAYS.values() for kind, _ in watches):
            # One event serves all watches of the client that wait for it.
            self._received.setdefault(client, {})[event.event, event.path, zxid] = None
        if event.mode is not WatchMode.STANDARD:
            if not self._happened(event.event, event.path, zxid):
                self._unfounded(client, event, "that transaction made no such change")
            return
        silenced = self._silenced.get(client, {})
        fired = _fired_by(event, watches)
        revived = _fired_by(event, silenced)
        is_old = revived and client in self._away
        if fired and not is_old and not any(self._first(key, watches[key]) <= zxid for key in fired):
            self._unfounded(client, event, "there was no change since it set the watch")
        for key in fired:
            del watches[key]
        for key in revived:
            del silenced[key]

    def _unfounded(self, client: str, event: WatchEvent, why: str) -> None:
        what = f"{client} got {event_words(event.event, event.path)} at {event.zxid}"
        self._findings.add(WATCHES, f"{what}, but {why}", (client,))

    def pong(self, client: str, zxid: int) -> None:
        """Take a pong. The client will not ask for the changes up to it, so a later login cannot reveal hidden ones."""
        for key, since in tuple(self._watches.get(client, {}).items()):
            if key[0] in ONE_TIME and self._first(key, since) <= zxid and self._is_hidden(client, key, since, zxid):
                self._silence(client, key)

    def _happened(self, event: EventType, path: str, zxid: int) -> bool:
        changes = self._sequence.changes.get(path, NOTHING)
        return any(
            at == zxid and what is event
            for at, what in zip(reversed(changes.zxids), reversed(changes.events), strict=True)
        )

    def reply(self, client: str, operation: Record, reply: Reply) -> None:
        """Take a reply: check which events should have arrived before it, and record the watch that it sets."""
        zxid = reply.zxid.number
        watches = self._watches.get(client)
        if watches:
            self._check_events(client, watches, zxid)
        self._away.discard(client)
        match operation:
            case GetData(path, True) if reply.error is Error.OK:
                self._set(client, "data", path, zxid)
            case Exists(path, True) if reply.error is Error.OK:
                self._set(client, "exists" if reply.is_missing else "data", path, zxid)
            case GetChildren(path, True) if reply.error is Error.OK:
                self._set(client, "child", path, zxid)
            case AddWatch(path, mode) if reply.error is Error.OK and mode in STAYS:
                self._set(client, STAYS[mode], path, zxid)
            case RemoveWatches(path):
                self._remove(client, FIRES, path)
            case RemoveWatchesOfKinds(path, kinds):
                self._remove(client, kinds, path)

    def _set(self, client: str, kind: str, path: str, zxid: int) -> None:
        self._watches.setdefault(client, {})[kind, path] = zxid
        self._silenced.get(client, {}).pop((kind, path), None)

    def _remove(self, client: str, kinds: Iterable[str], path: str) -> None:
        for kind in kinds:
            self._watches.get(client, {}).pop((kind, path), None)
            self._silenced.get(client, {}).pop((kind, path), None)

    def _silence(self, client: str, key: tuple[str, str]) -> None:
        del self._watches[client][key]
        self._silenced.setdefault(client, {})[key] = None

    # ------------------------------------------------------------ missing events

    def _check_events(self, client: str, watches: dict[tuple[str, str], int], zxid: int) -> None:
        for key, since in tuple(watches.items()):
            kind, path = key
            if since == AWAY:
                watches[key] = zxid
            elif kind in STAYS.values():
                self._check_persistent(client, kind, path, since, zxid)
                watches[key] = max(since, zxid)
            elif self._first(key, since) <= zxid:
                if kind == "exists" and client in self._away and self._sequence.held(path, zxid) is None:
                    watches[key] = zxid  # The znode was created and deleted while the client was disconnected.
                elif self._is_hidden(client, key, since, zxid):
                    self._silence(client, key)
                else:
                    del watches[key]
                    self._missing(client, kind, zxid, self._sequence.changes[path], self._place(key, since))

    def _is_hidden(self, client: str, key: tuple[str, str], since: int, zxid: int) -> bool:
        """Whether an ACL may have kept the client from learning of the change that has fired this watch."""
        path = key[1]
        place = self._place(key, since)
        changes = self._sequence.changes[path]
        event = changes.events[place]
        at = changes.zxids[place]
        if client in self._away and self._access.was_hidden(client, path, at, zxid):
            return True  # The next server goes by the ACL that the znode has when the watch is set again.
        return not self._access.must_be_notified(client, event, path, at)

    def _missing(self, client: str, kind: str, zxid: int, changes: Changes, place: int) -> None:
        event = changes.events[place]
        path = changes.paths[place]
        at = changes.zxids[place]
        what = f"{client} got a reply at {zxid_of(zxid)} before {event_words(event, path)}"
        sentence = f"{what}, which its {kind.replace('_', ' ')} watch should have fired at {zxid_of(at)}"
        self._findings.add(WATCHES, sentence, (client,), leads=self._leads(client, at))

    def _first(self, key: tuple[str, str], since: int) -> int:
        """The zxid of the first change after `since` that fires this watch; a very large number if there is none."""
        place = self._place(key, since)
        return self._sequence.changes[key[1]].zxids[place] if place >= 0 else 1 << 62

    def _place(self, key: tuple[str, str], since: int) -> int:
        """The index of that change among those of the path; -1 if there is none."""
        kind, path = key
        changes = self._sequence.changes.get(path, NOTHING)
        for place in range(bisect_right(changes.zxids, since), len(changes.zxids)):
            if changes.events[place] in FIRES[kind]:
                return place
        return -1

    def _check_persistent(self, client: str, kind: str, path: str, since: int, zxid: int) -> None:
        recursive = kind == "persistent_recursive"
        changes = self._sequence.all_changes if recursive else self._sequence.changes.get(path, NOTHING)
        received = self._received.get(client, {})
        for place in range(bisect_right(changes.zxids, since), bisect_right(changes.zxids, zxid)):
            event = changes.events[place]
            where = changes.paths[place]
            at = changes.zxids[place]
            matches = event in FIRES[kind] and (is_below(where, path) if recursive else where == path)
            if (
                matches
                and (event, where, at) not in received
                and self._access.must_be_notified(client, event, where, at)
            ):
                self._missing(client, kind, zxid, changes, place)


def _fired_by(event: WatchEvent, watches: Iterable[tuple[str, str]]) -> list[tuple[str, str]]:
    return [key for key in watches if key[1] == event.path and event.event in FIRES[key[0]]]

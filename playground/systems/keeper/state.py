"""What a keeper looks like now, and when it counts as settled."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from algorithms.keeper.client.commands import FENCED
from algorithms.keeper.client.java import JavaClient
from algorithms.keeper.errors import Error
from algorithms.keeper.machine import KeeperMachine
from algorithms.keeper.zab.state import State
from algorithms.keeper.zookeeper import ZooKeeperMachine
from algorithms.keeper.zxid import ZERO
from algorithms.machine import Ok
from nodes.world import World
from playground.cluster import Probe
from playground.health import (
    CANDIDATE,
    ELECTED,
    FOLLOWER,
    LEADER,
    WHOLE,
    Cause,
    ElectionState,
    Heading,
    Hop,
    Member,
    Missing,
    Past,
    Reason,
    Voter,
    missing_among,
)
from playground.systems.keeper import lookup
from playground.text import lasting

if TYPE_CHECKING:
    from playground.model import ServiceSpec
    from playground.system_api import Running

ANSWERS = (
    Error.NONODE, Error.NODEEXISTS, Error.BADVERSION, Error.NOTEMPTY, Error.NOCHILDRENFOREPHEMERALS, Error.NOAUTH,
    Error.INVALIDACL, Error.BADARGUMENTS, Error.RUNTIMEINCONSISTENCY, Error.NOWATCHER,
)  # fmt: skip
"""Errors with which a healthy ensemble answers."""
DOWN = "down"
"""The state of a server that has stopped working, and has yet to exit."""


class KeeperState(ElectionState):
    """Zab's leader serves only after it has synchronised a quorum."""

    title = "the keeper"
    blocking = ("lock", "elect", "barrier enter", "barrier leave", "dequeue")
    refusals = (*(error.name for error in ANSWERS), FENCED)
    timer = "zab silence"
    term_noun = "epoch"
    quorum_noun = "quorum"
    outsider = "is an observer, which has no vote"
    can_add_voters = False

    @classmethod
    def heading_with(cls, settings: Any) -> Heading | None:
        return Heading("Keeper", "ZooKeeper")

    @classmethod
    def member(cls, machine: Any) -> Member | None:
        if not isinstance(machine, KeeperMachine):
            return None
        zab = machine.state.zab
        return Member(
            lookup.role_of(machine.state), zab.state.current_epoch, zab.state.last_committed.number, zab.leads
        )

    @classmethod
    def mark(cls, machine: KeeperMachine) -> object:
        state = machine.state.zab.state
        return state.leading is not None and state.phase == "broadcast"

    @classmethod
    def with_role(cls, members: Mapping[str, Member], role: str) -> tuple[str, ...]:
        """A `leader` may broadcast, a `leading` server may not yet."""
        found = super().with_role(members, lookup.ROLES.get(role, role))
        return tuple(name for name in found if role != "leader" or members[name].leads)

    @classmethod
    def inputs(cls, machine: Any) -> object:
        client = getattr(machine, "client", machine)
        if isinstance(client, JavaClient):
            return client.state.status, client.state.connection
        return super().inputs(machine), isinstance(machine, KeeperMachine) and machine.state.has_stopped

    @property
    def _is_zookeeper(self) -> bool:
        return self.world.transport is not None and self.service in self.world.transport.services

    @property
    def _awaits_retransmission(self) -> bool:
        """Whether every quorum that could elect a leader needs a connection that is in TCP's backoff."""
        if self.world.transport is None:
            return False
        stalled = {
            frozenset((link.source, link.target)) for link in self.world.transport.links_in_backoff(self.service)
        }
        for name in self.eligible:
            connected = [peer for peer in self.reached(name) if frozenset((name, peer)) not in stalled]
            if self.has_quorum(connected):
                return False
        return bool(stalled)

    @property
    def _sync_timeout(self) -> str:
        return f"syncLimit ticks: {lasting(self.settings.sync_limit * self.settings.tick_time)}"

    def _is_exiting(self, name: str) -> bool:
        machine = self.world.machine(name, self.service)
        return isinstance(machine, ZooKeeperMachine) and machine.state.has_stopped

    @property
    def contacts(self) -> Mapping[str, str]:
        return {} if self._is_zookeeper else super().contacts

    def why_down(self, is_read: bool) -> Mapping[str, Cause]:
        if self.leader and self._is_exiting(self.leader):
            return {WHOLE: Cause(Reason.LEADER_LOST, (Missing(self.leader, DOWN),))}
        causes = super().why_down(is_read)
        match causes.get(WHOLE):
            case Cause(Reason.LEADER_LOST, [old]) as cause if self._is_zookeeper and not self.servers.refuses(old.node):
                return {WHOLE: replace(cause, timeout=self._sync_timeout)}
            case Cause(Reason.LEADER_LOST | Reason.ELECTION) if self._awaits_retransmission:
                return {WHOLE: Cause(Reason.TCP_BACKOFF)}
        return causes

    @classmethod
    def pending_hops(cls, timeline: Past, client: str) -> list[Hop]:
        """Return the hop to the one server that the client is using."""
        machine = lookup.client_of(timeline.servers.world, client, timeline.servers.service)
        if machine is None or not machine.state.server:
            return []
        return [(client, machine.state.server)]

    def why_stranded(self, client: str) -> Cause | None:
        machine = lookup.client_of(self.world, client, self.service)
        if not isinstance(machine, JavaClient) or not self.servers.runs(client) or machine.state.status == "closed":
            return None
        own = machine.state
        servers = self.servers
        if not own.connection or servers.refuses(own.server):
            return Cause(Reason.RECONNECTING)
        if self._is_exiting(own.server):
            return Cause(Reason.OWN_SERVER_LOST, (Missing(own.server, DOWN),))
        if not servers.talk(client, own.server):
            reading = f"2/3 of the session timeout: {lasting(2 * own.timeout // 3)}"
            timeout = reading if own.is_up else f"connection timeout: {lasting(own.connect_timeout)}"
            return Cause(Reason.OWN_SERVER_LOST, missing_among(servers, [own.server], [client]), timeout=timeout)
        if not own.is_up:
            return Cause(Reason.RECONNECTING)
        if self.leader not in ("", own.server) and not servers.talk(own.server, self.leader):
            missing = missing_among(servers, [own.server], [self.leader])
            return Cause(Reason.OWN_SERVER_LOST, missing, timeout=self._sync_timeout)
        return None

    def _not_following(self, present: Sequence[str]) -> list[str]:
        """Include the servers that are still electing or synchronizing, because they serve no clients."""
        return [name for name in present if self.everyone[name].leader != self.leader]

    @property
    def unsettled(self) -> str:
        return unrest(self.world, self.service)

    def voter(self, machine: KeeperMachine) -> Voter:
        state = machine.state.zab.state
        role = _role(state)
        quorums = ((state.voters, len(state.voters) // 2 + 1),)
        if state.leading is not None:
            votes = len(state.leading.voters_acked(state.name, state.voters))
        else:
            votes = sum(vote.leader == state.name for vote in state.electing.received.values())
        return Voter(
            role=role,
            term=state.current_epoch,
            aim=state.leading.epoch if state.leading is not None and state.leading.epoch else state.accepted_epoch + 1,
            leader=state.leader if state.phase == "broadcast" else None,
            votes=votes,
            committed=state.last_committed.number,
            to_win=quorums,
            to_commit=quorums,
            stored=state.last_logged.number,
        )


def _role(state: State) -> str:
    if state.leading is not None:
        return LEADER if state.phase == "broadcast" else ELECTED
    return CANDIDATE if state.role == "looking" and state.votes else FOLLOWER


def unrest(world: World, service: str) -> str:
    """The first thing that is not settled yet, as a clause; empty if everything is."""
    states = lookup.servers(world, service)
    leaders = KeeperState.with_role(KeeperState.members_in(world, service), "leader")
    if not leaders:
        return "there is no leader with a quorum"
    if len(leaders) > 1:
        return f"{leaders[0]} and {leaders[1]} both lead"
    for name, state in states.items():
        if not state.zab.serves:
            return f"{name} is {lookup.role_of(state)}"
    lead = states[leaders[0]]
    for name, state in states.items():
        if state.tree.last_zxid < lead.tree.last_zxid:
            return f"{name} has applied less than {leaders[0]}"
    return _waiting(world, service)


def _waiting(world: World, service: str) -> str:
    """The first client without a server that has a quorum. A client that waits for a lock counts as settled."""
    views = lookup.clients(world, service).items()
    unsettled = ("connecting", "suspended", "read_only")
    return next((f"{name} is {view.state}" for name, view in views if view.state in unsettled), "")


RETRY = 500_000
"""Virtual time after which the test write is tried again (us)."""
LOOK = 50_000
"""The minimum virtual time between two checks (us)."""


class KeeperSettling:
    """Waits until a leader broadcasts, a new write is on every server, and every client is connected."""

    def __init__(self, session: Running, service: str) -> None:
        self._session = session
        self._service = service
        self._written = False
        self._reached = ZERO
        self._probe = Probe(session, service, RETRY)
        self._looked_at = -LOOK
        self._unrest = ""

    def look(self) -> str | None:
        world = self._session.world
        if world.now < self._looked_at + LOOK:
            return None
        self._looked_at = world.now
        if not self._written:
            self._write()
            return None
        self._unrest = self._missing() or self._session.state(self._service).unsettled
        return None if self._unrest else "a leader was broadcasting, and a new write was on every server"

    def begin_overtime(self, spec: ServiceSpec) -> int:
        """The servers give up on a leader and elect another, and then the clients find a server again."""
        settings: Any = spec.settings
        client: Any = spec.client
        giving_up = (settings.init_limit + settings.sync_limit) * settings.tick_time
        election = 2 * (settings.notification_timeout_longest + settings.finalize_wait)
        connecting = client.session_timeout + client.connect_timeout + 2 * client.backoff_longest
        return int(giving_up + election + connecting + RETRY)

    def _write(self) -> None:
        world = self._session.world
        if (outcome := self._probe.ask(f"create /settled-{world.now}")) is not None:
            self._written = isinstance(outcome, Ok)
            state = lookup.furthest(world, self._service)
            self._reached = state.tree.last_zxid if state is not None else ZERO

    def _missing(self) -> str:
        states = lookup.servers(self._session.world, self._service)
        behind = (name for name, state in states.items() if state.tree.last_zxid < self._reached)
        return next((f"{name} does not have the new write" for name in behind), "")

    def why_not(self) -> str:
        unrest = self._session.state(self._service).unsettled
        if not self._written:
            return f"no client request has succeeded{f': {unrest}' if unrest else ''}"
        return self._unrest or "no check has run"

"""A Zab server: how the machine that carries it calls it, and which rule takes which event.

The carrier opens each turn with `begin_turn`; Zab's effects go into the list given there. On disk are the cells
`zab epochs`, `zab snapshot` and `zab life`, and the journal `zab log`.

The timers are `zab notification` and `zab finalize` (election), `zab limit` (discovery, synchronisation), a leader's
`zab ping`, a learner's `zab silence`, and the two of the channels.
"""

from __future__ import annotations

from algorithms.channels.channels import Arrived, Happened
from algorithms.keeper import rules
from algorithms.keeper.settings import KeeperSettings
from algorithms.keeper.zab import election
from algorithms.keeper.zab.application import Application
from algorithms.keeper.zab.broadcast import (
    accept_proposal,
    ack,
    commit,
    hear,
    inform,
    leader_is_silent,
    ping,
    propose,
)
from algorithms.keeper.zab.discovery import (
    ack_epoch,
    begin_following,
    begin_leading,
    count_promises,
    follower_info,
    leader_info,
)
from algorithms.keeper.zab.election import leave
from algorithms.keeper.zab.history import deliver_up_to, install, read
from algorithms.keeper.zab.messages import (
    Ack,
    AckEpoch,
    AckNewLeader,
    Commit,
    Diff,
    Durable,
    FollowerInfo,
    Forwarded,
    Inform,
    LeaderInfo,
    NewLeader,
    Notification,
    PeerSegment,
    Ping,
    Pong,
    Propose,
    Snap,
    Trunc,
    UpToDate,
)
from algorithms.keeper.zab.state import LIFE, Following, LeaderState, Learner, State
from algorithms.keeper.zab.synchronisation import (
    ack_new_leader,
    count_acknowledgements,
    diff,
    new_leader,
    trunc,
    up_to_date,
)
from algorithms.keeper.zxid import Zxid
from algorithms.lives import Life
from algorithms.machine import Effect, Record, Save, Saved
from algorithms.units import MS


class Zab:
    """One server of `ensemble`; those in `settings.observers` never vote."""

    def __init__(
        self, name: str, ensemble: tuple[str, ...], settings: KeeperSettings, application: Application
    ) -> None:
        self.state = State(name, ensemble, settings, application)

    def begin_turn(self, now: int, effects: list[Effect]) -> None:
        """Begin a turn at local time `now` (us), whose effects are added to `effects`."""
        self.state.now = now
        self.state.effects = effects
        self.state.channels.begin_turn(now, effects)

    # ------------------------------------------------------------ for the application

    @property
    def leads(self) -> bool:
        """Whether this server leads an established epoch, so that it may broadcast."""
        return self.state.leading is not None and self.state.phase == "broadcast"

    @property
    def serves(self) -> bool:
        """Whether this server leads, or is synchronised with a leader."""
        return self.state.phase == "broadcast"

    def broadcast(self, txn: Record) -> Zxid | None:
        """Propose `txn`, which is delivered under the returned zxid or never.

        None: it never is, because this server had to step down.
        """
        leading = self.state.leading
        assert leading is not None, f"{self.state.name} broadcasts without leading"
        assert self.leads, f"{self.state.name} broadcasts in {self.state.phase}"
        return propose(self.state, leading, txn)

    def send_to_leader(self, message: Record) -> bool:
        """Send to the leader's application, in order with everything else that goes there. False without a leader."""
        state = self.state
        if self.leads:
            state.application.heard(state.name, message)
        elif state.following is not None and self.serves:
            state.send_to_leader(state.following, Forwarded(message), at_once=True)
        return self.serves

    def send_to_learner(self, name: str, message: Record) -> bool:
        """Send from the leader to a learner's application, in order with proposals and commits.

        False if this server does not lead, or the learner is not synchronised.
        """
        leading = self.state.leading
        learner = leading.learners.get(name) if leading is not None and self.leads else None
        if learner is None or learner.acked is None:
            return False
        self.state.channels.send(name, learner.connection, Forwarded(message), at_once=True)
        return True

    # ------------------------------------------------------------ events

    def start(self, saved: Saved) -> None:
        """Boot with what the last life has left on disk."""
        state = self.state
        last = saved.cell(LIFE)
        life = max((last.number if isinstance(last, Life) else 0) + 1, state.now // MS)
        state.effects.append(Save(LIFE, Life(life)))
        state.channels.start(life)
        read(state, saved)
        election.look(state)

    def owns(self, timer: str) -> bool:
        """Whether one of the carrier's timers is Zab's."""
        return timer.startswith("zab ")

    def on_timer(self, timer: str) -> None:
        """One of Zab's timers ran out, perhaps just after its purpose had ended."""
        state = self.state
        match timer:
            case "zab ping" if state.leading is not None:
                ping(state, state.leading)
            case "zab notification" if state.role == "looking":
                election.repeat(state)
            case "zab finalize" if state.role == "looking":
                self._elected(election.finalize(state))
            case "zab silence" if state.following is not None:
                leader_is_silent(state, state.following)
            case "zab limit" if state.phase in ("discovery", "synchronisation"):
                self._limit_reached()
            case "zab ping" | "zab notification" | "zab finalize" | "zab silence" | "zab limit":
                pass
            case _:
                self._happened(state.channels.on_timer(timer))

    def _limit_reached(self) -> None:
        """Discovery or synchronisation takes too long: look for a leader again, unless a history is being transferred.

        Over a narrow link, a transfer may take longer than any limit, and to start it again would take longer still. So
        while fragments arrive, the limit counts from the last one.
        """
        state = self.state
        leading = self.state.leading
        following = self.state.following
        ends = [(following.leader, following.connection)] if following is not None else []
        if leading is not None:
            ends += [(name, learner.connection) for name, learner in leading.learners.items() if learner.acked is None]
        ticks = state.settings.init_limit
        left = max((state.time_left(*end, ticks) for end in ends), default=0)
        if state.phase == "synchronisation" and left > 0:
            state.set_timer("limit", left)
        else:
            leave(state, rules.INIT_LIMIT.words(ticks=ticks, phase=state.phase))

    def receive(self, source: str, message: Record) -> bool:
        """Take a message; False if it is not Zab's."""
        state = self.state
        if type(message) is PeerSegment:
            self._happened(state.channels.receive(source, message.segment))
        elif type(message) is Notification:
            self._elected(election.notification(state, source, message))
        elif type(message) is Durable:
            self._durable(message)
        else:
            return False
        return True

    def _elected(self, leader: str | None) -> None:
        if leader == self.state.name:
            begin_leading(self.state)
        elif leader is not None:
            begin_following(self.state, leader)

    def _durable(self, message: Durable) -> None:
        """Our own disk has something. It counts only for the leadership in which it was written."""
        state = self.state
        leading = self.state.leading
        if leading is None or leading.number != message.leadership:
            return
        if message.what == "accepted epoch":
            leading.accepted = True
            count_promises(state, leading)
            return
        leading.acked = message.zxid
        if message.what == "current epoch":
            count_acknowledgements(state, leading)
        else:
            commit(state, leading)

    # ------------------------------------------------------------ channels

    def _happened(self, happened: list[Happened]) -> None:
        for event in happened:
            if isinstance(event, Arrived):
                self._arrived(event.peer, event.connection, event.payload)
            else:
                self._broken(event.peer, event.connection, event.why)

    def _arrived(self, peer: str, connection: int, payload: Record) -> None:
        """Take a message of our leader, of a learner, or of a server that wants to become one."""
        state = self.state
        leading = self.state.leading
        following = self.state.following
        learner = leading.learners.get(peer) if leading is not None else None
        if following is not None and peer == following.leader and connection == following.connection:
            from_leader(state, following, payload)
        elif leading is not None and learner is not None and learner.connection == connection:
            learner.heard_at = leading.half_tick
            from_learner(state, leading, peer, learner, payload)
        elif leading is not None and isinstance(payload, FollowerInfo):
            follower_info(state, leading, peer, connection, payload)
        elif state.role == "looking" and state.votes and isinstance(payload, FollowerInfo):
            state.early[peer] = (connection, payload)
        else:
            state.channels.close(peer, connection)

    def _broken(self, peer: str, connection: int, why: str) -> None:
        state = self.state
        leading = self.state.leading
        following = self.state.following
        if following is not None and (peer, connection) == (following.leader, following.connection):
            leave(state, rules.LEADER_LOST.words(failure=why))
        elif leading is not None and peer in leading.learners and leading.learners[peer].connection == connection:
            del leading.learners[peer]
        elif state.early.get(peer, (0, None))[0] == connection:
            del state.early[peer]


def from_leader(state: State, following: Following, message: Record) -> None:
    """Which rule takes which message of the leader; the most frequent ones come first."""
    hear(state)
    if type(message) is Propose:
        accept_proposal(state, following, message.transaction)
    elif type(message) is Commit:
        deliver_up_to(state, message.zxid)
    elif type(message) is Ping:
        state.channels.probe(following.leader, following.connection, Pong(state.last_committed))
    else:
        rare_from_leader(state, following, message)


def rare_from_leader(state: State, following: Following, message: Record) -> None:
    """The other messages of the leader, most of which belong to discovery and synchronisation."""
    match message:
        case Forwarded(inner):
            state.application.heard(following.leader, inner)
        case Inform(transaction):
            inform(state, transaction)
        case LeaderInfo(epoch):
            leader_info(state, following, epoch)
        case Diff(transactions):
            diff(state, transactions)
        case Trunc(zxid):
            trunc(state, zxid)
        case Snap(zxid, contents):
            install(state, zxid, contents)
        case NewLeader(epoch):
            new_leader(state, following, epoch)
        case UpToDate(zxid):
            up_to_date(state, following, zxid)
        case _:
            raise AssertionError(f"{following.leader} sent a learner {message}")


def from_learner(state: State, leading: LeaderState, name: str, learner: Learner, message: Record) -> None:
    """Which rule takes which message of a learner; the most frequent ones come first."""
    if type(message) is Ack:
        ack(state, leading, name, learner, message)
    elif type(message) is Pong:
        pass  # It was heard, which is all that counts.
    elif type(message) is Forwarded:
        state.application.heard(name, message.message)
    elif type(message) is AckEpoch:
        ack_epoch(state, leading, name, learner, message)
    else:
        assert type(message) is AckNewLeader, f"{name} sent its leader {message}"
        ack_new_leader(state, leading, name, learner, message)

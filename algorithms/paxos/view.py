"""A Multi-Paxos server as onlookers see it. Values are text: `put x 1`, `no-op`."""

from __future__ import annotations

from algorithms import kv
from algorithms.ballots import NO_BALLOT, Ballot, Quorums
from algorithms.machine import Record
from algorithms.paxos.log import describe
from algorithms.paxos.state import State
from algorithms.replicated.view import LogView

WINDOW = 64
"""How many slots a view shows at most."""


class SlotView(Record, frozen=True):
    """One slot of the log, as one server has it."""

    slot: int
    ballot: Ballot
    """The ballot in which this server has accepted `value`; `NO_BALLOT` if it has accepted nothing there."""
    value: str
    accepts: tuple[str, ...]
    """On the leader: the acceptors known to have accepted it, sorted."""
    chosen: bool


class PaxosView(LogView, frozen=True):
    """One server. `role` is `leader`, `preparing` (in phase 1, or asking whether to begin it), `follower`, or
    `outsider` (not an acceptor)."""

    name: str
    role: str
    promised: Ballot
    ballot: Ballot
    """Its own latest ballot; `NO_BALLOT` if it never made one."""
    leader: str | None
    promises: tuple[str, ...]
    """The acceptors that have promised `ballot`, while this server prepares or leads."""
    commit_index: int
    """Every slot up to here is chosen, and this server knows it."""
    last_applied: int
    first_slot: int
    """The first slot still in the log, after those that the snapshot covers."""
    last_slot: int
    """The last slot in which it has accepted or learned anything."""
    snapshot_slot: int
    slots: tuple[SlotView, ...]
    """The last slots (at most 64), in order. A hole is a slot with `NO_BALLOT` and no value."""
    acceptors: tuple[str, ...]
    quorums: Quorums
    store: kv.Pairs
    learners: tuple[str, ...] = ()
    """On the leader: future acceptors that still have to learn what is chosen."""

    @property
    def term(self) -> int:
        return max(self.ballot, self.promised).round

    @property
    def last_index(self) -> int:
        return self.last_slot

    @property
    def snapshot_index(self) -> int:
        return self.snapshot_slot

    @property
    def voters(self) -> tuple[str, ...]:
        return self.acceptors

    @property
    def electorates(self) -> tuple[tuple[tuple[str, ...], int], ...]:
        """See `LogView`: the quorum of phase 1."""
        return ((self.acceptors, self.quorums.phase_1),)


def view_of(state: State) -> PaxosView:
    """Its three roles, and the end of the log."""
    acceptor = state.acceptor
    preparation = state.preparation
    slot = state.commit_index + 1
    change = state.leading.change if state.leading is not None else None
    last = max(acceptor.last_slot, state.commit_index)
    first = max(acceptor.base_slot + 1, last - WINDOW + 1)
    return PaxosView(
        name=state.name,
        role=role_of(state),
        promised=acceptor.promised,
        ballot=state.ballot,
        leader=state.leader,
        promises=tuple(sorted(preparation.promised)) if preparation is not None else (),
        commit_index=state.commit_index,
        last_applied=state.last_applied,
        first_slot=acceptor.base_slot + 1,
        last_slot=last,
        snapshot_slot=state.snapshot_index,
        slots=tuple(_slot(state, slot) for slot in range(first, last + 1)),
        acceptors=state.configuration_for(slot).acceptors,
        quorums=state.quorums_for(slot),
        store=state.store.snapshot(),
        learners=change.learning if change is not None and not change.proposed else (),
    )


def role_of(state: State) -> str:
    """`leader`, `preparing` (or asking whether it may), `follower` or `outsider`."""
    if state.role == "leader":
        return "leader"
    if not state.may_count():
        return "outsider"
    return "follower" if state.role == "follower" else "preparing"


def _slot(state: State, slot: int) -> SlotView:
    proposal = state.acceptor.accepted.get(slot)
    leading = state.leading
    accepts = tuple(sorted(leading.accepts.get(slot, ()))) if leading is not None else ()
    ballot = proposal.ballot if proposal is not None else NO_BALLOT
    value = describe(proposal.value) if proposal is not None else ""
    chosen = slot <= state.commit_index or (leading is not None and slot in leading.decided)
    return SlotView(slot, ballot, value, accepts, chosen)

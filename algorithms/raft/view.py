"""A Raft server as onlookers see it: Figure 2 and the end of the log, as values."""

from __future__ import annotations

from algorithms import kv
from algorithms.machine import Record
from algorithms.raft.log import members
from algorithms.raft.messages import Configuration
from algorithms.raft.state import Progress, State
from algorithms.replicated.view import LogView

WINDOW = 256
"""How many entries a view shows at most."""


class Peer(Record, frozen=True):
    """What a leader knows of another server, or what a candidate has heard from it."""

    name: str
    next_index: int = 0
    match_index: int = 0
    in_flight: int = 0
    vote: bool | None = None
    """For a candidate (or pre-candidate): True granted, False refused, None not answered yet."""
    snapshot_offset: int | None = None
    """Bytes of the snapshot that this server has received, while one is being sent to it."""


class RaftView(LogView, frozen=True):
    """One server. `role` is `follower`, `pre_candidate`, `candidate` or `leader`."""

    name: str
    role: str
    current_term: int
    voted_for: str | None
    leader: str | None
    commit_index: int
    last_applied: int
    first_index: int
    """The first index still in the log, after those that the snapshot covers."""
    last_index: int
    last_term: int
    snapshot_index: int
    window_first: int
    """The index of `window_terms[0]`."""
    window_terms: tuple[int, ...]
    """Terms of the last entries (at most 256)."""
    configuration: Configuration
    peers: tuple[Peer, ...]
    store: kv.Pairs

    @property
    def term(self) -> int:
        return self.current_term

    @property
    def voters(self) -> tuple[str, ...]:
        return tuple(dict.fromkeys((*self.configuration.voters, *self.configuration.old_voters)))

    @property
    def learners(self) -> tuple[str, ...]:
        return self.configuration.learners

    @property
    def electorates(self) -> tuple[tuple[tuple[str, ...], int], ...]:
        """See `LogView`. A joint configuration needs a majority of either half."""
        halves = (self.configuration.voters, self.configuration.old_voters)
        return tuple((half, len(half) // 2 + 1) for half in halves if half)


def view_of(state: State) -> RaftView:
    """The view of a server. Taking it changes nothing."""
    log = state.log
    entries = log.entries[-WINDOW:]
    return RaftView(
        name=state.name,
        role=state.role,
        current_term=state.current_term,
        voted_for=state.voted_for,
        leader=state.leader,
        commit_index=state.commit_index,
        last_applied=state.last_applied,
        first_index=log.first_index,
        last_index=log.last_index,
        last_term=log.last_term,
        snapshot_index=state.snapshot_index,
        window_first=log.last_index - len(entries) + 1,
        window_terms=tuple(entry.term for entry in entries),
        configuration=log.configuration,
        peers=_peers(state),
        store=state.store.snapshot(),
    )


def _peers(state: State) -> tuple[Peer, ...]:
    if state.leading is not None:
        return tuple(_peer(name, progress) for name, progress in state.leading.peers)
    if state.role == "follower":
        return ()
    others = [name for name in members(state.configuration) if name != state.name]
    return tuple(Peer(name, vote=state.votes.get(name)) for name in others)


def _peer(name: str, progress: Progress) -> Peer:
    transmission = progress.transmission
    offset = transmission.offset if transmission is not None else None
    next_index = progress.next_index
    match_index = progress.match_index
    in_flight = len(progress.window.sent)
    return Peer(name, next_index, match_index, in_flight, snapshot_offset=offset)

"""Raft's picture: the servers with their terms, timers and votes, and their logs, from disk if a server is down."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache, partial
from itertools import takewhile
from typing import NamedTuple

from algorithms.machine import Torn
from algorithms.raft import messages, rules
from algorithms.raft.log import is_voter, members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, RequestVote, RequestVoteResponse
from algorithms.raft.state import State
from nodes.node import Node
from playground.systems.raft.state import backers
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Flight, Scene
from tui.systems.log_picture import Consensus, client_words, draw_consensus, payload_words, unsynced
from tui.tiles.election import (
    LINGERS,
    NO_VOTE,
    Campaign,
    Reasons,
    campaigning,
    election_timer,
    refusals_of,
    refusing,
    voting,
)
from tui.tiles.graph import Graph, Spoke
from tui.tiles.log_table import Column
from tui.tiles.logs import Entry, Log, Logs, Terms
from tui.tiles.member import Member, Tally, leaders

REASONS: Reasons = {
    rules.ONE_VOTE: ("voted {other}", "it has voted for {other} in this term"),
    rules.UP_TO_DATE: ("newer log", "its log then ended in term {term}, the candidate's in {old_term}"),
    rules.LOG_TOO_SHORT: ("longer log", "its log then ended at index {index}, the candidate's at {last}"),
    rules.STALE_CANDIDATE: ("in term {term}", "it was already in term {term}"),
    rules.STICK_TO_ITSELF: ("was leading", "it was the leader at the time"),
    rules.STICKINESS: ("follows {leader}", "it had just heard from {leader} and did not respond"),
    rules.STILL_LEADS: ("follows {leader}", "it recently heard from {leader}"),
    rules.STICK_TO_UNKNOWN: ("has a leader", "it had just heard from a leader and did not respond"),
    rules.MAY_STILL_LEAD: ("has a leader", "it recently heard from a leader"),
    rules.LEASE_MAY_RUN: ("", "a leader may still hold a lease"),
    rules.WIPED: ("", "the candidate's log is missing the latest membership change"),
}
TERMS = Terms("index", "term", "committed", "uncommitted")


class Stored(NamedTuple):
    """The entries after the index `base`. If there are none, `base_term` is the term in which the log ends."""

    base: int
    base_term: int
    entries: Sequence[object]

    @property
    def last(self) -> int:
        return self.base + len(self.entries)

    def at(self, index: int) -> messages.Entry | None:
        """The entry with this index, if the log has it undamaged."""
        found = self.entries[index - self.base - 1] if self.base < index <= self.last else None
        return found if isinstance(found, messages.Entry) else None

    def rank(self) -> tuple[int, int]:
        """The more up to date of two logs has the higher rank (section 5.4.1)."""
        entry = self.at(self.last)
        return self.base_term if entry is None else entry.term, self.last


def logs_of(scene: Scene, states: Mapping[str, State]) -> Logs:
    """An entry is committed if it agrees with the log of a server that knows its index to be committed.

    While all of those are down, the most up to date log stands in for them. That one has all committed entries,
    unless a rule of Raft is switched off. Even then, what a dead leader has committed stays so in its own log.
    """
    service = scene.spec.name
    stored = {
        name: _in_memory(states[name]) if name in states else _on_disk(scene.world.node(name), service)
        for name in scene.moment.servers
        if name not in states or states[name].log.last_index or name in members(states[name].configuration)
    }
    leader = scene.timeline.leader
    committed = scene.timeline.committed
    newest = max(stored, key=lambda name: (stored[name].rank(), name == leader), default="")
    surest = max((name for name in states if name in stored), key=lambda name: states[name].commit_index, default="")

    def copy_of(name: str, own: Stored) -> Log:
        known = states[name].commit_index if name in states else 0
        old, progress = scene.timeline.lost_leader
        certain = progress if name == old and name not in states else known
        writing = min((write.index for write in unsynced(scene.world.node(name), service)), default=own.last + 1)

        def entry(index: int) -> Entry | None:
            if (found := own.at(index)) is None:
                return None
            reference = surest if surest and index <= states[surest].commit_index else newest
            agrees = (stored[reference].at(index) or found).term == found.term
            is_final: bool | None = index <= certain or (index <= committed and agrees)
            if certain < index <= stored[reference].base:
                # The leader that wrote the snapshot's last entry had all earlier entries of its term.
                is_in_snapshot = found.term == stored[reference].base_term
                is_final = True if is_in_snapshot and not scene.shows("table") else None
            return Entry(found.term, is_final, found.payload)

        return Log(cache(entry), own.last, own.base, known, lambda index: index < writing)

    words = payload_words if scene.shows("table") else _plain_words
    return Logs({name: copy_of(name, own) for name, own in stored.items()}, TERMS, words, leader)


def _plain_words(payload: object, room: int) -> str:
    """Name an entry for a lesson, which has to tell the steps of a membership change apart."""
    if not isinstance(payload, messages.Configuration):
        return payload_words(payload, room)
    if payload.old_voters:
        return clip("both lists", room)
    if payload.joining:
        return clip(f"learners: {len(payload.joining)}", room)
    return clip(f"voters: {len(payload.voters)}", room)


def _in_memory(state: State) -> Stored:
    return Stored(state.log.base_index, state.log.base_term, state.log.entries)


def _on_disk(node: Node, service: str) -> Stored:
    """As the server's next life will read it."""
    saved = node.disk.saved(service)
    snapshot = next((cell.value for cell in saved.cells if isinstance(cell.value, messages.Snapshot)), None)
    journal = next((candidate for candidate in saved.journals if candidate.name == "log" and candidate.records), None)
    if journal is not None:
        return Stored(journal.first - 1, 0, tuple(takewhile(lambda record: type(record) is not Torn, journal.records)))
    return Stored(snapshot.last_included_index, snapshot.last_included_term, ()) if snapshot else Stored(0, 0, ())


def columns_of(scene: Scene, states: Mapping[str, State]) -> list[Column]:
    """Each server's commit index, and what the leader believes about it."""
    commits = {name: str(state.commit_index) for name, state in states.items()}
    leading = next((states[leader.node].leading for leader in scene.state.leaders if leader.node in states), None)
    peers = leading.peers if leading is not None else ()
    matches = {name: str(peer.match_index) for name, peer in peers}
    nexts = {name: str(peer.next_index) for name, peer in peers}
    return [
        Column("commit", commits, detail="commit"),
        Column("match", matches, "the last entry confirmed to the leader", "match"),
        Column("next", nexts, "the entry that the leader will send next", "match"),
    ]


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    draw_consensus(canvas, scene, scene.lately(canvas, lambda: _take(canvas, scene)))


def _take(canvas: Canvas, scene: Scene) -> Consensus:
    leading = leaders(canvas, scene.state, quorum="majority")
    machines = {name: scene.world.machine(name, scene.spec.name) for name in scene.moment.servers}
    states = {name: machine.state for name, machine in machines.items() if isinstance(machine, RaftMachine)}
    campaigns = [_campaign(scene, state) for state in _campaigning(scene, states)]
    refusals = refusals_of(scene, campaigns, REASONS)
    members = [refusing(_member(canvas, scene, states, leading, name), refusals) for name in scene.moment.servers]
    return Consensus(
        states,
        Graph(members, _spokes(states, leading, campaigns), partial(_words, scene)),
        campaigns,
        refusals,
        cache(lambda: logs_of(scene, states)),
        lambda: columns_of(scene, states),
        lambda name: _about(states[name]),
    )


def _campaigning(scene: Scene, states: Mapping[str, State]) -> list[State]:
    runs = scene.state.servers.runs
    roles = ("candidate", "pre_candidate") if scene.shows("pre-votes") else ("candidate",)
    return [state for name, state in states.items() if state.role in roles and runs(name)]


def _tally(state: State) -> Tally:
    """While the members change, a vote from one group does not make up for one that the other lacks."""
    halves = state.configuration.voters, state.configuration.old_voters
    voters = {name for half in halves for name in half}
    granted = backers(state)
    needed = max(len(half) // 2 + 1 + sum(name not in half for name in granted) for half in halves if half)
    refused = tuple(name for name, vote in state.votes.items() if not vote and name in voters)
    return Tally(granted, refused, len(voters), needed, is_joint=all(halves), is_pre_vote=state.role == "pre_candidate")


def _campaign(scene: Scene, state: State) -> Campaign:
    timer = scene.world.node(state.name).timers.get((scene.spec.name, "election"))
    term = state.current_term + (state.role != "candidate")
    goal = f"votes in term {term}" if state.role == "candidate" else f"pre-votes for term {term}"
    return Campaign(state.name, goal, _tally(state), scene.world.now if timer is None else timer.set_at, term)


def _member(
    canvas: Canvas, scene: Scene, states: Mapping[str, State], leading: Mapping[str, Member], name: str
) -> Member:
    if name not in states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    state = states[name]
    if name in leading:
        member = _leader(scene, leading[name], state)
    elif state.role == "follower":
        member = _follower(scene, states, state)
    elif state.role == "pre_candidate" and _is_removed(scene, states, name):
        member = Member(name, "removed")
    elif state.role == "pre_candidate" and not scene.shows("pre-votes"):
        member = Member(name, "timed out")
    else:
        timer = election_timer(scene.moment, scene.spec.name, name)
        member = campaigning(canvas, name, _tally(state), "votes", timer)
    return member.numbered("term", state.current_term)


def _is_removed(scene: Scene, states: Mapping[str, State], name: str) -> bool:
    """A server that has not learnt of its removal asks for votes for ever. Its tally would count the old voters."""
    leader = states.get(scene.timeline.leader)
    return leader is not None and not is_voter(leader.configuration, name)


def _leader(scene: Scene, member: Member, state: State) -> Member:
    """A new leader keeps the tally that it has won with for a moment."""
    won_at = next(
        (leadership.since for leadership in reversed(scene.timeline.leaderships) if leadership.node == state.name), 0
    )
    if member.ill or not (scene.is_news(won_at, LINGERS) or won_at == scene.world.now):
        return member
    tally = _tally(state)
    return member._replace(role=member.caption, caption=f"won: {len(tally.granted)} of {tally.voters}", tally=tally)


def _follower(scene: Scene, states: Mapping[str, State], state: State) -> Member:
    name = state.name
    if name in state.configuration.learners:
        return Member(name, "learner: no vote")
    timer = election_timer(scene.moment, scene.spec.name, name)
    if timer is None or not is_voter(state.configuration, name):
        return Member(name, "follower" if is_voter(state.configuration, name) else NO_VOTE)
    # A vote stays on the disk after its election is over.
    chosen = states.get(state.voted_for or name, state)
    won_at = scene.timeline.elected[-1].since if scene.timeline.elected else 0
    is_running = chosen.role == "candidate" or (chosen.role == "leader" and scene.world.node(name).booted_at < won_at)
    if state.leader is None and chosen.current_term == state.current_term and is_running:
        return voting(Member(name, timer=timer.fraction), f"votes for {chosen.name}", _tally(chosen))
    if any(
        candidate.role == "pre_candidate" and candidate.votes.get(name) for candidate in _campaigning(scene, states)
    ):
        return Member(name, timer=timer.fraction, remark="would vote", has_answered=True)
    return Member(name, timer=timer.fraction)


def _spokes(states: Mapping[str, State], leading: Mapping[str, Member], campaigns: list[Campaign]) -> list[Spoke]:
    """Followers are tied to their leader while it leads, and voters to their candidate."""
    follows = [Spoke(name, state.leader) for name, state in states.items() if state.leader and state.leader in leading]
    return [*follows, *(Spoke(name, campaign.name, True) for campaign in campaigns for name in campaign.tally.granted)]


def _words(scene: Scene, flight: Flight) -> str:
    match flight.message:
        case AppendEntries(entries=entries):
            return payload_words(entries[0].payload, 8) if len(entries) == 1 else f"{len(entries)} entries"
        case RequestVote(pre_vote=True) | RequestVoteResponse(pre_vote=True) if not scene.shows("pre-votes"):
            return ""
        case RequestVote(pre_vote=pre_vote):
            return "pre-vote" if pre_vote else "vote"
        case RequestVoteResponse(vote_granted=granted):
            return "yes" if granted else "no"
        case _:
            return client_words(flight)


def _about(state: State) -> str:
    voted = "itself" if state.voted_for == state.name else state.voted_for or "no candidate"
    snapshot = f" Its snapshot ends at {state.snapshot_index}." if state.snapshot_index else ""
    joint = " Old and new voters both count." if state.configuration.old_voters else ""
    return f"voted for {voted} in term {state.current_term}. Its commit index is {state.commit_index}.{snapshot}{joint}"

"""The dashboard's picture (*tile*) of a Raft cluster: the servers with their terms, timers and votes, and their logs.

`draw_tile` converts the servers' `State` into a `Consensus`, which the shared `draw_consensus` lays out. That consists
of a `Member` for each server's appearance, a `Campaign` for each candidate, and the `Logs` from `logs_of`.

Throughout, `states` holds the state of each server whose Raft process exists, by name. The log of any other server is
read from its disk. `scene.shows` is false for the details that a lesson hides. `scene.timeline` is the
observer's record of the cluster's leaders and commits, which includes facts that no running server knows.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from functools import cache, partial
from itertools import takewhile
from typing import NamedTuple

from algorithms.machine import Torn
from algorithms.raft import messages, rules
from algorithms.raft.log import is_voter, members
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AppendEntries, RequestVote, RequestVoteResponse
from algorithms.raft.state import State
from algorithms.replicated.messages import NoOp
from nodes.node import Node
from playground.systems.raft import backers
from tui.drawing.canvas import Canvas
from tui.drawing.paper import clip
from tui.frame.scene import Flight, Scene
from tui.systems.log_picture import Consensus, client_words, draw_consensus, payload_words, unsynced
from tui.tiles.election import (
    NO_VOTE,
    RESULT_DISPLAY_SECONDS,
    Campaign,
    Reasons,
    campaigning,
    election_timer,
    refusals_of,
    refusing,
    voting,
)
from tui.tiles.graph import Graph, Spoke
from tui.tiles.log_marks import marks_of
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
"""A short and a long explanation for each rule by which a server rejects a vote request. The short one may be empty."""

TERMS = Terms(place="index", term="term", final="committed", open="uncommitted")

_MESSAGE_LABEL_WIDTH = 8
"""Columns for an entry's payload in the label of a message."""


class Stored(NamedTuple):
    """A server's log, as read from its memory or its disk."""

    base: int
    """The index before the first of `entries`."""
    base_term: int
    """The term of the entry at `base`, in which the log ends if it has no `entries`; 0 if it was not read."""
    entries: Sequence[object]

    @property
    def last(self) -> int:
        """The index at which the log ends."""
        return self.base + len(self.entries)

    def at(self, index: int) -> messages.Entry | None:
        """Return the entry at `index`, or None if it is missing or damaged."""
        if not self.base < index <= self.last:
            return None
        entry = self.entries[index - self.base - 1]
        return entry if isinstance(entry, messages.Entry) else None

    def rank(self) -> tuple[int, int]:
        """Return the last term and index. The more up-to-date log has the higher rank (Raft paper, section 5.4.1)."""
        entry = self.at(self.last)
        last_term = self.base_term if entry is None else entry.term
        return last_term, self.last


def logs_of(scene: Scene, states: Mapping[str, State]) -> Logs:
    """Return the servers' logs, with each entry marked as committed or not.

    An entry is committed if it matches the log of a server that knows its index to be committed. While all such
    servers are down, the most up-to-date log is the reference instead. That log has all committed entries, unless a
    rule of Raft is switched off. Even then, what a crashed leader has committed stays committed in its own log.
    """
    stored = _read_logs(scene, states)
    leader = scene.timeline.leader
    cluster_commit = scene.timeline.committed
    # Among equally up-to-date logs, the leader's wins.
    most_up_to_date = max(stored, key=lambda name: (stored[name].rank(), name == leader), default="")
    live_servers = [name for name in states if name in stored]
    most_committed = max(live_servers, key=lambda name: states[name].commit_index, default="")

    def reference_log(index: int) -> Stored:
        """Return the log that determines which entry is the committed one at `index`."""
        if most_committed and index <= states[most_committed].commit_index:
            return stored[most_committed]
        return stored[most_up_to_date]

    format_payload = payload_words if scene.shows("table") else _format_payload_for_lesson
    if scene.is_lecture:
        format_payload = _format_payload_for_lecture
    logs = {name: _build_log(scene, states, name, log, cluster_commit, reference_log) for name, log in stored.items()}
    return Logs(copies=logs, terms=TERMS, words=format_payload, leader=leader, marks=marks_of(scene))


def _build_log(
    scene: Scene,
    states: Mapping[str, State],
    name: str,
    log: Stored,
    cluster_commit: int,
    reference_log: Callable[[int], Stored],
) -> Log:
    """Convert the `log` of the server `name` for drawing. Its entries are classified lazily, as `logs_of` describes.

    `cluster_commit` is the highest commit index that any server has had.
    """
    commit_index = states[name].commit_index if name in states else 0
    # The timeline remembers the crashed leader that had committed the most, and its commit index at that time.
    lost_leader, lost_leader_commit = scene.timeline.lost_leader
    is_lost_leader = name == lost_leader and name not in states
    certain_until = lost_leader_commit if is_lost_leader else commit_index
    pending_writes = unsynced(scene.world.node(name), scene.spec.name)
    first_unsynced = min((write.index for write in pending_writes), default=log.last + 1)

    def is_committed(index: int, term: int) -> bool | None:
        """Return whether this server's entry is committed; None if a snapshot has replaced the reference entry."""
        if index <= certain_until:
            return True
        reference = reference_log(index)
        if index <= reference.base:
            # The leader that wrote the snapshot's last entry had all earlier entries of its term.
            is_in_snapshot = term == reference.base_term
            # Only a lesson's simplified picture, which hides the table, draws that conclusion.
            return True if is_in_snapshot and not scene.shows("table") else None
        reference_entry = reference.at(index)
        return index <= cluster_commit and (reference_entry is None or reference_entry.term == term)

    def entry_at(index: int) -> Entry | None:
        entry = log.at(index)
        if entry is None:
            return None
        return Entry(entry.term, is_committed(index, entry.term), entry.payload)

    return Log(
        entry=cache(entry_at),
        last=log.last,
        compacted=log.base,
        known=commit_index,
        is_on_disk=lambda index: index < first_unsynced,
    )


def _read_logs(scene: Scene, states: Mapping[str, State]) -> dict[str, Stored]:
    """Return each server's log by name. A live server that has an empty log and is not a member is omitted."""
    logs = {}
    for name in scene.moment.servers:
        state = states.get(name)
        if state is None:
            logs[name] = _log_on_disk(scene.world.node(name), scene.spec.name)
        elif state.log.last_index or name in members(state.configuration):
            logs[name] = _log_in_memory(state)
    return logs


def _format_payload_for_lecture(payload: object, room: int) -> str:
    """Name a no-op by its purpose: a leader appends one at the start of its term."""
    return clip("(new term)", room) if isinstance(payload, NoOp) else payload_words(payload, room)


def _format_payload_for_lesson(payload: object, room: int) -> str:
    """Format a payload in at most `room` columns, distinguishing the steps of a membership change."""
    if not isinstance(payload, messages.Configuration):
        return payload_words(payload, room)
    if payload.old_voters:  # Joint consensus: both the old and the new voters count.
        return clip("both lists", room)
    if payload.joining:
        return clip(f"learners: {len(payload.joining)}", room)
    return clip(f"voters: {len(payload.voters)}", room)


def _log_in_memory(state: State) -> Stored:
    return Stored(state.log.base_index, state.log.base_term, state.log.entries)


def _log_on_disk(node: Node, service: str) -> Stored:
    """Return the log as the server will read it after a restart, which is up to its first torn record."""
    saved = node.disk.saved(service)
    for journal in saved.journals:
        if journal.name == "log" and journal.records:
            intact_records = takewhile(lambda record: type(record) is not Torn, journal.records)
            return Stored(base=journal.first - 1, base_term=0, entries=tuple(intact_records))

    snapshot = next((cell.value for cell in saved.cells if isinstance(cell.value, messages.Snapshot)), None)
    if snapshot:
        return Stored(base=snapshot.last_included_index, base_term=snapshot.last_included_term, entries=())
    return Stored(base=0, base_term=0, entries=())


def columns_of(scene: Scene, states: Mapping[str, State]) -> list[Column]:
    """Return the columns beside the logs: each server's commit index, and the leader's match and next index for it."""
    leading = next((states[leader.node].leading for leader in scene.state.leaders if leader.node in states), None)
    peers = leading.peers if leading is not None else ()

    commit_indexes = {name: str(state.commit_index) for name, state in states.items()}
    match_indexes = {name: str(peer.match_index) for name, peer in peers}
    next_indexes = {name: str(peer.next_index) for name, peer in peers}
    return [
        Column("commit", commit_indexes, detail="commit"),
        Column("match", match_indexes, "the last entry confirmed to the leader", "match"),
        Column("next", next_indexes, "the entry that the leader will send next", "match"),
    ]


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one Raft cluster."""
    # `lately` caches the description for a few frames.
    consensus = scene.lately(canvas, lambda: _build_consensus(canvas, scene))
    draw_consensus(canvas, scene, consensus)


def _build_consensus(canvas: Canvas, scene: Scene) -> Consensus:
    """Collect what the picture shows. The logs and their columns are computed only if they are drawn."""
    servers = scene.moment.servers
    leader_members = leaders(canvas, scene.state, quorum="majority")
    machines = {name: scene.world.machine(name, scene.spec.name) for name in servers}
    states = {name: machine.state for name, machine in machines.items() if isinstance(machine, RaftMachine)}

    campaigns = [_campaign(scene, state) for state in _candidates(scene, states)]
    refusals = refusals_of(scene, campaigns, REASONS)
    # `refusing` adds a remark to a server that has rejected a candidate.
    all_members = [refusing(_server_member(canvas, scene, states, leader_members, name), refusals) for name in servers]
    return Consensus(
        states=states,
        graph=Graph(all_members, _spokes(states, leader_members, campaigns), partial(_label_message, scene)),
        campaigns=campaigns,
        refusals=refusals,
        logs=cache(lambda: logs_of(scene, states)),
        columns=lambda: columns_of(scene, states),
        about=lambda name: _describe_server(states[name]),
    )


def _candidates(scene: Scene, states: Mapping[str, State]) -> list[State]:
    """Return the running servers that are candidates, including pre-candidates unless a lesson hides pre-votes."""
    is_running = scene.state.servers.runs
    roles = ("candidate", "pre_candidate") if scene.shows("pre-votes") else ("candidate",)
    return [state for name, state in states.items() if state.role in roles and is_running(name)]


def _count_votes(state: State) -> Tally:
    """Return the tally of a server's election.

    During a membership change, the candidate needs a majority of both the old and the new voters. A vote from outside
    a group does not count towards that group's majority, so it raises the total number of votes needed.
    """
    voter_groups = state.configuration.voters, state.configuration.old_voters
    voters = {*state.configuration.voters, *state.configuration.old_voters}
    granted = backers(state)
    refused = tuple(name for name, vote in state.votes.items() if not vote and name in voters)

    def votes_needed_for(group: Collection[str]) -> int:
        majority = len(group) // 2 + 1
        outside_votes = [name for name in granted if name not in group]
        return majority + len(outside_votes)

    needed = max(votes_needed_for(group) for group in voter_groups if group)
    is_pre_vote = state.role == "pre_candidate"
    return Tally(
        granted=granted,
        refused=refused,
        voters=len(voters),
        needed=needed,
        is_joint=all(voter_groups),
        is_pre_vote=is_pre_vote,
    )


def _campaign(scene: Scene, state: State) -> Campaign:
    """Describe the election of a candidate or pre-candidate, which started when its election timer was last set."""
    if state.role == "candidate":
        term = state.current_term
        goal = f"votes in term {term}"
    else:
        term = state.current_term + 1  # A pre-candidate has not incremented its term yet.
        goal = f"pre-votes for term {term}"

    timer = scene.world.node(state.name).timers.get((scene.spec.name, "election"))
    started_at = scene.world.now if timer is None else timer.set_at
    return Campaign(name=state.name, goal=goal, tally=_count_votes(state), since=started_at, term=term)


def _server_member(
    canvas: Canvas, scene: Scene, states: Mapping[str, State], leader_members: Mapping[str, Member], name: str
) -> Member:
    """Return the appearance of the server `name`, according to its role."""
    if name not in states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")

    state = states[name]
    if name in leader_members:
        member = _leader_member(scene, leader_members[name], state)
    elif state.role == "follower":
        member = _follower_member(scene, states, state)
    elif state.role == "pre_candidate" and _is_removed(scene, states, name):
        member = Member(name, "removed")
    elif state.role == "pre_candidate" and not scene.shows("pre-votes"):
        member = Member(name, "timed out")
    else:
        timer = election_timer(scene.moment, scene.spec.name, name)
        member = campaigning(canvas, name, _count_votes(state), "votes", timer)
    return member.numbered("term", state.current_term)


def _is_removed(scene: Scene, states: Mapping[str, State], name: str) -> bool:
    """Return whether the leader's configuration does not list the server `name` as a voter.

    A server that has not learnt of its removal requests votes forever, and its tally would count the old voters.
    """
    leader = states.get(scene.timeline.leader)
    return leader is not None and not is_voter(leader.configuration, name)


def _leader_member(scene: Scene, member: Member, state: State) -> Member:
    """Add the winning tally to a leader's `member` for a short time after its election."""
    leaderships = reversed(scene.timeline.leaderships)
    won_at = next((leadership.since for leadership in leaderships if leadership.node == state.name), 0)
    # The caption of an `ill` member reports a problem, which matters more.
    if member.ill or not (scene.is_news(won_at, RESULT_DISPLAY_SECONDS) or won_at == scene.world.now):
        return member

    tally = _count_votes(state)
    return member._replace(role=member.caption, caption=f"won: {len(tally.granted)} of {tally.voters}", tally=tally)


def _follower_member(scene: Scene, states: Mapping[str, State], state: State) -> Member:
    """Return the appearance of a follower: its election timer, and its vote if an election is in progress."""
    name = state.name
    if name in state.configuration.learners:
        return Member(name, "learner: no vote")
    if not is_voter(state.configuration, name):
        return Member(name, NO_VOTE)
    timer = election_timer(scene.moment, scene.spec.name, name)
    if timer is None:
        return Member(name, "follower")

    member = Member(name, timer=timer.fraction)
    # Without a vote for a live server, fall back on the follower itself, which `_is_vote_current` rejects.
    voted_for = states.get(state.voted_for or name, state)
    if _is_vote_current(scene, state, voted_for):
        return voting(member, f"votes for {voted_for.name}", _count_votes(voted_for))

    pre_candidates = (candidate for candidate in _candidates(scene, states) if candidate.role == "pre_candidate")
    if any(candidate.votes.get(name) for candidate in pre_candidates):
        return member._replace(remark="would vote", has_answered=True)
    return member


def _is_vote_current(scene: Scene, voter: State, voted_for: State) -> bool:
    """Return whether a follower's vote belongs to an election whose result the follower has not yet learnt.

    A vote stays on disk after its election, so a follower that has restarted since then would otherwise still show it.
    """
    if voter.leader is not None or voted_for.current_term != voter.current_term:
        return False
    if voted_for.role == "leader":
        won_at = scene.timeline.elected[-1].since if scene.timeline.elected else 0
        return scene.world.node(voter.name).booted_at < won_at
    return voted_for.role == "candidate"


def _spokes(
    states: Mapping[str, State], leader_members: Mapping[str, Member], campaigns: list[Campaign]
) -> list[Spoke]:
    """Return the graph's lines: from each follower to its leader, if that still leads, and from voter to candidate."""
    spokes = []
    for name, state in states.items():
        if state.leader and state.leader in leader_members:
            spokes.append(Spoke(name, state.leader))
    for campaign in campaigns:
        spokes += [Spoke(voter, campaign.name, strong=True) for voter in campaign.tally.granted]
    return spokes


def _label_message(scene: Scene, flight: Flight) -> str:
    """Return the short label that is drawn beside a message in flight; empty for none."""
    match flight.message:
        case AppendEntries(entries=entries):
            if len(entries) == 1:
                format_payload = _format_payload_for_lecture if scene.is_lecture else payload_words
                return format_payload(entries[0].payload, _MESSAGE_LABEL_WIDTH)
            return f"{len(entries)} entries"
        case RequestVote(pre_vote=True) | RequestVoteResponse(pre_vote=True) if not scene.shows("pre-votes"):
            return ""
        case RequestVote(pre_vote=pre_vote):
            return "pre-vote" if pre_vote else "vote"
        case RequestVoteResponse(vote_granted=granted):
            return "yes" if granted else "no"
        case _:
            return client_words(flight)


def _describe_server(state: State) -> str:
    """Return a few sentences on a server's vote, commit index and snapshot. The first sentence lacks its subject."""
    voted_for = state.voted_for or "no candidate"
    if state.voted_for == state.name:
        voted_for = "itself"

    text = f"voted for {voted_for} in term {state.current_term}. Its commit index is {state.commit_index}."
    if state.snapshot_index:
        text += f" Its snapshot ends at {state.snapshot_index}."
    if state.configuration.old_voters:
        text += " Old and new voters both count."
    return text

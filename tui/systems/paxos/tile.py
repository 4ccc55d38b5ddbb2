"""The picture of Multi-Paxos: the acceptors with their ballots and promises, and the slots that each has accepted.

The slots are read from the servers' memory, and from the disks of those that are down.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from functools import cache
from typing import NamedTuple

from algorithms.ballots import NO_BALLOT
from algorithms.machine import counted
from algorithms.paxos import messages, rules
from algorithms.paxos.machine import PaxosMachine
from algorithms.paxos.messages import Proposal, Snapshot
from algorithms.paxos.state import State
from nodes.node import Node
from tui.drawing.canvas import Canvas
from tui.frame.scene import Flight, Scene
from tui.systems.log_picture import Consensus, client_words, draw_consensus, payload_words, unsynced
from tui.tiles.election import NO_VOTE, Campaign, Reasons, campaigning, election_timer, refusals_of, refusing, voting
from tui.tiles.graph import Graph, Spoke
from tui.tiles.log_marks import marks_of
from tui.tiles.log_table import Column
from tui.tiles.logs import Entry, Log, Logs, Terms
from tui.tiles.member import Member, Tally, leaders

REASONS: Reasons = {
    rules.ANSWER_PRE_PREPARE: ("follows {leader}", "it recently heard from {leader}"),
    rules.STICKINESS: ("follows {leader}", "it recently heard from {leader}"),
    rules.MAY_STILL_LEAD: ("has a leader", "it recently heard from a leader"),
    rules.JUST_PROMISED: ("has {promised}", "it has promised ballot {promised}"),
    rules.P1A: ("has {promised}", "it has promised ballot {promised}"),
    rules.REFUSE_LEADER: ("has {promised}", "it has promised ballot {promised}"),
    rules.WIPED: ("", "it was wiped and has no record of these slots"),
}
TERMS = Terms("slot", "ballot", "chosen", "not chosen")


class Stored(NamedTuple):
    """What an acceptor has accepted in the slots after `base`."""

    base: int
    last: int
    accepted: Mapping[int, Proposal]


def logs_of(scene: Scene, states: Mapping[str, State]) -> Logs:
    """Once a value is chosen, every later ballot proposes it (P2b). So the highest ballot in a chosen slot has it."""
    service = scene.spec.name
    stored = {
        name: _in_memory(states[name]) if name in states else _on_disk(scene.world.node(name), service)
        for name in scene.moment.servers
    }
    committed = scene.timeline.committed
    decided = {slot for state in states.values() if state.leading is not None for slot in state.leading.decided}

    writing = {name: _being_written(scene.world.node(name), service) if name in states else set() for name in stored}
    surest = max(states.values(), key=lambda state: state.commit_index, default=None)

    @cache
    def journal(name: str) -> list[Proposal]:
        """It still has what the acceptor has since replaced by the proposal of a higher ballot."""
        found = scene.world.node(name).disk.durable.journals.get((service, "log"))
        return (
            [record for record in found.records if isinstance(record, Proposal) and record.slot > committed]
            if found
            else []
        )

    def has_quorum(state: State, slot: int, accepted: Mapping[str, Proposal]) -> bool:
        """A value is chosen for good once a quorum has had it on disk in one ballot, even if nobody knows that yet."""
        acceptors = [name for name in state.configuration_for(slot).acceptors if name in stored]
        votes = {(name, record.ballot) for name in acceptors for record in journal(name) if record.slot == slot}
        votes |= {(name, accepted[name].ballot) for name in acceptors if name in accepted and slot not in writing[name]}
        return max(Counter(ballot for _, ballot in votes).values(), default=0) >= state.quorums_for(slot).phase_2

    def is_chosen(proposal: Proposal) -> bool | None:
        slot = proposal.slot
        if any(slot <= disk.base for disk in stored.values()) or (surest is None and slot > committed):
            return None
        accepted = {name: disk.accepted[slot] for name, disk in stored.items() if slot in disk.accepted}
        if surest and slot > committed and slot not in decided and not has_quorum(surest, slot, accepted):
            return False
        return max(accepted.values(), key=lambda vote: vote.ballot).value == proposal.value

    def copy_of(name: str, own: Stored) -> Log:
        known = states[name].commit_index if name in states else 0

        def entry(slot: int) -> Entry | None:
            if (found := own.accepted.get(slot)) is None:
                return None
            return Entry(found.ballot.round, slot <= known or is_chosen(found), found.value)

        return Log(cache(entry), own.last, own.base, known, lambda slot: slot not in writing[name])

    copies = {name: copy_of(name, own) for name, own in stored.items()}
    return Logs(copies, TERMS, payload_words, scene.timeline.leader, compares_values=True, marks=marks_of(scene))


def _being_written(node: Node, service: str) -> set[int]:
    return {
        record.slot for write in unsynced(node, service) for record in write.records if isinstance(record, Proposal)
    }


def _in_memory(state: State) -> Stored:
    return Stored(state.acceptor.base_slot, state.acceptor.last_slot, state.acceptor.accepted)


def _on_disk(node: Node, service: str) -> Stored:
    saved = node.disk.saved(service)
    base = next((cell.value.last_included_slot for cell in saved.cells if isinstance(cell.value, Snapshot)), 0)
    accepted = {
        record.slot: record for journal in saved.journals for record in journal.records if isinstance(record, Proposal)
    }
    return Stored(base, max((base, *accepted)), accepted)


def columns_of(states: Mapping[str, State]) -> list[Column]:
    """How far each server knows the slots to be chosen, and the ballot that it has promised."""
    chosen = Column("chosen", {name: str(state.commit_index) for name, state in states.items()}, detail="commit")
    promised = {name: str(state.acceptor.promised) for name, state in states.items()}
    return [chosen, Column("promised", promised, detail="terms")]


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one Multi-Paxos log."""
    draw_consensus(canvas, scene, scene.lately(canvas, lambda: _take(canvas, scene)))


def _take(canvas: Canvas, scene: Scene) -> Consensus:
    leading = leaders(canvas, scene.state)
    runs = scene.state.servers.runs
    machines = {name: scene.world.machine(name, scene.spec.name) for name in scene.moment.servers}
    states = {name: machine.state for name, machine in machines.items() if isinstance(machine, PaxosMachine)}
    campaigns = [_campaign(scene, server) for name, server in states.items() if _is_preparing(server) and runs(name)]
    campaigns = [
        campaign for campaign in campaigns if scene.shows("pre-votes") or states[campaign.name].preparation is not None
    ]
    refusals = refusals_of(scene, campaigns, REASONS)
    members = [refusing(_member(canvas, scene, states, leading, name), refusals) for name in scene.moment.servers]
    spokes = [Spoke(name, state.leader) for name, state in states.items() if state.leader and state.leader in leading]
    spokes += [Spoke(name, campaign.name, True) for campaign in campaigns for name in campaign.tally.granted]
    return Consensus(
        states,
        Graph(members, spokes, _words),
        campaigns,
        refusals,
        cache(lambda: logs_of(scene, states)),
        lambda: columns_of(states),
        lambda name: _about(states[name]),
    )


def _is_preparing(state: State) -> bool:
    return state.role not in ("leader", "follower") and state.may_count()


def _tally(state: State) -> Tally:
    """The promises, or before there is a ballot, the servers that miss a leader too."""
    slot = state.commit_index + 1
    acceptors = state.configuration_for(slot).acceptors
    granted = state.granted if state.preparation is None else state.preparation.promised
    return Tally(
        granted=tuple(voter for voter in granted if voter in acceptors),
        refused=(),
        voters=len(acceptors),
        needed=state.quorums_for(slot).phase_1,
        is_pre_vote=state.preparation is None,
    )


def _campaign(scene: Scene, state: State) -> Campaign:
    timer = scene.world.node(state.name).timers.get((scene.spec.name, "election"))
    goal = "pre-votes for a new ballot" if state.preparation is None else f"promises for ballot {state.ballot}"
    return Campaign(state.name, goal, _tally(state), scene.world.now if timer is None else timer.set_at)


def _member(
    canvas: Canvas, scene: Scene, states: Mapping[str, State], leading: Mapping[str, Member], name: str
) -> Member:
    if name not in states:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    state = states[name]
    promised = states[name].acceptor.promised
    timer = election_timer(scene.moment, scene.spec.name, name)
    if name in leading:
        member = leading[name]
    elif _is_preparing(state) and state.preparation is None and not scene.shows("pre-votes"):
        member = Member(name, "timed out")
    elif _is_preparing(state):
        member = campaigning(canvas, name, _tally(state), "promises", timer)
    elif timer is None or not state.may_count():
        member = Member(name, "acceptor" if state.may_count() else NO_VOTE)
    elif (asker := states.get(promised.proposer)) and _is_preparing(asker) and asker.preparation is not None:
        member = voting(Member(name, timer=timer.fraction), f"promised {asker.name}", _tally(asker))
    else:
        member = Member(name, timer=timer.fraction)
    return member.numbered("ballot", promised.round) if promised != NO_BALLOT else member


def _words(flight: Flight) -> str:
    match flight.message:
        case messages.Accept(values=values):
            return payload_words(values[0], 8) if len(values) == 1 else f"{len(values)} values"
        case messages.Prepare(ballot=ballot):
            return f"prepare {ballot}"
        case messages.Promise():
            return "promise"
        case messages.Accepted():
            return "accepted"
        case messages.PrePrepare():
            return "leader gone"
        case messages.PrePromise(granted=granted):
            return "yes" if granted else "no"
        case _:
            return client_words(flight)


def _about(state: State) -> str:
    promised = state.acceptor.promised
    quorums = state.quorums_for(state.commit_index + 1)
    ballot = "nothing" if promised == NO_BALLOT else f"ballot {promised}"
    needed = counted(quorums.phase_1, "acceptor")
    return f"has promised {ballot}. Leading takes {needed}; choosing a value takes {quorums.phase_2}."

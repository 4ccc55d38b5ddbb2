"""Paxos' tile: the acceptors with their ballots and promises, above the slots that each has accepted."""

from __future__ import annotations

from tui.drawing.canvas import Canvas
from tui.frame.moment import timer_of
from tui.frame.scene import Scene
from tui.systems.paxos.frame import Holding, PaxosFrame, PaxosRow, SlotFace, take_paxos
from tui.tiles.graph import Spoke
from tui.tiles.member import Member
from tui.tiles.replicas import Entry, candidate, draw_entries, draw_replicas, leader

OPEN = "not chosen"


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    """Draw one Multi-Paxos log."""
    paxos = scene.recent(take_paxos)
    places = {row.node: place for place, row in enumerate(paxos.rows)}
    views = [row.view for row in paxos.rows if row.view is not None]
    spokes = [Spoke(view.name, paxos.leader) for view in views if paxos.leader and view.leader == paxos.leader]
    spokes += [Spoke(each, view.name, True) for view in paxos.preparing for each in view.promises if each != view.name]

    def draw_slots(row: Canvas, name: str) -> None:
        if name not in places or paxos.rows[places[name]].view is None:
            row.text(0, 0, "down", row.colors.vermilion)
            return
        slots = paxos.slots[-(row.width - (len(OPEN) + 1 if row.width > 30 else 0)) :]
        entries = [_entry(slot, places[name]) for slot in slots]
        draw_entries(row, entries, OPEN, sum(not each.is_final for each in entries if each) > 2)

    members = [_member(canvas, scene, paxos, row) for row in paxos.rows]
    draw_replicas(canvas, scene, members, spokes, draw_slots, "slots: each shows its ballot")


def _member(canvas: Canvas, scene: Scene, paxos: PaxosFrame, row: PaxosRow) -> Member:
    view = row.view
    if view is None:
        return Member(row.node, "down")
    if view.role == "leader":
        member = leader(canvas, row.node, row.node == paxos.leader)
        return member if member.ill else member._replace(caption=f"ballot {view.ballot.round}")
    if view.role == "preparing":
        return candidate(canvas, row.node, f"promised {len(view.promises)}/{view.quorums.phase_1}")
    timer = timer_of(scene.world.now, scene.world.node(row.node), scene.spec.name, "election")
    if view.role == "outsider" or timer is None:
        return Member(row.node, "no vote" if view.role == "outsider" else "acceptor")
    return Member(row.node, timer=timer.fraction)


def _entry(slot: SlotFace, place: int) -> Entry | None:
    match slot.holdings[place]:
        case Holding.NEWEST:
            return Entry(str(slot.rounds[place] % 10), slot.ballot.proposer, slot.chosen)
        case Holding.OLDER:
            return Entry(str(slot.rounds[place] % 10), "", False)
        case Holding.LEARNED:
            return Entry(str(slot.ballot.round % 10), slot.ballot.proposer, True)
        case Holding.COMPACTED:
            return Entry("░", "", True)
        case _:
            return None

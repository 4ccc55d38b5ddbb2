"""Every picture marks the nodes and messages of a walk, and leaves out the details that a lesson hides."""

from __future__ import annotations

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.pictures import LARGE_ZOOM, LESSON, ZOOM, step_until, text_of
from msgspec.structs import replace

from playground.health.details import DETAILS
from playground.model.spec import Spec, service_of
from playground.system_api.followed import Carrier, Followed, Remark, Step
from tui.drawing.names import COLORED_VALUES

BESIDE_A_PAGE, ABOVE_THE_STEPS = (40, 18), (76, 9)
"""What a walk's picture gets at 80x24: in a lesson, and on the dashboard."""
LONG_NAME = "LeaderAndIsrResponse"


def watched(kind):
    return closing(Watched(Spec(services=(service_of(kind),))))


def between_servers(board):
    world, servers = board.run.session.world, board.run.session.spec.nodes
    return [it for _, it in world.in_flight() if it.source != it.target and {it.source, it.target} <= {*servers}]


@pytest.mark.parametrize("kind", ["raft", "paxos", "synod", "keeper", "ring", "broker"])
def test_a_picture_of_any_size_has_the_remarks_and_the_messages_of_a_walk(kind):
    with watched(kind) as board:
        board.do("propose x at n1" if kind == "synod" else "kill n5")
        step_until(board, lambda: between_servers(board))
        step, carrier = Step(0, "n2 waits.", nodes=("n2",)), Carrier(between_servers(board)[0].number, LONG_NAME)
        walk = Followed(service=kind, client="", title="kill n5", label="", steps=(step,), latest=step)
        walk = replace(walk, remarks=(Remark("n2", "is late"),), carriers=(carrier,))
        for size in (BESIDE_A_PAGE, ABOVE_THE_STEPS, LESSON, ZOOM, LARGE_ZOOM):
            text = text_of(board, kind, size, walk)
            assert ("is late" in text, LONG_NAME in text) == (True, True), f"{size}\n{text}"
            assert re.search(r"».{1,2}n2|n2: is late", text), f"{size}\n{text}"


HIDDEN = {
    "raft": {
        "terms": r"\bterm\b", "timers": "━", "logs": "index", "commit": "commit|┃", "match": "match|next",
        "notes": "store", "captions": " leads", "status": "clients|healthy|✓ Raft", "story": "What happened",
    },
    "paxos": {"terms": "ballot|promised", "logs": "slot", "commit": "chosen"},
    "keeper": {
        "terms": "epoch", "logs": " zxid +1", "tree": "the tree on", "sessions": "session c1 ━", "stat": "version",
        "zxids": "czxid|#\\d", "acls": "world:anyone",
    },
    "ring": {"statistics": r"\d%|owns|(?m:replicas *$)"},
    "broker": {"terms": "epoch", "commit": "watermark", "logs": "▲", "statistics": "generation"},
}  # fmt: skip
"""By system and detail: what is on the screen unless the detail is hidden."""
COMMANDS = {"keeper": ["create /a x"], "broker": ["topic create t", "produce t k v", "group g add c1 t"]}


@pytest.mark.slow
@pytest.mark.parametrize("kind", HIDDEN)
def test_a_hidden_detail_is_nowhere_in_the_picture(kind):
    with watched(kind) as board:
        board.view.zoom = "tile"
        for command in COMMANDS.get(kind, ["put x 1"]):
            board.do(command, then=500_000)
        board.view.chosen = {"keeper": "/a"}
        sentences = {"captions", "story"}  # They are the system's own words, which hiding does not change.
        for detail, sign in HIDDEN[kind].items():
            board.view.hidden = frozenset(sentences - {detail})
            assert re.search(sign, board.whole((200, 60))), detail
            board.view.hidden = frozenset(sentences | {detail})
            assert not re.search(sign, board.whole((200, 60))), detail


@pytest.mark.parametrize(("detail", "sign"), [("pre-votes", "pre-vote|would vote"), ("votes", r"\d votes|□|votes for")])
def test_an_election_can_be_drawn_without_its_votes(detail, sign):
    with watched("raft") as board:
        board.do("kill leader")
        step_until(board, lambda: re.search(sign, text_of(board, "raft")))
        board.view.hidden = frozenset({detail})
        assert not re.search(sign, text_of(board, "raft"))


def test_the_inspector_leaves_out_the_fields_of_hidden_details():
    with watched("raft") as board:
        board.view.node = board.run.session.timelines["raft"].leader
        fields = ("current term", "voted for", "commit index", "peers", "timers")
        assert all(each in board.text("node", (80, 60)) for each in fields)
        board.view.hidden = frozenset(DETAILS)
        assert [each for each in (*fields, "role") if each in board.text("node", (80, 60))] == ["role"]


@pytest.mark.parametrize("value", COLORED_VALUES)
@pytest.mark.parametrize(("kind", "command"), [("synod", "propose {} at n1"), ("paxos", "put x {}")])
def test_a_value_that_is_named_after_a_colour_is_drawn_on_it(kind, command, value):
    with watched(kind) as board:
        board.do(command.format(value), then=200_000)
        rows = board.canvas(kind, ZOOM).page.rows()
        grounds = {
            styles[it.start()].bgcolor.triplet for chars, styles in rows for it in re.finditer(value, "".join(chars))
        }
        assert [max(each._fields, key=each._asdict().get) for each in grounds] == [value]

"""A setting that is typed into the console replays the user's actions. Any other key is written as before."""

from contextlib import closing

import pytest
from helpers.screen.boards import Watched
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, texts, without_frames
from helpers.screen.started import showing

from playground.cluster.session import Session
from playground.config.default_cluster import showcase
from playground.io.errors import BadInput
from playground.scripts.hints.situation import Situation
from playground.scripts.hints.typed_settings import all_settings, remark_on_name, settings_in
from tui.dashboard.what_if import WIDTH, draw_answer
from tui.dialogs.waiting import Waiting
from tui.dialogs.what_if import AnswerWindow
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.input.actions import add_machine
from tui.live.answering import answer_to
from tui.live.last_fault import last_fault
from tui.live.own_question import own_question
from tui.live.what_if import WhatIf, suggestions
from tui.systems.what_if import FaultKind

SECOND = 1_000_000
SPEC = showcase()


@pytest.fixture
def board(request):
    with closing(Watched(showing(*request.param) if hasattr(request, "param") else SPEC)) as watched:
        yield watched


def answer_of(run, question):
    run.update_branch()
    spec = WhatIf(run.session.spec).with_further(question.settings).applied()
    return answer_to(question, spec, run.session, run.branches, tuple(run.session.timelines))


def asked(run, *settings):
    run.update_branch()
    return answer_of(run, own_question(run, WhatIf(run.session.spec), settings))


def lose_a_write(board):
    """Write with acks=1 to n5, which leads the key's partition and is cut off from its followers."""
    board.do("partition n4 n5 app2 | *", "broker: produce orders fruit apple --acks 1 on app2", then=2 * SECOND)
    board.do("heal", then=2 * SECOND)


@pytest.mark.parametrize(
    ("line", "settings"),
    [
        ("set acks=1", ["acks=1"]),
        ("set acks=nonsense", ["acks=nonsense"]),
        ("set r = 1, w=1", ["r=1", "w=1"]),
        ("set kafka.min.insync.replicas=1 consumers=3", ["kafka.min.insync.replicas=1", "consumers=3"]),
        ('set raft.members=["n1", "n2"] unknown=2', ['raft.members=["n1", "n2"]', "unknown=2"]),
        ("set network.latency=exponential 5ms", ["network.latency=exponential 5ms"]),
        ("set x=1", []),
        ("set acks 1", []),
        ('set x="y acks=1"', []),
        ("raft: set acks=1", []),
    ],
)
def test_a_line_has_settings_if_it_names_one(line, settings):
    assert settings_in(line, SPEC) == settings


@pytest.mark.slow
def test_the_console_knows_every_setting_that_the_search_lists():
    for key, _, aliases in all_settings(SPEC):
        for name in (key, *aliases):
            assert settings_in(f"set {name}=1", SPEC), name


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("set akcs=1", "acks=1"),
        ("set acks 1", "acks=1"),
        ("set ring.rr=1", "ring.r=1"),
        ("set vnodes=8", "num_tokens=8"),
        ("set x=1", None),
        ("set key=1", None),
    ],
)
def test_a_key_that_resembles_a_setting_gets_a_remark(line, meant):
    remark = remark_on_name(Situation(Session(SPEC, 1), "raft", SPEC.nodes, ()), line)
    assert meant in remark if meant else not remark


@pytest.mark.parametrize("setting", ["acks=7", "acks=all", 'services=["raft"]', "expect.settle=1s"])
def test_a_setting_that_cannot_be_compared_is_rejected(board, setting):
    with pytest.raises(BadInput):
        own_question(board.run, WhatIf(SPEC), [setting])


@pytest.mark.slow
@pytest.mark.parametrize("board", [("raft", "broker")], indirect=True)
def test_acks_all_saves_a_lost_write_although_later_faults_have_followed(board):
    lose_a_write(board)
    board.do("kill n1", "broker: consume orders/4 --offset 0 on app2", then=SECOND)
    run = board.run
    fault = last_fault(run.session.interventions, run.session.spec)
    assert fault.kind is FaultKind.KILL, "A read adds no consumer."

    offered, *_ = suggestions(run, WhatIf(run.session.spec), fault, ("raft", "broker"))
    for found in (answer_of(run, offered), asked(run, "acks=all")):
        assert found.fault.kind is FaultKind.PARTITION
        assert [own.figures.lost_writes for own in found.runs] == [1, 0]


@pytest.mark.slow
@pytest.mark.parametrize("board", [("ring", "broker")], indirect=True)
def test_a_count_is_drawn_in_proportion(board):
    board.do(*add_machine(board.run.session).commands, then=2 * SECOND)
    found = asked(board.run, "placement=modulo", "initial_tokens=[]")
    canvas = Canvas.blank(WIDTH, 20, Look(), {})
    draw_answer(canvas, found)
    ring, modulo = (row.count("█") for row in canvas.page.chars if "█" in row)
    before, after = (metric.value for metric in found.stated[0])
    assert before < after
    assert ring == pytest.approx(modulo * before / after, abs=1)


@pytest.mark.slow
async def test_the_search_leads_to_a_comparison_and_an_ordinary_key_is_written(monkeypatch):
    monkeypatch.setattr(Waiting, "after", 600)
    app = without_frames(newcomer())
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape", "x")
        await let_pass(app, pilot, SECOND)
        commands = texts(app)
        await press(pilot, "W", "s", *"num_tok")
        assert "ring.virtual_nodes=2" in shown(app)
        await press(pilot, "enter", "8", "enter")
        assert isinstance(app.screen, AnswerWindow)
        assert (app.screen.answer.service, app.screen.answer.question.values) == ("ring", ("2", "8"))
        await press(pilot, "escape")
        assert "valid values" in answer(app, "set acks=7")
        assert texts(app) == commands

        assert "set acks=1" in answer(app, "set akcs=1")
        assert "setting" not in answer(app, "set x=1")
        assert len(texts(app)) == len(commands) + 2

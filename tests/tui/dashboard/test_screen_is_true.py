"""Under random keys and faults, each leader, count, lag, side and health on the screen is that of the world."""

import random
import re
from contextlib import closing

import pytest
from helpers.play import random_move
from helpers.screen.boards import Watched, alone, watching
from helpers.screen.pictures import TILE, text_of
from helpers.screen.piloting import let_pass, newcomer, press
from helpers.screen.started import showing
from helpers.screen.truth import Truth
from helpers.tiers import cases

from playground.health.elections import ElectionState
from playground.io.errors import BadInput
from playground.systems.broker.state.groups import GroupState
from playground.systems.broker.state.service import BrokerState
from tui.drawing.paper import clip
from tui.input.key_commands import CannotNow
from tui.systems.raft import tile as raft_tile
from tui.tiles.cards import card

MS = 1_000


def played(seed, steps):
    chance = random.Random(seed)
    with closing(watching()) as board:
        truth = Truth(board.run.session)
        for _ in range(steps):
            try:
                board.do(*random_move(chance, board.run.session))
            except BadInput, CannotNow:
                continue
            for wait in (0, chance.randrange(300), chance.randrange(1_200)):
                board.do(then=wait * MS)
                truth.check(board)
        return truth, [each.text for each in board.run.session.interventions]


@pytest.mark.parametrize(("seed", "steps"), cases(slow=[(1, 6)], long=[(1, 12), (2, 12)]))
def test_the_screen_agrees_with_the_world_under_random_faults(seed, steps):
    truth, commands = played(seed, steps)
    assert not truth.wrong, (truth.wrong[:5], commands)
    assert truth.claims.total() > 100


KEYS = (
    *[("x",)] * 3, *((str(number), "x") for number in range(1, 10)), ("z",), ("tab", "z"), ("tab",), ("e",),
    ("p", "s"), ("p", "l"), ("p", "b"), ("p", "1", "2", "enter"), ("p", "3", "8", "9", "enter"), *[("H",), ("C",)] * 3,
    ("n",), ("N",), ("m",), ("M",), ("u",), ("U",), ("v",), ("enter",), ("escape",), ("a",), ("K",), (".",), (",",),
    ("<",), (">",),
)  # fmt: skip
"""What a user does in one go."""


async def pressed(seed, steps):
    """The claims that were compared and the false ones, and the keys."""
    chance, app, done, truths = random.Random(seed), newcomer(showing()), [], []
    async with app.run_test(size=(130, 40)) as pilot:
        await press(pilot, "t")
        for _ in range(steps):
            if not truths or truths[-1].session is not app.main.run.session:
                truths.append(Truth(app.main.run.session))
            done.append(chance.choice(KEYS))
            await press(pilot, *done[-1])
            while app.screen is not app.main:  # A choice that is not offered now leaves its dialog open.
                await press(pilot, "escape")
            if truths[-1].session is not app.main.run.session:  # Going back replays the run in another session.
                truths.append(Truth(app.main.run.session))
            board = Watched(run=app.main.run, may_go_back=True)
            for wait in (0, chance.randrange(900)):
                await let_pass(app, pilot, wait * MS)
                truths[-1].check_screen(app)
                truths[-1].check(board)
    return sum(each.claims.total() for each in truths), [line for each in truths for line in each.wrong], done


@pytest.mark.parametrize(("seed", "steps"), cases(slow=[(1, 5)], long=[(2, 25)]))
async def test_the_screen_agrees_with_the_world_under_random_keys(seed, steps):
    claims, wrong, keys = await pressed(seed, steps)
    assert not wrong, (wrong[:5], keys)
    assert claims > 100


def wrong_after(*commands, then):
    with closing(Watched()) as board:
        truth = Truth(board.run.session)
        board.do(*commands, then=then)
        truth.check(board)
        return " ".join(truth.wrong)


def test_a_leader_without_a_quorum_that_is_said_to_work_is_noticed(monkeypatch):
    as_leader = ElectionState.as_leader
    monkeypatch.setattr(ElectionState, "as_leader", lambda state, name: as_leader(state, name)._replace(works=True))
    assert "leader: " in wrong_after("isolate leader(raft)", then=20 * MS)


def test_a_crown_on_a_broker_that_has_restarted_is_noticed(monkeypatch):
    monkeypatch.setattr(BrokerState, "acts_as_leader", lambda state, record: True)
    assert "crown: " in wrong_after("restart all", then=5 * MS)


@pytest.mark.slow
def test_a_wrong_lag_is_noticed(monkeypatch):
    monkeypatch.setattr(GroupState, "lag", 0)
    assert "lag: " in wrong_after("kill c1 c2", then=1_000 * MS)


def test_a_count_of_partitions_that_leaves_out_those_with_a_dead_follower_is_noticed(monkeypatch):
    monkeypatch.setattr(BrokerState, "blocked", BrokerState.leaderless)
    assert "count: " in wrong_after("kill n3", then=20 * MS)


THREE_SIDES = "partition n1 n2 | n3 n4 | n5"


@pytest.mark.slow
def test_on_three_sides_partitions_say_what_they_wait_for_and_labels_fit():
    with closing(watching()) as board:
        truth = Truth(board.run.session)
        board.do(THREE_SIDES, then=2_000 * MS)
        truth.check(board)
        broker, raft = text_of(board, "broker", TILE), text_of(board, "raft", TILE)
    assert (truth.wrong, truth.claims["stuck"] > 0) == ([], True)
    assert len(re.findall(r"p\d.*!n\d.*no controller", broker)) == 6
    assert "lag 0" not in broker
    assert "…" not in raft
    assert re.search(r"pre-vote\b|2/5 pre-votes", raft)


def test_a_crown_on_a_leader_that_cannot_commit_is_noticed(monkeypatch):
    monkeypatch.setattr(BrokerState, "awaited", lambda state, record: [])
    assert "stuck: " in wrong_after(THREE_SIDES, then=20 * MS)


@pytest.mark.slow
def test_a_count_that_is_cut_short_is_noticed(monkeypatch):
    monkeypatch.setattr(card, "abbreviate", clip)
    with alone("raft") as board:
        truth = Truth(board.run.session)
        board.do(THREE_SIDES, then=1_000 * MS)
        truth.check_votes(board.text("raft"))
    assert "label: " in " ".join(truth.wrong)


@pytest.mark.slow
@pytest.mark.parametrize("is_planted", [False, True])
def test_no_vote_is_drawn_before_it_is_counted(monkeypatch, is_planted):
    if is_planted:
        monkeypatch.setattr(raft_tile, "voting", lambda member, words, tally: member._replace(remark=words))
    with alone("raft") as board:
        truth = Truth(board.run.session)
        board.do("kill leader(raft)")
        while not truth.working_leaders():
            board.do(then=MS)
            if any(each.role == "candidate" for each in truth.states("raft").values()):
                truth.check_votes(board.text("raft", (100, 30)))
    assert bool(truth.wrong) == is_planted


@pytest.mark.slow
def test_a_trigger_is_blamed_for_its_fault_after_the_cause_of_the_election():
    with alone("raft") as board:
        old = board.run.session.leader("raft")
        victim = next(name for name in ("n2", "n1") if name != old)
        board.do(f"when {victim} receives RequestVote kill it", f"pause {old}", then=1_000 * MS)
        story = board.text("story", (120, 24))
    assert re.search(
        rf"you +Paused {old}\..*trigger +{victim} received RequestVote, so the trigger killed", story, re.S
    )
    assert "Killed" not in story


@pytest.mark.slow
def test_the_picture_and_the_sentence_of_a_join_have_one_count():
    with alone("ring") as board:
        truth, session = Truth(board.run.session), board.run.session
        board.view.tiles = ("ring",)
        board.do("ring: add node n6")
        while not session.state("ring").ring.coming:
            board.do(then=MS)
        while session.state("ring").ring.coming:
            truth.check_copies(board.frame((100, 30)), session.state("ring").copies[1])
            board.do(then=4 * MS)
    assert (truth.wrong, truth.claims["copies"] > 3) == ([], True)

"""The cards of Raft and Paxos, read back from the picture and compared with the machines."""

import random
import re
from collections import Counter
from contextlib import closing, suppress
from itertools import pairwise

import pytest
from helpers.screen.boards import LOOK, Watched, alone
from helpers.screen.hunting import MS, spec_of
from helpers.screen.pictures import drawn, step_until
from helpers.tiers import cases

from playground.config.variation import varied
from playground.io.errors import BadInput
from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.tiles import member
from tui.tiles.cards import card
from tui.tiles.traffic import ELECTION_SIGNS

SMALL, USUAL, LARGE = TILES = (24, 10), (36, 18), (62, 38)
"""The canvases of the default screen at 80x24, 120x36 and 200x60."""

BAR = re.compile("[━╸─]{6,}")


def cluster(kind, count):
    return closing(Watched(varied(spec_of(kind, ()), [f"nodes={count}"])))


def picture(board, size, look=LOOK):
    return drawn(board, board.view.service, size, look=look, is_calm=size[0] < 50)


def states(board):
    session = board.run.session
    machines = {name: session.world.machine(name, board.view.service) for name in session.spec.nodes}
    return {name: machine.state for name, machine in machines.items() if machine is not None}


def cards_in(canvas):
    """By server: the text of its card. That is the cells around its chip that have the card's background."""
    page = canvas.page
    cards = {}
    for x, y, width, kind, name in canvas.marks.targets:
        is_chip = kind == "node" and name.startswith("n") and width == len(name) + 2
        if not is_chip or name in cards:
            continue
        ground = page.styles[y][x + width].bgcolor
        end = x + width
        while end < page.width and page.styles[y][end].bgcolor == ground:
            end += 1
        bottom = y + 1
        while bottom < page.height and page.styles[bottom][x].bgcolor == ground:
            bottom += 1
        cards[name] = "\n".join("".join(row[x:end]) for row in page.chars[y:bottom])
    return cards


def term_of(kind, state):
    return state.current_term if kind == "raft" else state.promised.round


def counts_of(kind, state):
    """How many votes a candidate may be said to have. In Raft, its own may count before it is on disk."""
    if kind == "paxos":
        return {len(state.granted if state.preparation is None else state.preparation.promised)}
    granted = {name for name, is_granted in state.votes.items() if is_granted}
    return {len(granted), len({state.name, *granted})}


def check_card(board, name, text, seen):
    kind = board.view.service
    world = board.run.session.world
    everyone = states(board)
    if name not in everyone:
        assert "down" in text, text
        return
    state = everyone[name]
    terms = re.findall(r"(?:term |ballot |\b[tb])(\d+)", text.splitlines()[0])
    assert terms == [str(term_of(kind, state))] or (kind, term_of(kind, state), terms) == ("paxos", 0, []), "term"
    if world.node(name).paused:
        assert ("‖" in text, BAR.search(text)) == (True, None), text
        return
    assert ("♛" in text) == (state.role == "leader"), text
    if bar := BAR.search(text):
        left = world.timer(name, kind, "election").due - world.now
        cells = len(bar[0]) * left / board.run.session.spec.services[0].settings.election_timeout_longest
        assert abs(bar[0].count("━") + bar[0].count("╸") / 2 - cells) <= 0.61, "timer"
        seen["timer"] += 1
    elif state.role == "follower":
        assert re.search("vote|promised|for n|no", text), "Only an answer may take the place of a timer."
    if re.search(r"\d( of |/)\d", text):
        voters = len(board.run.session.spec.nodes)
        assert any(re.search(rf"\b{count}( of |/){voters}\b", text) for count in counts_of(kind, state)), "count"
        seen["count"] += 1
    elif state.role not in ("leader", "follower"):
        assert "pre-vote" in text, text
    if re.search(r"(votes for|voted|promised) n\d", text):
        chosen = state.voted_for if kind == "raft" else state.promised.proposer
        assert re.search(rf"(votes for|voted|promised) {chosen}\b", text), text
        seen["vote"] += 1


def check_picture(board, size, seen):
    canvas = picture(board, size)
    text = canvas.page.plain()
    cards = cards_in(canvas)
    assert {*cards} == {*board.run.session.spec.nodes}, text
    for name, own in cards.items():
        assert not re.search("[╳●?✓⠁-⣿…]", own), f"Something covers a card:\n{text}"
        check_card(board, name, own, seen)
    scene = Board().take(board.run, board.view).scene(board.view.service)
    blocked = scene.world.network.blocked
    shown = {each.value for each in canvas.marks.targets if each.kind == "message"}
    for flight in scene.flights():
        if flight.kind in ELECTION_SIGNS and not flight.lost and not blocked(flight.source, flight.target):
            assert str(flight.number) in shown, f"{flight} is not in sight:\n{text}"
            seen["flight"] += 1


def drawn_fault(chance, board):
    names = board.run.session.spec.nodes
    leader = board.run.session.timelines[board.view.service].leader or names[0]
    some = " ".join(chance.sample(names, chance.randint(1, max(1, len(names) // 2))))
    other = chance.choice(names)
    faults = (f"kill {leader}", f"pause {leader}", f"isolate {leader}", f"partition {some} | rest", f"kill {some}")
    return chance.choice((*faults, f"cut {leader} -- {other}"))


def play(kind, count, seed):
    """Look at three faults and the elections that follow them. Returns how often each kind of fact was compared."""
    chance = random.Random(f"{kind} {count} {seed}")
    seen = Counter()
    with cluster(kind, count) as board:
        for fault in ("kill leader", None, None):
            with suppress(BadInput):  # A single server has nobody to be cut off from.
                board.do(fault or drawn_fault(chance, board))
            end = board.run.now + 400 * MS
            looks = 0
            while board.run.now < end:
                is_electing = any(each.role not in ("leader", "follower") for each in states(board).values())
                if looks < 14 and (is_electing or chance.random() < 0.01):
                    looks += 1
                    check_picture(
                        board, chance.choice((*TILES, (chance.randint(24, 130), chance.randint(12, 40)))), seen
                    )
                board.do(then=2 * MS)
            board.do("calm", then=500 * MS)
    return seen


@pytest.mark.parametrize(
    ("kind", "count", "seed"),
    cases(
        slow=[*(("raft", count, 1) for count in (1, 2, 3, 5, 6, 9)), *(("paxos", count, 1) for count in (4, 7, 8))],
        long=[(kind, count, seed) for kind in ("raft", "paxos") for count in range(1, 10) for seed in range(2, 6)],
    ),
)
def test_each_card_has_its_servers_term_timer_and_votes_at_any_size(kind, count, seed):
    seen = play(kind, count, seed)
    assert count < 4 or {*seen} >= {"timer", "count", "flight"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("owner", "name", "bug", "fact"),
    [
        (card, "_timers", lambda moment, spec: {}, "timer"),  # Each bar is then to the scale of its own timeout.
        (member.Member, "numbered", lambda self, noun, number: self._replace(badge="t1", short_badge="t1"), "term"),
        (member.Tally, "words", lambda self, noun: f"{len(self.granted)} of {self.needed} {noun}", "count"),
    ],
)
def test_a_false_card_is_noticed(monkeypatch, owner, name, bug, fact):
    monkeypatch.setattr(owner, name, bug)
    with pytest.raises(AssertionError, match=f"^{fact}"):
        play("raft", 5, 1)


@pytest.mark.parametrize("size", [USUAL, LARGE])
def test_a_candidate_has_its_new_term_its_timer_and_its_count(size):
    with alone("raft") as board:
        board.do("kill leader")
        step_until(board, lambda: any(each.role == "pre_candidate" for each in states(board).values()))
        assert "wants to lead" in picture(board, size).page.plain()

        def candidates():
            return [each for each in states(board).values() if each.role == "candidate" and len(each.votes) == 2]

        step_until(board, candidates)
        (state,) = candidates()
        (voter,) = {*state.votes} - {state.name}
        cards = cards_in(picture(board, size, Look(monochrome=True)))
        assert re.search(rf"term {state.current_term}\s+{BAR.pattern}\s+candidate\s+2 of 5 votes", cards[state.name])
        assert f"votes for {state.name}" in cards[voter]


@pytest.mark.parametrize("kind", ["raft", "paxos"])
def test_a_server_outside_the_voters_says_that_it_has_no_vote(kind):
    with closing(Watched(varied(spec_of(kind, ()), [f'{kind}.members=["n1", "n2", "n3"]']))) as board:
        for size in TILES:
            cards = cards_in(picture(board, size))
            assert [name for name in cards if "non-voter" in cards[name]] == ["n4", "n5"]


@pytest.mark.parametrize(("count", "size"), [(5, SMALL), (5, USUAL), (9, USUAL), (9, LARGE)])
def test_each_cut_link_has_its_sign_beside_the_cards(count, size):
    with cluster("raft", count) as board:
        names = board.run.session.spec.nodes
        for one, other in ((one, other) for one in names[:3] for other in names if one < other):
            board.do("heal", f"cut {one} -- {other}")
            canvas = picture(board, size)
            assert "╳" in canvas.page.plain(), (one, other)
            assert not any("╳" in text for text in cards_in(canvas).values())


def test_at_full_speed_the_timers_change_in_few_frames():
    """Heartbeats refill them twenty times a second, and each change costs the terminal bytes."""
    with alone("raft") as board:
        frames = Board()
        bars = []
        for _ in range(60):
            board.do(then=33 * MS)
            taken = frames.take(board.run, board.view, 0.033)
            canvas = Canvas.blank(*USUAL, LOOK, taken.machines)
            board.run.log.displays["raft"].picture(canvas, taken.scene("raft"))
            bars.append(BAR.findall(canvas.page.plain()))
        changes = sum(one != other for one, other in pairwise(bars))
        assert 0 < changes <= len(bars) // 3

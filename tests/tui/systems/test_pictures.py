"""What the systems' pictures show, from a tile to the largest zoom."""

import re
from contextlib import closing

import pytest
from helpers.screen.boards import Watched, cluster_for, only
from helpers.screen.pictures import (
    LESSON,
    SIZES,
    SMALL_TILE,
    SMALL_ZOOM,
    TILE,
    ZOOM,
    drawn,
    lags_of,
    played,
    step_until,
    text_of,
)
from helpers.screen.started import at_work

from algorithms.raft import rules as raft_rules
from playground.cluster.commands.topology import arrange as topology
from playground.narration.follow.follower import Follower, sample
from tui.dashboard.board import Board
from tui.drawing.canvas import Canvas
from tui.drawing.style import Look
from tui.drawing.theme import OWN
from tui.systems.broker.group_news import JUST_AFTER
from tui.systems.raft.tile import REASONS
from tui.tiles.arrangement import arrange
from tui.tiles.election import _refusal

MS = 1_000
SERVICES = ("ring", "raft", "broker", "paxos", "keeper")


@pytest.fixture
def board(request):
    with closing(Watched(run=at_work(cluster_for(request), then=500 * MS))) as watched:
        yield watched


def raft(board, node):
    return board.run.session.world.machine(node, "raft").state


# ---------------------------------------------------------------- all systems


@pytest.mark.slow
@pytest.mark.parametrize("service", SERVICES)
def test_messages_between_seven_machines_can_be_seen_and_clicked_in_a_small_zoom(board, service):
    board.do("add node n6", "add node n7", then=200 * MS)
    world = board.run.session.world

    def between_servers():
        packets = (each for _, each in world.in_flight() if each.service == service and each.source != each.target)
        return {str(each.number) for each in packets if each.source[0] == each.target[0] == "n"}

    step_until(board, between_servers)
    for size in (SMALL_ZOOM, LESSON, ZOOM, *((SMALL_TILE, TILE) if service in ("raft", "paxos") else ())):
        targets = drawn(board, service, size).marks.targets
        assert between_servers() & {each.value for each in targets if each.kind == "message"}, size
        assert {f"n{number}" for number in range(1, 8)} <= {each.value for each in targets if each.kind == "node"}


def test_a_slow_link_says_how_slow_it_is_and_can_be_clicked(board):
    board.do("delay n1 -> n4 300ms")
    canvas = drawn(board, "raft")
    assert "≈ 300 ms" in canvas.page.plain()
    assert ("link", "n1 n4") in [each[3:] for each in canvas.marks.targets]


@pytest.mark.parametrize("servers", range(1, 14))
def test_no_two_machines_of_a_graph_overlap_or_leave_it(servers):
    names = tuple(f"n{number}" for number in range(servers))
    for cut in {0, 1, servers // 2}:
        blocked = frozenset(pair for a in names[:cut] for b in names[cut:] for pair in ((a, b), (b, a)))
        for width, height in ((36, 8), (41, 14), (60, 12), (55, 20), (71, 29)):
            if places := arrange(width, height, topology(names, (), blocked)):
                points = list(places.points.values())
                assert all(0 <= x < width and 0 <= int(y) <= height - places.rows for x, y in points)
                for place, (x, y) in enumerate(points):
                    assert all(abs(x - a) > 11 or abs(y - b) >= places.rows for a, b in points[:place])


def test_twelve_servers_have_twelve_colours_in_every_palette():
    for palette in OWN.values():
        assert len({Look(palette).node_hue(number) for number in range(12)} - {palette.vermilion}) == 12


@pytest.mark.parametrize("service", SERVICES)
def test_a_followed_write_is_seen_on_its_way_and_where_it_is_stored(board, service):
    session = board.run.session
    follower = Follower(session, session.do(sample(session, service, True, 1)).request_id)

    def has_come(condition):
        follower.look()
        return condition(follower.followed())

    step_until(board, lambda: has_come(lambda followed: followed.carriers))
    followed = follower.followed()
    for size in (LESSON, SMALL_ZOOM, ZOOM):
        text = text_of(board, service, size, followed)
        assert re.search(f"{followed.carriers[0].label} [→↑↓]|← {followed.carriers[0].label}", text), text
        assert followed.client in text
    step_until(board, lambda: has_come(lambda followed: len(followed.holders) > 1))
    followed = follower.followed()
    assert followed.remark(followed.holders[0]).text in text_of(board, service, ZOOM, followed)


@pytest.mark.slow
@only("raft")
def test_a_table_is_painted_again_only_a_few_times_a_second_but_at_once_for_a_selection(board):
    films, logs = Board(), []

    def frame():
        picture = films.take(board.run, board.view, 0.02)
        canvas = Canvas.blank(*ZOOM, Look(), picture.machines)
        board.run.log.displays["raft"].picture(canvas, picture.scene("raft"))
        return "\n".join(line[58:] for line in canvas.page.plain().splitlines())

    for _ in range(25):
        board.do(then=60 * MS)
        logs.append(frame())
    assert 3 <= len(set(logs)) <= 5
    board.view.node = "n4"
    assert "n4 voted for" in frame()


# ---------------------------------------------------------------- Raft and Paxos


def test_the_logs_have_indexes_values_and_terms(board):
    leader = raft(board, board.run.session.leader("raft"))
    put = leader.log.entry(leader.log.last_index).payload.command
    text = text_of(board, "raft", SIZES[-1])
    assert re.search(rf"index .* {leader.log.last_index} +commit", text)
    assert f"{put.key}={put.value}" in text
    assert re.search(rf"{leader.name} ♛ .*1 (no-op|k).* ┃.* {leader.commit_index}\b", text)
    assert {"app1", "app2"} <= set(text.split())


@pytest.mark.slow
@pytest.mark.parametrize(("board", "word"), [("raft", "uncommitted"), ("paxos", "not chosen")], indirect=["board"])
def test_committed_entries_stay_committed_when_all_servers_are_down(board, word):
    board.do(then=1_000 * MS)
    board.do("kill n1 n2 n3 n4 n5", then=10 * MS)
    canvas = drawn(board, board.view.service, TILE)
    assert word not in canvas.page.plain()
    assert re.search(r"n1( +1){5}", canvas.page.plain())
    assert not any(word in meaning for meaning in canvas.marks.legend)


@only("raft")
def test_each_voter_shows_its_term_and_its_vote(board):
    board.do(f"kill {board.run.session.leader('raft')}")
    running = [name for name in board.run.session.spec.nodes if board.run.session.world.node(name).up]
    step_until(
        board,
        lambda: any(
            raft(board, name).voted_for not in (None, name) and raft(board, name).current_term == 2 for name in running
        ),
    )
    winner = next(name for name in running if raft(board, name).role == "candidate")
    text = text_of(board, "raft")
    assert f"votes for {winner}" not in text  # The candidate has not counted it yet.
    assert f"{winner} is requesting votes in term 2 and needs 3 of 5." in text
    step_until(board, lambda: any(name != winner for name in raft(board, winner).votes))
    assert text_of(board, "raft").count(f"votes for {winner}") == 1
    step_until(board, lambda: raft(board, winner).role == "leader")
    assert "won: 3 of 5" in text_of(board, "raft")
    assert "■ ■ ■ │ □ □" in text_of(board, "raft")


@only("raft")
def test_a_refused_vote_says_why(board):
    leader = board.run.session.leader("raft")
    lonely = next(name for name in board.run.session.spec.nodes if name != leader)
    board.do(f"cut {leader} -- {lonely}")
    step_until(board, lambda: False in raft(board, lonely).votes.values())
    text = " ".join(text_of(board, "raft").split())
    assert f"no: follows {leader}" in text
    assert re.search(rf"rejects {lonely}: it recently heard|reject {lonely}: each recently heard", text)


def test_only_a_refused_vote_counts_as_a_refusal_in_an_election():
    stale = raft_rules.STALE_CANDIDATE.words(term=3)
    assert _refusal(raft_rules.STALE_TERM.words(leader="n1", old_term=2, term=3), REASONS) is None
    refused = raft_rules.REFUSE_VOTE.words(candidate="n1", term=2, reason=stale)
    assert _refusal(refused, REASONS) == ("n1", "in term 3", "it was already in term 3", "")


@pytest.mark.slow
def test_a_candidate_with_a_shorter_log_is_told_so(board):
    leader = board.run.session.leader("raft")
    late, *others = (name for name in board.run.session.spec.nodes if name != leader)
    board.do(f"kill {late}", then=500 * MS)
    # The voter restarts too, so its own timer is far off. A card that campaigns shows its tally, and no refusal.
    voter = others[0]
    board.do(f"kill {leader} {' '.join(others)}", f"restart {late} {voter}", then=20 * MS)
    board.do(f"fire election on {late}")
    step_until(board, lambda: raft(board, late).votes.get(voter) is False)
    assert "no: longer log" in text_of(board, "raft")


@pytest.mark.slow
@only("raft")
def test_a_refusal_leaves_the_picture_when_another_campaign_begins(board):
    leader = board.run.session.leader("raft")
    lonely, other, *_ = (name for name in board.run.session.spec.nodes if name != leader)
    board.do(f"cut {leader} -- {lonely}")
    board.frame((120, 36))  # A refusal lingers only if the screen has passed it.
    step_until(board, lambda: list(raft(board, lonely).votes.values()).count(False) > 1)
    board.frame((120, 36))
    board.do(f"kill {lonely}", then=1 * MS)
    assert "no: follows" in board.text("raft", ZOOM)
    board.do(f"isolate {other}", f"fire election on {other}")
    step_until(board, lambda: raft(board, other).votes)
    assert "no: follows" not in board.text("raft", ZOOM)


# ---------------------------------------------------------------- the broker


def test_a_partition_in_full_has_each_replica_the_watermark_and_its_reader(board):
    board.view.chosen = {"broker": "orders/4"}
    state = board.run.session.state("broker")
    record = state.partitions[4]
    for size in (SMALL_ZOOM, ZOOM):
        text = text_of(board, "broker", size)
        assert re.search(rf"♛{record.leader} +■[ ■□]*leader, epoch 0", text)
        assert text.count("■  in sync") + text.count("■   in sync") == 2
        assert f"high watermark {state.ends[record.partition][1]}" in text
        assert "c2 next: " in text
        assert "controller" in text


@pytest.mark.slow
@only("broker")
def test_the_lag_is_that_of_the_state_even_without_a_consumer(board):
    board.do("kill c1 c2", then=3_000 * MS)
    lag = board.run.session.state("broker").groups["billing"].lag
    text = text_of(board, "broker", TILE)
    assert lag > 50
    assert f"0 consumers, lag {lag}" in text
    lags = lags_of(board)
    assert sum(lags.values()) == lag
    assert all(re.search(rf"p{number} .*▮ +{own} unread", text) for number, own in lags.items())


@pytest.mark.slow
@only("broker")
def test_consumers_that_the_group_has_expelled_have_no_wires(board):
    board.do("partition c1 c2 | n1 n2 n3 n4 n5 app1 app2", then=3_000 * MS)
    text = text_of(board, "broker", TILE)
    assert "0 consumers" in text
    assert "c1 c2 outside the group" in text
    assert not re.search(r" p\d n.*─", text)


@only("broker")
def test_a_topic_is_still_shown_while_the_brokers_restart(board):
    board.do("kill n1 n2 n3 n4 n5", then=100 * MS)
    board.do("restart all", then=5 * MS)
    assert text_of(board, "broker", TILE).count("no leader") == 6
    assert all(word not in text_of(board, "broker") for word in ("♛", "leads p"))
    assert re.search("… (all 6|6 of 6) ", board.text("broker"))
    assert " served" not in board.text("broker").rpartition("\n")[0]


@pytest.mark.slow
@only("broker")
def test_a_seventh_consumer_stands_idle(board):
    board.do(*["add consumer"] * 5, then=2_000 * MS + JUST_AFTER)  # Until then, lanes can fill a large tile.
    for size in SIZES:
        assert re.search(r"c\d idle", text_of(board, "broker", size)), size


@pytest.mark.slow
def test_records_that_a_new_leader_lacks_are_marked_on_the_old_leaders_disk():
    with played("two-designs-acks-all-and-acks-1") as board:
        board.do(then=2_900 * MS)
        assert re.search("n1 +■+✕{11} ", text_of(board, "acks_1", TILE))


# ---------------------------------------------------------------- the ring


@pytest.mark.slow
def test_a_store_that_uses_hash_mod_n_shows_its_figure_and_the_ring_beside_it_does_not():
    with played("two-designs-ring-and-modulo") as board:
        board.do(then=6_000 * MS)
        story = " ".join(each.text for each in board.run.monitor.story if each.service == "modulo")
        moved = board.run.recorder.services["modulo"].balance.fields()["moves"][0].moved
        assert f"{moved} of 720" in story
        assert f"{moved / 720:.0%} of" in text_of(board, "modulo", TILE)
        assert "hash mod n" not in text_of(board, "ring", TILE)


@pytest.mark.slow
def test_a_file_is_a_strip_of_chunks_that_a_read_collects():
    with played("file-on-three-nodes-slowly") as board:
        step_until(board, lambda: board.run.now > 1_200 * MS)
        assert re.search(r"Writing: \d+ of 37 chunks", text_of(board, "ring"))
        seen = []
        while not seen or "SHA-256 matches" not in seen[-1]:
            board.do(then=150 * MS)
            seen.append(text_of(board, "ring"))
        counts = [count for text in seen for count in range(38) if f"Reading: {count} of" in text]
        assert len(counts) > 2
        assert counts == sorted(counts)
        rows = [line for line in seen[-1].splitlines() if re.match(r" [ABC] .*has \d+$", line)]
        assert [sum(row[column] == "▆" for row in rows) for column in range(5, 79, 2)] == [2] * 37


# ---------------------------------------------------------------- the keeper


def test_the_tree_shows_who_holds_a_lock_who_watches_and_the_sessions():
    with played("keeper-expired-lock-holder") as board:
        board.do(then=1_000 * MS)
        for size in (TILE, LESSON, SMALL_ZOOM, ZOOM):
            text = text_of(board, "keeper", size)
            assert re.search(r"lock-0000 +c1 holds it ◕ c2", text), text
            assert re.search(r"session c2 ━+", text), text
        assert drawn(board, "keeper").marks.items == ["/l", *(f"/l/{name}" for name in sorted(
            board.run.session.world.machine("n1", "keeper").state.tree.get("/l").children
        ))]  # fmt: skip


@only("keeper")
def test_a_server_that_is_behind_shows_its_older_data(board):
    leader = board.run.session.leader("keeper")
    board.view.node = leader
    board.do("keeper: create /config old", then=100 * MS)
    board.do(f"cut {leader} -> n3", "keeper: set /config new", then=60 * MS)
    assert re.search(r'config +"new" +"old" on n3', text_of(board, "keeper"))


@pytest.mark.slow
@only("broker")
def test_a_group_without_a_coordinator_is_not_said_to_rebalance_when_a_consumer_joins(board):
    board.do("kill n1 n2 n3 n4 n5", then=100 * MS)
    board.do("broker: add consumer", then=500 * MS)
    text = text_of(board, "broker", TILE)
    assert ("no coordinator" in text, "rebalancing" in text) == (True, False), text

"""The mark of the user's own key is where the systems really store it, and placing a key changes nothing."""

import random
import re
from contextlib import closing
from pathlib import Path

import pytest
from helpers.screen.boards import Watched
from helpers.screen.piloting import let_pass, looking_ahead, newcomer, press, shown, texts, without_frames
from helpers.screen.started import at_work, reduced, showing, unsaved
from helpers.tiers import cases
from msgspec.structs import replace
from textual.widgets import Input

from algorithms.broker.topics import TopicPartition
from playground.config.default_cluster import showcase, unlimited_showcase
from playground.debugger.sharing.as_script import script_of_run
from playground.io.errors import BadInput
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load
from playground.system_api.client_panel import Placement
from playground.systems.broker import lookup as broker
from playground.systems.broker.narration import client_panel as broker_column
from playground.systems.ring import lookup as ring
from tui.dashboard.client_requests import send, write_commands
from tui.dashboard.layout import tile_id
from tui.input.actions import add_machine
from tui.input.typed_key import LONGEST, TypedKey, parse_typed_key
from tui.live.key_moves import KeyMove, _differences
from tui.live.key_text import cautions, move_clause
from tui.live.loss_questions import loss_questions
from tui.live.response_text import explanation
from tui.live.responses import Responses, Verdict

MS, SECOND = 1_000, 1_000_000
SIZES = [(80, 23), (120, 35), (200, 59)]
ODD_TEXTS = ["two words", 'say "hi"', "[b]", "a/b", "42", "on", "宽" * LONGEST]
MORE_ODD_TEXTS = [
    "it's", "[/]", "键值对", "🙂", "/a", ".", "zookeeper", "-1", "1.5", "null", "true", "leader", "n1", "--acks", "a,",
    "a;b", "(", "#x", "\\", "${x}", "{", "é", "x" * LONGEST,
]  # fmt: skip


class Keyed(Watched):
    """A dashboard, by default of an idle ring and broker, in whose client panel a key can be placed."""

    def __init__(self, *services, seed=1, spec=None):
        idle = replace(reduced(unlimited_showcase(), *services or ("ring", "broker")), workload=None, workloads=())
        super().__init__(run=unsaved(at_work(spec or idle, seed, then=SECOND)))
        self.panel = self.view.client_panel
        self.panel.is_open = True
        self.panel.client = "app1"
        self.world = self.run.session.world
        self.moves = []

    @property
    def responses(self):
        return self.panel.responses(self.run)

    def place(self, key):
        self.panel.place(TypedKey(key))
        self.panel.moves.look(self.responses, self.view.tiles)

    def write(self, value, client="app1", acks="all", then=500 * MS):
        send(self.run, write_commands(self.responses, tuple(self.responses.columns), acks, value), [client])
        self.do(then=then)

    def read(self, then=300 * MS):
        with self.panel.sending(self.run):
            send(self.run, self.responses.read_commands(tuple(self.responses.columns), "app1"), ["app1"])
        self.do(then=then)

    def watch(self, *commands, seconds):
        """Give the commands, and collect the moves that the screen would report in the following time."""
        self.do(*commands)
        for _ in range(seconds * 4):
            self.do(then=250 * MS)
            before = list(self.panel.moves.latest)
            self.panel.moves.look(self.responses, self.view.tiles)
            self.moves += [move for move in self.panel.moves.latest if not any(move is old for old in before)]

    def marked_replicas(self):
        """Read the nodes from the row of the ring's tile that names the key."""
        text = self.text("ring", (40, 20))
        (row,) = re.findall(rf"◉ {self.panel.key} (.*)", text)
        return set(re.findall(r"n\d", row))

    def marked_partition(self):
        (number,) = re.findall(r"p(\d+)◉", self.text("broker", (40, 20)))
        return int(number)

    def partitions_with(self, value):
        logs = broker.leading_replicas(self.world, "broker", "orders")
        return {
            partition.partition
            for partition, replica in logs.items()
            if any(record.value == value for batch in replica.log.batches for record in batch.records)
        }


def drawn_action(draw, board):
    members = ring.table(board.world, "ring").names
    running = [name for name in members if board.world.node(name).up]
    choices = [add_machine(board.run.session).commands, ("broker: add 1 partition",)]
    if len(running) > 4:
        choices.append((f"ring: remove node {draw.choice(running)}",))
    if all(board.world.node(name).up for name in board.world.names):
        choices += [(f"kill {name}",) for name in draw.sample(running, 2)]
    return draw.choice(choices)


def assert_marks_are_true(board, value):
    """Write the key, and compare the marks with what the servers then store."""
    board.write(value, then=SECOND)
    key = board.panel.key
    holders = {name for name, versions in ring.holders(board.world, "ring", key).items() if value in str(versions)}
    assert {name for name in board.marked_replicas() if board.world.node(name).up} == holders
    assert {board.marked_partition()} == board.partitions_with(value)

    (line,) = (line for line in board.whole(SIZES[1]).splitlines() if f"◉ {key} ·" in line)
    in_ring = line.partition("ring: ")[2].partition("·")[0]
    assert {node for node in board.world.names if re.search(rf"\b{node}\b", in_ring)} == board.marked_replicas()
    states = broker.brokers(board.world, "broker")
    partition = TopicPartition("orders", board.marked_partition())
    (leader,) = (name for name, state in states.items() if state.leading(partition))
    assert f"broker: partition p{board.marked_partition()}, leader {leader}" in line


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 12)))
def test_the_marks_and_the_reported_moves_follow_the_stored_key_under_drawn_actions(seed):
    draw = random.Random(seed)
    with closing(Keyed(seed=seed)) as board:
        board.place(f"user{draw.randrange(1000)}")
        assert_marks_are_true(board, "first")
        replicas = board.marked_replicas()
        placement = board.responses.columns["broker"].placement()
        for step in range(3):
            board.watch(*drawn_action(draw, board), seconds=12)
            assert_marks_are_true(board, f"value{step}")
        board.watch(seconds=1)  # The last write can itself move the key, to a partition that was added.
        final = board.responses.columns["broker"].placement()

        # Applied to the first placement, the reported moves give the last one.
        leader, label = placement.leader, placement.label
        for move in board.moves:
            if (move.service, move.kind) == ("ring", "replicas"):
                assert set(move.old) <= replicas
                replicas = (replicas - set(move.old)) | set(move.new)
            elif move.kind == "leader" and move.new:
                assert leader is None or move.old == (leader,)
                (leader,) = move.new
            elif move.kind == "partition":
                assert move.old == (label,)
                (label,), leader = move.new, None
        assert (replicas, label) == (board.marked_replicas(), final.label)
        assert leader in (None, final.leader)


@pytest.mark.slow
def test_the_comparison_notices_a_mark_on_the_wrong_partition(monkeypatch):
    true_partition = broker_column.partition_of_key
    monkeypatch.setattr(broker_column, "partition_of_key", lambda key, count: (true_partition(key, count) + 1) % count)
    with closing(Keyed()) as board:
        board.place("user1")
        with pytest.raises(AssertionError):
            assert_marks_are_true(board, "first")


@pytest.mark.parametrize("odd_texts", cases(slow=[ODD_TEXTS], long=[MORE_ODD_TEXTS]))
def test_any_key_and_value_is_read_back_or_rejected_with_a_reason_and_replays_from_a_script(odd_texts):
    with closing(Keyed(spec=showcase())) as board:
        for text in odd_texts:
            board.place(text)
            board.write(text, then=50 * MS)
        board.do(then=SECOND)
        for text in odd_texts:
            board.place(text)
            board.read(then=50 * MS)
        board.do(then=SECOND)

        for index, text in enumerate(odd_texts):
            board.place(text)
            for service, column in board.responses.columns.items():
                responses = board.responses.of((service,))
                if column.why_unusable():
                    assert (service, responses) == ("keeper", []), text
                    assert column.why_unusable() in " ".join(cautions(board.responses, [service]))
                    continue
                write, read = responses
                assert (write.operation.written, write.verdict) == (text, Verdict.OK), (service, text)
                assert (read.values, read.verdict) == ((text,), Verdict.OK), (service, text)
            placement = rf"◉ {re.escape(text[:3])}.* ring: .*n\d.* broker: .*p\d, leader n\d"
            assert re.search(placement, board.whole(SIZES[index % len(SIZES)])), text
        recording = board.run.session.recording()

    Path("keys.chaos").write_text(script_of_run(recording), encoding="utf-8")
    repeated = Run.of(load("keys.chaos"))
    repeated.play_to(recording.until)
    assert repeated.digest == played(recording).digest


@pytest.mark.slow
def test_a_lost_write_belongs_to_its_key_and_suggests_acks_all():
    with closing(Keyed()) as board:
        leaders = {key: Responses(board.run, key).columns["broker"].placement().leader for key in ("user1", "alice")}
        assert len(set(leaders.values())) == 2
        board.place("alice")
        board.write("same", acks="1")
        board.do(f"partition {leaders['user1']} app2 | *")
        board.place("user1")
        board.write("same", client="app2", acks="1", then=4 * SECOND)
        board.do("heal", then=3 * SECOND)
        verdicts = {key: [write.verdict for write in Responses(board.run, key).of(("broker",))] for key in leaders}
        assert verdicts == {"user1": [Verdict.LOST], "alice": [Verdict.OK]}
        assert [question.values for question in loss_questions(board.run, ["broker"])] == [("acks=1", "acks=all")]


@pytest.mark.parametrize("text", ["", "  ", "=value", "k" * (LONGEST + 1), f"k={'v' * (LONGEST + 1)}", "a\u200bb"])
def test_an_empty_overlong_or_unprintable_text_is_rejected(text):
    with pytest.raises(BadInput):
        parse_typed_key(text)


def test_the_first_equals_sign_separates_the_key_from_the_value():
    assert parse_typed_key(" my key = a=b ") == TypedKey("my key", "a=b")


def test_a_new_leader_is_named_with_its_predecessor_despite_a_time_without_one():
    leaderless = Placement(("n1", "n2"), partition="orders/0")
    (move,) = _differences("broker", leaderless, leaderless._replace(leader="n2"), former_leader="n1")
    assert move == KeyMove("broker", "leader", ("n1",), ("n2",))
    assert re.findall(r"n\d", move_clause(move)) == ["n1", "n2"]


def tile_regions(app):
    return [app.main.view.arrangement.placed[tile_id(index)] for index in range(3)]


async def place(pilot, text):
    await press(pilot, "Y")
    pilot.app.screen.query_one(Input).value = text
    await press(pilot, "enter")


@pytest.mark.slow
async def test_a_typed_key_is_marked_written_reported_when_it_moves_and_kept_when_going_back():
    app = without_frames(newcomer(showing()))
    async with app.run_test(size=(80, 24)) as pilot:
        await press(pilot, "escape")
        turns = app.main.run.session.world.turns
        tiles = tile_regions(app)
        await press(pilot, "Y", *"user1", "equals_sign", *"hi", "enter")
        assert (app.main.run.session.world.turns, texts(app)) == (turns, [])
        assert tile_regions(app) == tiles
        assert shown(app).count("◉ user1") == 2
        assert "p0◉" in shown(app)

        for key in "igi":
            await press(pilot, key)
            await let_pass(app, pilot, 200 * MS)
        assert [text for text in texts(app) if text.startswith("raft: put")] == [
            'raft: put user1 "hi" on app1',
            'raft: put user1 "apple" on app1',
        ]

        await press(pilot, "1", "x")
        await let_pass(app, pilot, 3 * SECOND)
        assert "leader changed from n1 to n2" in app.main.status.plain
        await press(pilot, "less_than_sign")
        assert "p0, leader n1" in shown(app)
        assert "p0◉" in shown(app)
        assert not app.main.view.viewpoint.client_panel.moves.latest

        await place(pilot, "")
        assert not re.search(r"◉ user1|p\d◉", shown(app))


@pytest.mark.slow
async def test_the_window_explains_an_invalid_key_and_the_panel_keeps_keys_apart():
    app = looking_ahead()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        for text, reason in (("", "empty"), ("x" * 5_000, f"the limit is {LONGEST}")):
            await place(pilot, text)
            assert reason in shown(app)
            assert app.screen is not app.main
            await press(pilot, "escape")

        await place(pilot, "k1")
        assert "workload" in shown(app)
        await place(pilot, "[b]bold[/]")
        assert "◉ [b]bold[/]" in shown(app)

        await place(pilot, "user1")
        await press(pilot, "i", "g")
        await let_pass(app, pilot, 200 * MS)
        await place(pilot, "bob")  # It has the same partition, and a broker's read names only that.
        responses = app.main.view.viewpoint.client_panel.responses(app.main.run)
        assert responses.columns["broker"].placement().label == "p0"
        assert not responses.all_rows()
        assert "user1" not in shown(app).replace("put user1", "")


@pytest.mark.slow
def test_the_mark_and_the_read_stay_with_the_record_when_partitions_are_added():
    with closing(Keyed()) as board:
        board.place("user1")
        board.write("before")
        marked = board.marked_partition()
        board.do("broker: add 1 partition", then=SECOND)
        assert broker_column.partition_of_key("user1", 7) != marked
        board.read()
        assert {board.marked_partition()} == board.partitions_with("before")
        assert board.responses.of(("broker",))[-1].values == ("before",)


@pytest.mark.slow
def test_a_missed_value_that_is_its_writers_name_is_not_repeated():
    with closing(Keyed("ring")) as board:
        board.do("partition n4 n5 app2 | *")
        board.write("app2", client="app2", then=2 * SECOND)
        board.read(then=SECOND)
        sentence = explanation(board.responses, board.responses.of(("ring",))[-1])
        assert "missed app2's write" in sentence
        assert sentence.count("app2") == 1

"""A lesson's picture of one key's replicas says what the run has done."""

from __future__ import annotations

import re
from contextlib import closing
from itertools import permutations
from random import Random

import pytest
from helpers.lesson_texts import lesson
from helpers.tiers import cases

from playground.io.errors import BadInput
from playground.system_api.replicas import Request
from playground.teaching.lessons.scene import scene_at
from tui.dashboard.board import Board, paint_part
from tui.dashboard.picture import Viewpoint
from tui.drawing.style import Look
from tui.filming.replay import Replay
from tui.tiles.one_key.picture import NARROWEST, _shortened
from tui.tiles.one_key.requests import spans_of

RING = 'services = ["ring"]\nring.virtual_nodes = 1\nring.client = { c1.coordinator = "n1", c2.coordinator = "n3" }\n'
STRICT = f"{RING}ring.sloppy_quorum = false\n"
RAFT = 'raft.client.c2.stick_to = "n1"\n'
STRAYS = (
    "kill {0}", "pause {0}", "isolate {0}", "cut {0} -> {1}", "cut c1 -- {0}", "cut c2 -- *", "slow {0} -- {1} 50ms",
    "partition {0} c2 | *", "kill c1", "calm", "calm", "put x {2} on c1", "put x {2} on c2", "put y 1", "get x on c2",
)  # fmt: skip


class Stage:
    """Three servers and two clients, with the picture of the key x."""

    def __init__(self, cluster, extras=""):
        taught = lesson(f"```show\nreplicas x {extras}\n```\nLook.\n", f"[cluster]\nnodes = 3\nclients = 2\n{cluster}")
        with closing(scene_at(taught, 0)) as scene:
            self.replicas = scene.replicas
        self.run = Replay(scene.setup.spec, 1, ())
        self.session = self.run.session
        self.service = scene.setup.spec.services[0].name
        if self.service == "raft":
            self.session.run_until(1_000)
            self.do("fire election on n1")

    def do(self, *commands, lasting=60_000):
        for each in commands:
            self.session.do(each)
            self.session.run_until(self.session.world.now + lasting)
        return self

    def drawn(self, size=(80, 18)):
        view = Viewpoint((self.service,), replicas=self.replicas, hidden=frozenset({"captions", "status"}))
        canvas = paint_part("tile-0", Board().take(self.run, view), size, Look())
        return ["".join(row) for row in canvas.page.chars]

    def above(self, pattern):
        """The servers that stand above a match."""
        rows = self.drawn()
        names = next(row for row in rows if all(f"n{number} " in row for number in "123"))
        spans = [found.span() for row in rows for found in re.finditer(pattern, row)]
        return {name for begin, end in spans for name in re.findall(r"n\d", names[begin - 1 : end + 1])}


@pytest.mark.parametrize("cluster", [STRICT, RAFT], ids=["ring", "raft"])
@pytest.mark.parametrize("fault", ["kill n2", "isolate n2"])
def test_without_one_of_three_servers_the_other_two_make_each_quorum(cluster, fault):
    stage = Stage(cluster, "quorums").do(fault, "put x 7 on c1", "get x on c2")
    assert stage.above("╰─* confirmed .*?╯") == stage.above("╰─* answered .*?╯") == stage.above("x=7") == {"n1", "n3"}


@pytest.mark.parametrize("cluster", [STRICT, RAFT], ids=["ring", "raft"])
def test_a_stopped_component_says_so(cluster):
    stage = Stage(cluster)
    assert stage.do(f"stop {stage.service} on n2").above("stopped") == {"n2"}


def test_a_remark_takes_two_rows_in_a_narrow_column():
    drawn = "".join(Stage(f"{STRICT}ring.n = 1\nring.r = 1\nring.w = 1\n").do("put x 7 on c1").drawn((40, 18)))
    assert drawn.count("not a") == drawn.count("replica") == 2


def test_a_deletion_leaves_a_tombstone_on_the_replicas_that_it_reaches():
    stage = Stage(STRICT).do("put x 7 on c1", "kill n3", "delete x on c1")
    assert stage.above(r"x=\(deleted\)") == {"n1", "n2"}
    assert stage.above("x=7") == {"n3"}
    assert any("deletes: ok" in row for row in stage.drawn())


def test_a_local_read_rests_on_one_server_which_does_not_show_what_it_cannot_commit():
    stage = Stage(f'{RAFT}raft.reads = "local"\n', "quorums").do("put x 1 on c1", "isolate n1", "put x 2 on c1")
    stage.do("get x on c2", lasting=10_000)
    assert stage.above("╰─* answered .*?╯") == stage.above("2 waits in its log") == {"n1"}
    assert stage.above("x=2|confirmed") == set()


def test_a_hint_stands_below_its_keeper_until_it_is_delivered():
    stage = Stage(STRICT).do("kill n2", "put x 7 on c1", lasting=200_000)
    assert (stage.above("7 for n2"), stage.above("down")) == ({"n1"}, {"n2"})
    stage.do("restart n2", lasting=1_500_000)
    assert (stage.above("7 for n2"), stage.above("x=7")) == (set(), {"n1", "n2", "n3"})


def test_a_stamp_is_the_writers_clock_and_a_later_write_with_an_earlier_one_is_dropped():
    stage = Stage(f'{RING}ring.conflicts = "last_write_wins"\n', "clocks")
    stage.do("skew c1 +1h", "put x a on c1", "put x b on c2", lasting=100_000)
    assert stage.above("stamped 13:00:00.1") == stage.above("b looks older") == {"n1", "n2", "n3"}
    assert "  c1: clock 13:00:00.3; writes a at 13:00:00.1: ok" in stage.replicas.sentences(stage.session)


def test_a_version_replaces_the_newest_values_that_its_writer_had_seen():
    stage = Stage(RING, "replaces").do("put x a on c1", "put x b on c1", "put x c on c2")
    earlier = stage.session.fork()
    stage.do("get x on c1", "put x d on c1")
    assert "  n2: x=d; replaces b; replaces c" in stage.replicas.sentences(stage.session)
    assert "  n2: x=b; replaces a; x=c; replaces nothing" in stage.replicas.sentences(earlier)


def test_a_bar_ends_before_another_begins_exactly_if_its_request_did():
    for instants in permutations(range(6)):
        times = sorted(sorted(instants[place : place + 2]) for place in (0, 2, 4))
        spans = spans_of([Request("c1", None, began, 0, ended) for began, ended in times])
        for one, other in permutations(range(3), 2):
            assert (spans[one][1] < spans[other][0]) == (times[one][1] < times[other][0])


@pytest.mark.parametrize("cluster", [f'{RING}ring.conflicts = "last_write_wins"\n', RAFT], ids=["ring", "raft"])
@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 20)))
def test_after_any_commands_each_running_server_stands_above_its_own_value(cluster, seed):
    rng = Random(seed)
    stage = Stage(cluster, "versions clocks quorums timeline").do("put x 9 on c1")
    world = stage.session.world
    for number in range(30):
        command = rng.choice(STRAYS).format(*rng.sample(["n1", "n2", "n3"], 2), number)
        try:
            stage.do(command, lasting=rng.choice([2_000, 150_000]))
        except BadInput:
            continue
        stage.drawn((rng.randrange(20, 200), rng.randrange(5, 40)))
        for name in (each for each in ("n1", "n2", "n3") if world.node(each).up):
            value = stage.session.system(stage.service).inspection.value(world, stage.service, "x", name)
            assert name in stage.above("no value" if value is None else f"x={value} "), command


@pytest.mark.parametrize("words", ["", "x clock"])
def test_a_wrong_line_is_refused_with_what_it_can_have(words):
    with pytest.raises(BadInput, match=r'line 8: replicas takes "off", or a key and any of versions, '):
        lesson(f"```show\nreplicas {words}\n```\n")


@pytest.mark.parametrize("width", range(NARROWEST - 1, 15))
def test_a_narrow_row_keeps_the_whole_result(width):
    row = _shortened("writes 2: no ok", width)
    assert row.endswith("…no ok")
    assert len(row) == width

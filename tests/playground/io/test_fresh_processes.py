"""A fresh process acts in the same way each time, and cannot outlive or hang its owner."""

import os
import select

import pytest

from playground.io import fresh
from playground.io.fresh import affinity
from playground.io.fresh.libraries import libraries_of

CHILD = """
import asyncio, os, weakref

calls = []

def prepare():
    calls.append("prepared")

class Plain:
    def __init__(self, name):
        self.name = name

def spin():
    while True:
        pass

def orders():
    waste = [Plain(0) for _ in range(os.getpid() % 97)]
    things = [Plain(name) for name in range(40)]
    loop = asyncio.new_event_loop()
    futures = {loop.create_future(): name for name in range(40)}
    sets = set("abcdefghij"), {(name, None) for name in range(40)}, [each.name for each in set(things)]
    return [list(each) for each in sets], [futures[each] for each in set(futures)], hash(None)

def main(argument, line):
    calls.append(argument)
    while True:
        line.send(eval(line.receive()))
"""


@pytest.fixture(scope="module")
def start(tmp_path_factory):
    folder = tmp_path_factory.mktemp("fresh")
    (folder / "fresh_child.py").write_text(CHILD)
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(folder)
        yield lambda argument=None, **more: fresh.start("fresh_child:main", argument, "fresh_child:prepare", **more)
    fresh.end_all()


@pytest.mark.slow
def test_a_child_has_nothing_from_the_one_before(start):
    assert [start(each).ask("calls") for each in (1, 2)] == [["prepared", 1], ["prepared", 2]]


@pytest.mark.slow
def test_sets_have_one_order_whether_a_child_is_forked_or_spawned(start, monkeypatch):
    forked = start().ask("orders()")
    monkeypatch.setattr(fresh, "CAN_FORK", False)
    assert start().ask("orders()") == forked
    assert forked[-1] == 0xFCA86420


@pytest.mark.slow
def test_an_object_that_was_hashed_is_still_freed(start):
    assert start().ask("weakref.ref(next(iter({Plain(1)})))() is None")


def test_a_child_gets_the_environment_and_the_folder_of_the_moment(start, monkeypatch, tmp_path):
    start()
    monkeypatch.setenv("COLOUR", "red")
    monkeypatch.chdir(tmp_path)
    assert start().ask("os.environ['COLOUR'], os.getcwd()") == ("red", os.getcwd())


def test_a_large_value_arrives_whole(start):
    assert start().ask(f"{'x' * 300_000!r} * 2") == "x" * 600_000


@pytest.mark.skipif(not affinity.allowed(), reason="It needs Linux and two processors.")
def test_a_child_follows_the_thread_that_asks_it_and_leaves_it_free(start, monkeypatch):
    monkeypatch.setattr(affinity, "FREE_WAIT", 1 << 60)
    child, usual = start(), os.sched_getaffinity(0)
    for processor in sorted(usual)[:2]:
        os.sched_setaffinity(0, {processor})
        assert child.ask("os.sched_getaffinity(0)") == {processor}
        assert os.sched_getaffinity(0) == usual
    with pytest.raises(fresh.Ended):
        child.ask("1 / 0")
    assert os.sched_getaffinity(0) == usual


def test_a_child_that_spins_is_ended_with_its_stack(start):
    with pytest.raises(fresh.Stuck) as caught:
        start(cpu_time_limit=0.05).ask("spin()")
    file, _, function = caught.value.stack[-1]
    assert (os.path.basename(file), function) == ("fresh_child.py", "spin")


def test_a_child_that_fails_says_why(start):
    child = start()
    with pytest.raises(fresh.Ended, match="ZeroDivisionError"):
        child.ask("1 / 0")
    with pytest.raises(fresh.Ended):
        child.ask("1")


@pytest.mark.slow
def test_a_warm_parent_that_fails_says_why():
    with pytest.raises(fresh.Ended, match="No module named 'nowhere'"):
        fresh.start("nowhere:main", prepare="nowhere:prepare")


@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="It needs a named pipe.")
def test_a_child_ends_when_it_is_dropped(start, tmp_path):
    os.mkfifo(tmp_path / "pipe")
    pipe, child = os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK), start()
    child.ask(f"os.open({str(tmp_path / 'pipe')!r}, os.O_WRONLY)")
    del child
    assert select.select([pipe], [], [], 60)[0]
    assert os.read(pipe, 1) == b""
    os.close(pipe)


@pytest.mark.slow
def test_only_known_libraries_are_imported_ahead_of_a_script(tmp_path):
    (tmp_path / "main.py").write_text("import my_service, store, redis\nfrom kazoo.client import KazooClient\n")
    (tmp_path / "store.py").write_text("def connect():\n    import aiokafka, main\n")
    (tmp_path / "redis.py").write_text("")
    assert libraries_of(str(tmp_path / "main.py")) == ("aiokafka", "kazoo.client")


@pytest.mark.slow
@pytest.mark.skipif(not hasattr(os, "mkfifo"), reason="It needs a named pipe.")
def test_a_busy_child_ends_when_its_caller_is_gone(start, tmp_path):
    fresh.end_all()
    os.mkfifo(tmp_path / "pipe")
    pipe, child = os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK), start(cpu_time_limit=100)
    child.ask(f"os.open({str(tmp_path / 'pipe')!r}, os.O_WRONLY)")
    child._line.send("spin()")
    fresh.end_all(wait=False)  # This only closes the pipes and sockets, as the death of this process would.
    assert select.select([pipe], [], [], 60)[0]
    os.close(pipe)

"""Nothing that goes wrong in a class is silent, and its attributes can be copied."""

from __future__ import annotations

import logging
import time
from collections import Counter, defaultdict, deque
from dataclasses import dataclass
from enum import Enum
from typing import NamedTuple

import pytest
from helpers.own_nodes import failures, scenario, subclass, verdict

from algorithms.machine import Note
from nodes.observation import Turn
from playground.cli.main import _main
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.usercode.hosts.variables.copies import LEFT_OUT, Copier, Fields, copy_of, value_of


def echo(body: str, imports: str = "", more: str = "") -> str:
    """The handler is in line 3."""
    return subclass("Echo", f"def on_echo(self, m): {body}; super().on_echo(m)\n{more}") + imports


def evidence(source: str, workload: str = "echo"):
    return verdict(scenario(workload, source)).effort


@pytest.mark.slow
@pytest.mark.parametrize(
    ("source", "words"),
    [
        (
            echo("self.send('n0', 'store')", more="def on_stroe(self, m): pass"),
            "on_store is not defined; the closest match is on_stroe",
        ),
        (
            echo("self.set_timer('tick', 0.01)", more="def on_timers(self, name): pass"),
            "the closest match is on_timers",
        ),
        (echo("time.sleep(60)", "import time"), "time.sleep() (mine.py, line 3) does not advance time"),
        (echo("monotonic()", "from time import monotonic"), "returns simulated time; use self.now"),
        (echo("datetime.now()", "from datetime import datetime"), "reads the real clock"),
        (
            echo("self.f()", "import logging", "def f(self):\n try: {}['k']\n except KeyError: logging.exception('o')"),
            "logged KeyError: 'k' (mine.py, line 5)",
        ),
        (
            echo("self.f()", "import traceback", "def f(self):\n try: 1/0\n except Exception: traceback.print_exc()"),
            "logged ZeroDivisionError",
        ),
    ],
)
def test_what_a_class_gets_wrong_without_crashing_is_remarked(source: str, words: str) -> None:
    (remark,) = evidence(source).remarks
    assert words in remark.sentence


def test_a_reply_that_nobody_awaits_is_no_mistake() -> None:
    source = echo("self.send('n0', 'ping', msg_id=1)", more="def on_ping(self, m): self.reply(m)")
    assert evidence(source).remarks == ()


@pytest.mark.parametrize(
    ("source", "words"),
    [
        (subclass("Echo", "async def on_echo(self, m): pass"), 'never ran on_echo, because nothing awaits an "async'),
        (echo("self.later()", more="async def later(self): pass"), "never ran later"),
        (echo("threading.Timer(1, print).start()", "import threading"), "started a thread"),
    ],
)
def test_what_no_class_can_do_ends_the_server(source: str, words: str) -> None:
    assert words in failures(run(scenario("echo", source)))["no-crash"]


def test_the_clock_of_the_library_is_virtual_and_only_within_a_turn() -> None:
    real = time.monotonic
    source = echo("assert time.monotonic() == self.now", "import time")
    assert failures(run(scenario("echo", source))) == {}
    assert time.monotonic is real


def test_every_line_that_is_printed_or_logged_arrives_once() -> None:
    setup = "import logging\nlog = logging.getLogger('mine')\nlog.addHandler(logging.StreamHandler())"
    notes, handlers = Counter(), list(logging.root.handlers)

    def observe(seen) -> None:
        notes.update(effect.text for effect in seen.effects if type(effect) is Note) if type(seen) is Turn else None

    source = echo("print('a'); logging.warning('b %s', 1); log.debug('c')", setup)
    answered = len(Run(scenario("echo", source), observers=(observe,)).play().operations)
    assert notes["a"] == notes["WARNING b 1"] == notes["DEBUG c"] == answered > 1
    assert logging.root.handlers == handlers


def test_the_evidence_counts_requests_by_type() -> None:
    source = subclass("Node", "def on_read(self, m): self.reply(m, value=None)")
    seen = {part.name: part for part in evidence(source, "lin-kv").seen}
    assert seen["read"].times == seen["read"].tried > 0
    assert seen["write"].times == 0
    assert "there is no method on_write" in seen["write"].if_never.fact


class Colour(Enum):
    RED = 1


class Ballot(NamedTuple):
    number: int
    node: str


@dataclass(frozen=True)
class Entry:
    ballot: Ballot
    colour: Colour


@pytest.mark.parametrize(
    "value",
    [
        {1: {"b", "a"}, (2, "x"): [float("inf"), 2**128, b"\xff", None], "$": frozenset({(1,)})},
        deque([{"$": "set"}]),
        Counter(a=2),
        defaultdict(set, a={1}),
        {Entry(Ballot(1, "n0"), Colour.RED)},
    ],
)
def test_a_copy_gives_an_equal_value_of_the_same_type(value) -> None:
    found = value_of(copy_of(value), {"Colour": Colour, "Ballot": Ballot, "Entry": Entry})
    assert (found, type(found)) == (value, type(value))


def test_without_its_classes_a_copy_keeps_the_fields() -> None:
    found = value_of(copy_of(Entry(Ballot(1, "n0"), Colour.RED)))
    assert (found.ballot.number, found.ballot, found.colour) == (1, (1, "n0"), "RED")


@pytest.mark.parametrize("text", ["{", '{"$": "eval"}', '{"$": "set", "items": [[]]}', "[" * 100_000])
def test_a_damaged_copy_is_left_out(text: str) -> None:
    assert value_of(text) == LEFT_OUT


def test_a_copy_does_not_follow_an_object_of_the_library() -> None:
    assert value_of(copy_of([logging.getLogger("mine"), print, Fields(a=1)])) == [LEFT_OUT, LEFT_OUT, Fields(a=1)]


def test_a_change_deep_within_an_object_is_noticed() -> None:
    subject, copier = Fields(ring=Fields(points={(1, 2): deque()})), Copier()
    copier.changes(vars(subject))
    assert copier.changes(vars(subject)) == []
    subject.ring.points[1, 2].append(2**200)
    assert [name for name, _ in copier.changes(vars(subject))] == ["ring"]


def test_only_changed_attributes_are_copied_again() -> None:
    subject, copier = Fields(log=[1], term=1, gone=0), Copier()
    subject.circle = [subject.log, subject.log]
    subject.circle.append(subject.circle)
    assert value_of(dict(copier.changes(vars(subject)))["circle"]) == [[1], [1], LEFT_OUT]
    subject.term = 2
    del subject.gone
    assert copier.changes(vars(subject)) == [("gone", ""), ("term", "2")]


def test_a_change_is_noticed_although_json_would_not_show_it() -> None:
    @dataclass
    class Account:
        owner: str

    subject, copier = Fields(account=Account("a"), votes=[1], limits=[None], keys={1: 0}), Copier()
    copier.changes(vars(subject))
    subject.account.balance, subject.votes, subject.limits, subject.keys = 1, {1}, [float("inf")], {"1": 0}
    assert list(dict(copier.changes(vars(subject)))) == ["account", "votes", "limits", "keys"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "source",
    [
        echo("self.send('n0', 'members_changed')", more="def on_members_changed(self, m): assert m['src']"),
        echo("self.send('n0', 'members_changed')"),
        echo("self.on_members_changed({1}, {2})", more="def on_members_changed(self, old, new): new - old"),
    ],
)
def test_the_name_of_the_hook_for_members_may_mean_something_else(source: str) -> None:
    assert failures(run(scenario("echo", source))) == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("workload", "attribute", "first", "is_checked"),
    [
        ("g-set", "role", "leader", True),
        ("g-set", "state", "follower", False),
        ("lin-kv", "state", "leader", False),
        ("lin-kv", "state", "follower", True),
        ("election", "status", "leader", True),
    ],
)
def test_an_inferred_role_is_checked_only_where_a_leader_is_elected(workload, attribute, first, is_checked) -> None:
    start = f"def on_start(self): self.{attribute}, self.term = {first!r}, 1; self.set_timer('t', 0.1)\n"
    result = verdict(scenario(workload, subclass("Echo", f"{start}def on_timer(self, _): self.{attribute} = 'leader'")))
    assert ("one-leader" in failures(result)) == is_checked
    assert ("unelected" in [remark.kind for remark in result.effort.remarks]) != is_checked


@pytest.mark.slow
@pytest.mark.parametrize(("stated", "code"), [("", 0), ("faults = 'partition'", 3)])
def test_a_single_server_misses_partitions_only_if_it_asks_for_them(stated: str, code: int, tmp_path) -> None:
    (tmp_path / "mine.py").write_text(subclass("Echo", f"workload = 'echo'\n{stated}"))
    assert _main(["run", str(tmp_path / "mine.py")]) == code

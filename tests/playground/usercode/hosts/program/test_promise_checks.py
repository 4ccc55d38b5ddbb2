"""Each check of a program's promises catches its violation, and accepts what only resembles one."""

import io
import sys

import pytest

from algorithms.machine import Answer, Asked, Note, Ok, Received, Record, Send
from cluster_playground import promises
from nodes import faults
from nodes.observation import Turn, Watch
from nodes.world import World
from playground.checks.search import never
from playground.io.errors import BadInput
from playground.io.tables import Table
from playground.nemesis.timeouts import ClientTimeouts
from playground.usercode.hosts.program.checks.checker import PromiseChecker
from playground.usercode.hosts.program.checks.settings import PromiseSettings, check_promises
from playground.usercode.hosts.program.checks.statements import LineReader, Statement

SECOND = 1_000_000
RECORDS = {"acknowledged": r"sent (\w+)(?: for (?P<key>\w+))?", "processed": r"done (\w+)"}
LOCK = {"acquired": r"locked(?: with (?P<token>\d+))?", "released": "released"}


class Line(Record, frozen=True):
    text: str


class State(Record, frozen=True):
    role: str = "running"


class Printer:
    """A program that prints what it is told."""

    role = "running"

    def handle(self, event, now):
        return [Note(event.message.text, rule="stdout")] if isinstance(event, Received) else []

    def view(self):
        return State(self.role)


class Stage:
    """Three servers, and programs on the clients a and b."""

    def __init__(self, **settings):
        self.world = World(1)
        for node in ("n1", "n2", "n3", "a", "b"):
            self.world.add_node(node, {"program": Printer})
        self.world.start()
        self.checker = PromiseChecker(
            self.world, "program", PromiseSettings(patience=5 * SECOND, **settings), ("a", "b")
        )
        self.world.add_observer(Watch(self.checker.observe, "program"))

    def play(self, *steps):
        """A step is `node: line`, a fault, or seconds to wait. Returns the sentence of each check that fails."""
        for step in steps:
            if isinstance(step, str):
                node, _, text = step.partition(": ")
                self.world.tell(node, "program", Line(text))
            elif isinstance(step, Record):
                self.world.inject(step)
            for _ in range(10 * step if isinstance(step, int) else 1):
                self.world.run_until(self.world.now + SECOND // 10)
                self.checker.look(self.world)
        results = self.checker.results(self.world, never)
        return {each.name: each.findings[0].sentence for each in results if each.verdict == "fail"}


def test_a_record_is_lost_only_when_the_programs_have_had_time_without_faults():
    stage = Stage(**RECORDS)
    assert stage.play("a: sent x", "a: sent y", "b: done y", faults.Pause("b"), 20) == {}
    assert stage.play(faults.Resume("b"), 4) == {}
    assert stage.play(2) == {
        "at-least-once": '"x" was acknowledged but not processed within 5s of fault-free operation'
    }


def test_a_record_may_be_processed_before_it_is_acknowledged():
    assert Stage(**RECORDS).play("b: done x", "a: sent x", 9) == {}


def test_a_slow_consumer_is_waited_for_while_its_backlog_shrinks():
    assert Stage(**RECORDS).play("a: sent x", "a: sent y", "a: sent z", 4, "b: done y", 4, "b: done x", 4) == {}


def test_a_slow_consumer_may_repeat_its_work_once_after_a_fault():
    before = "a: sent x", "a: sent y", "b: done x", faults.Pause("b"), faults.Resume("b")
    assert Stage(**RECORDS).play(*before, 4, "b: done x", 4) == {}
    assert [*Stage(**RECORDS).play(*before, 4, "b: done x", 4, "b: done x", 4)] == ["at-least-once"]


def test_work_on_new_records_does_not_excuse_a_lost_one():
    flow = [step for number in range(7) for step in (f"a: sent r{number}", f"b: done r{number}", 1)]
    assert [*Stage(**RECORDS).play(1, "a: sent x", *flow)] == ["at-least-once"]


def test_a_second_processing_fails_only_exactly_once():
    steps = "a: sent x", "a: done x", "b: done x"
    assert Stage(**RECORDS).play(*steps) == {}
    sentence = '"x" was processed again; a first processed it at 0.100 s'
    assert Stage(**RECORDS, exactly_once=True).play(*steps) == {"at-most-once": sentence}


@pytest.mark.parametrize(
    ("steps", "fails"),
    [
        (("a: sent x for k", "a: sent y for k", "b: done y", "b: done x"), True),
        (("b: done y", "b: done x", "a: sent x for k", "a: sent y for k"), True),
        (("a: sent x for k", "a: sent y for k", "b: done x", "b: done y", "b: done x"), False),
        (("a: sent x for k", "a: sent y for other", "b: done y", "b: done x"), False),
        (("a: sent x for k", "b: sent y for k", "b: done y", "b: done x"), False),
    ],
)
def test_order_counts_for_the_first_processing_within_one_key_and_one_sender(steps, fails):
    assert [*Stage(**RECORDS, in_order=True).play(*steps)] == ["in-order"] * fails


@pytest.mark.parametrize(("work", "fails"), [("xy", False), ("yx", True)])
def test_the_input_has_the_order_of_its_requests_and_not_of_their_answers(work, fails):
    class Produce(Record, frozen=True):
        topic: str
        key: str
        value: str

    stage = Stage(processed=RECORDS["processed"], input=("orders",), in_order=True)
    for number, value in enumerate("xy"):
        stage.checker.observe_client(Turn(0, "a", "log", Asked(number, Produce("orders", "k", value)), ()))
    stage.checker.observe_client(Turn(0, "a", "log", Received("n1", Line("")), (Answer(1, Ok()), Answer(0, Ok()))))
    assert [*stage.play(*(f"b: done {each}" for each in work), 9)] == ["in-order"] * fails


@pytest.mark.parametrize(
    ("steps", "fails"),
    [
        (("a: locked", faults.Pause("a"), "b: locked"), True),
        (("a: locked with 1", "b: locked with 1"), True),
        (("a: locked with 1", "b: locked with 2"), False),
        (("a: locked", "a: released", "b: locked"), False),
        (("a: locked", faults.Kill("a"), "b: locked"), False),
    ],
)
def test_a_lock_has_one_holder_unless_tokens_tell_them_apart(steps, fails):
    assert [*Stage(**LOCK).play(*steps)] == ["one-holder"] * fails


def test_progress_must_go_on_while_one_server_is_dead():
    found = Stage(progress=("tick",)).play("a: tick", faults.Kill("n2"), 6, faults.Restart("n2"), "a: tick")
    assert found == {
        "progress": 'no program has reported "tick" since 0.000 s, although only n2 was down for the last 5s'
    }


@pytest.mark.parametrize(
    "harm",
    [(faults.Kill("n1"), faults.Kill("n2")), (faults.Kill("a"),), (faults.Cut("a", "n1"),), (faults.Pause("n1"),)],
)
def test_worse_faults_excuse_a_lack_of_progress(harm):
    assert Stage(progress=("tick",)).play("a: tick", *harm, 20, faults.Calm(), 4) == {}


def test_a_program_that_has_ended_owes_no_progress():
    stage = Stage(progress=("tick",))
    stage.play("a: tick")
    stage.world.machine("a", "program").role = "ended"
    assert stage.play(9) == {}


def test_each_node_must_make_its_own_eventually_come_true():
    stage = Stage()
    opened, closed = 'promise: eventually not "drained"', 'promise: eventually "drained"'
    assert [*stage.play(f"a: {opened}", f"b: {closed}", 6)] == ["eventually"]
    assert stage.play(f"a: {closed}") == {}


def test_patterns_must_never_and_eventually_match():
    found = Stage(never=("ERROR",), eventually=("ready", "bye")).play("a: ready", "b: an ERROR", 6)
    assert found == {
        "always": 'it printed the forbidden line "an ERROR"',
        "eventually": 'no program printed "bye" within 5s of fault-free operation',
    }


def test_a_program_that_must_end_gets_its_run_time_as_well():
    stage = Stage(ends=("a",), run_time=3 * SECOND)
    assert stage.play(7) == {}
    assert [*stage.play(2)] == ["eventually"]


def test_sometimes_is_reported_and_fails_no_run():
    stage = Stage(sometimes=("retry", "panic"))
    assert stage.play("a: a retry", 9) == {}
    assert stage.checker.sometimes == {'sometimes "retry"': True, 'sometimes "panic"': False}


@pytest.fixture
def output(monkeypatch):
    monkeypatch.setattr(sys, "__stdout__", io.StringIO())
    monkeypatch.setattr(promises, "_last", {})
    return sys.__stdout__


def call_everything():
    for _ in range(2):
        promises.always(False, "balance", detail=-1)
    promises.acknowledged(b'a "b"\n', key=7)
    promises.processed('a "b"\n')
    with promises.holding("/lock", token=3):
        promises.progress("work")


def test_the_calls_do_nothing_outside_a_simulation(output):
    call_everything()
    assert output.getvalue() == ""


def test_the_checkers_read_what_the_calls_print(output, monkeypatch):
    monkeypatch.setenv("PLAYGROUND_SIMULATED", "1")
    output.write("an open line")
    call_everything()
    reader = LineReader(PromiseSettings(processed=r"\bb\b"))
    assert [each for line in output.getvalue().splitlines() for each in reader.read(line)] == [
        Statement("always", "balance", False, "-1"),
        Statement("acknowledged", 'a "b"\n', True, "7"),
        Statement("processed", 'a "b"\n'),
        Statement("acquired", "/lock", True, "3"),
        Statement("progress", "work"),
        Statement("released", "/lock", True, "3"),
    ]


def test_long_records_that_begin_alike_stay_apart(output, monkeypatch):
    monkeypatch.setenv("PLAYGROUND_SIMULATED", "1")
    for end in "12":
        promises.acknowledged("\N{PACKAGE}" * 5_000 + end, key="\N{PACKAGE}" * 5_000)
    one, other = output.getvalue().splitlines()
    assert one != other
    assert len(one) < 2_000, "Longer lines of output are cut."


@pytest.mark.parametrize(
    ("settings", "words"),
    [({"processed": "done ("}, "not a regular expression"), ({"never": ("",)}, "empty"), ({"acquired": "x"}, "both")],
)
def test_a_useless_pattern_is_refused(settings, words):
    with pytest.raises(BadInput, match=words):
        check_promises(Table({}, "s.toml"), PromiseSettings(**settings))


def test_patience_follows_the_longest_timeout_that_a_run_can_afford():
    class Join(Record, frozen=True):
        session_timeout: int
        rebalance_timeout: int

    timeouts = ClientTimeouts()
    assert timeouts.recovery_timeout == 15 * SECOND
    timeouts.observe(Turn(0, "a", "s", Received("a", Line("")), (Send("n1", Join(40 * SECOND, 300 * SECOND)),)))
    assert timeouts.recovery_timeout == 95 * SECOND

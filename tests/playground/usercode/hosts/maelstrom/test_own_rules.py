"""A class or a lab states rules, requests and a model of its own, and a class hears of new members."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario, subclass, verdict
from helpers.programs import skip_shortening

from playground.cli.main import _main
from playground.cluster.session import Session
from playground.config.own_code import hosting
from playground.experiments.own_nodes import search_node
from playground.io.errors import BadInput
from playground.labs.grading import grade
from playground.labs.lab import find
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load

EXAMPLES = Path(__file__).parents[5] / "examples" / "rules"
MARKS = "from playground import always, in_the_end, sometimes\n"
COUNTING = """
def on_start(self):
    self.count, self.seen = 0, set()
def on_echo(self, m):
    self.count += 1
    self.seen.add(m["src"])
    super().on_echo(m)
"""


def ruled(rule: str, steps: str = ""):
    """Echo servers that count their requests."""
    return scenario("echo", MARKS + subclass("Echo", COUNTING + rule), "nodes=2,rate=50,lasting=0s", steps)


def test_a_broken_rule_is_a_check_of_its_name_with_the_values_that_it_read() -> None:
    found = failures(run(ruled("@always\ndef few_requests(servers): return sum(s.count for s in servers) < 1")))
    assert list(found) == ["few-requests"]
    assert 'violated the rule "few requests": n0 has count=' in found["few-requests"]
    assert "seen" not in found["few-requests"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "words"),
    [
        ("@always\ndef r(self): assert self.count < 2, 'too many'", 'violated the rule "r": too many; n'),
        ("@in_the_end\ndef r(servers): return not servers[0].seen", "does not hold at the end: n0 has seen={'c1'}"),
        (
            "@always\ndef r(self): return self.cuont",
            'n0 has no attribute "cuont"; did you mean "count"? (mine.py, line 11)',
        ),
        ("@sometimes\ndef r(servers): return (s.count for s in servers)", "not a generator"),
        ("@always\ndef r(requests): return not any(q['reply'] for q in requests)", 'violated the rule "r"'),
        ("@always\ndef r(self, memory): return memory.setdefault(self.name, self.count) == self.count", "count=1"),
    ],
)
def test_each_form_of_rule_can_fail(rule: str, words: str) -> None:
    assert words in failures(run(ruled(rule)))["r"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "outcome"),
    [
        ("@sometimes\ndef r(self): return self.count == 2", "pass"),
        ("@sometimes\ndef r(self): return self.count < 0", "undecided"),
        ("@always\ndef r(self): self.count >= 0", "undecided"),
        ("@always\ndef r(self): assert self.count >= 0", "pass"),
        ("@in_the_end\ndef r(self): return self.count > 2", "pass"),
        (
            "LEAST = 0\ndef total(self): return self.count\n@always\ndef r(self): return self.total() >= self.LEAST",
            "pass",
        ),
        ("@always\n@staticmethod\ndef consistency(servers): return True", "pass"),
    ],
)
def test_a_pass_needs_every_rule_to_have_been_true(rule: str, outcome: str) -> None:
    assert verdict(ruled(rule)).outcome == outcome


@pytest.mark.slow
def test_a_rule_cannot_change_the_run() -> None:
    meddling = "@always\ndef r(self):\n    assert 'x' not in self.seen\n    self.seen.add('x')\n    self.count = 9"
    result = run(ruled(meddling))
    assert failures(result) == {}
    assert result.digest == run(ruled("")).digest


def test_a_rule_with_an_unknown_parameter_is_refused() -> None:
    with pytest.raises(BadInput, match=r'mine.py, line 10: the rule r cannot get "server"; did you mean "servers"'):
        ruled("@always\ndef r(server): pass")


def test_an_assert_in_a_handler_is_called_an_assertion() -> None:
    found = failures(run(scenario("echo", subclass("Echo", "def on_echo(self, m): assert False, 'oh'"))))
    assert "failed an assertion: oh (mine.py, line 3)" in found["assertions"]
    assert "no-crash" not in found


@pytest.mark.slow
@pytest.mark.parametrize("mark", ["always", "in_the_end"])
def test_a_recording_repeats_a_broken_rule_without_the_code(mark: str) -> None:
    first = Run(ruled(f"@{mark}\ndef r(self): return self.count < 3")).play()
    recording, found = first.recording, failures(first.result())
    hosting().dismiss()
    assert failures(played(recording).result())["r"] == found["r"]


def test_a_fork_keeps_what_a_rule_remembers() -> None:
    rule = "@always\ndef r(self, memory):\n    return memory.setdefault(self.name, self.count) + 9 > self.count"
    session = Session(ruled(rule).spec, 1)
    session.run_until(100_000)
    fork = session.fork()
    fork.run_until(1_000_000)
    (violation,) = fork.world.machine("n0", "maelstrom").lives.shared.referee.broken.values()
    assert violation.sentence.startswith("violated")
    assert not session.world.machine("n0", "maelstrom").lives.shared.referee.broken


@pytest.mark.slow
def test_the_search_tells_the_snapshots_bug_under_the_name_of_its_rule(monkeypatch: pytest.MonkeyPatch) -> None:
    skip_shortening(monkeypatch)
    assert search_node(load(str(EXAMPLES / "snapshot.py")), 3_000).failure is None
    failure = search_node(load(str(EXAMPLES / "snapshot_no_channels.py")), 5_000).failure
    assert failure.check == "a-snapshot-has-all-the-money"


@pytest.mark.slow
def test_the_search_breaks_a_rule_for_the_end() -> None:
    assert search_node(ruled("@in_the_end\ndef r(self): return self.count < 1"), 500).failure.check == "r"


# ---------------------------------------------------------------- requests

SET = """
from playground import Node

def step(elements, op):
    if op.f == "read":
        return op.unknown or op.result == sorted(elements), elements
    return True, elements | {op.value} if op.f == "add" else elements - {op.value}

class Set(Node):
    workload = {"add": {"element": range(3)}, "remove": {"element": range(3)}, "read": {}}
    model = set, step
    elements = set()

    def on_message(self, m):
        if self.name != "n0":
            return self.forward(m, "n0")
        if m["type"] == "read":
            return self.reply(m, value=sorted(self.elements))
        (self.elements.add if m["type"] == "add" else self.elements.discard)(m["element"])
        self.reply(m)
"""
NEVER_REMOVES = SET.replace("self.elements.discard", "print")


def own(source: str, steps: str = ""):
    return scenario("lin-kv", source, "workload=own,rate=0" if steps else "workload=own", steps)


@pytest.mark.slow
def test_the_model_decides_which_answers_are_right() -> None:
    assert verdict(own(SET)).outcome == "pass"
    assert "Not linearizable" in failures(run(own(NEVER_REMOVES)))["consistency"]


@pytest.mark.slow
def test_the_search_makes_the_requests_of_the_class() -> None:
    assert search_node(own(NEVER_REMOVES), 2_000).failure.check == "consistency"


def test_a_scenario_can_make_them_too() -> None:
    steps = 'maelstrom: rpc n1 "add" 2;wait 50ms;maelstrom: rpc n2 read;wait until answer() == "[2]" within 1s'
    assert failures(run(own(SET, steps))) == {}


def test_a_model_that_raises_is_not_passed_over() -> None:
    assert "step raised NameError in line 6" in failures(run(own(SET.replace("sorted(elements)", "x"))))["consistency"]


def test_requests_without_a_model_or_a_rule_earn_no_pass() -> None:
    assert verdict(own(SET.replace("model = set, step", ""))).gaps[0].kind == "unchecked"


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ('["element"]', "a dict of fields"),
        ('{"element": float}', "must be int, str, or a list"),
        ('{"element": range(10**12)}', "1 to 1,000"),
        ('{"src": int}', 'cannot have a field "src"'),
        ('dict.fromkeys("abcd", int)', "has 4 fields"),
    ],
)
def test_a_wrong_request_is_refused(fields: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        own(SET.replace('"read": {}', f'"read": {fields}'))


# ---------------------------------------------------------------- members

MEMBERS = """
def on_start(self):
    self.store = {}
def on_members_changed(self, members, epoch):
    assert self.nodes == members and epoch == len(self.store)
    self.store[epoch] = " ".join(members)
"""


def test_every_life_hears_of_every_epoch_in_order() -> None:
    steps = """kill n1; add node n3; remove node n0; wait 100ms; restart n1; expect keys(n3) == 3;
        expect keys(n1) == 3; expect value("0", n3) == "n0 n1 n2"; expect value("2", n0) == "n1 n2 n3"; wait 300ms"""
    running = Run(scenario("echo", subclass("Echo", MEMBERS), "nodes=3,availability=0", steps.replace("\n", ""))).play()
    assert failures(running.result()) == {}
    late = [operation for operation in running.operations if 0 < operation.invoked_at < 400_000]
    asked = {dict(operation.details).get("node") for operation in late}
    assert "n3" in asked
    assert "n0" not in asked


@pytest.mark.parametrize(
    ("body", "command", "words"),
    [
        ("pass", "add node n3", "needs a class with the method on_members_changed"),
        (MEMBERS, "add node n0", "n0 is already a member"),
        (MEMBERS, "remove node n0", "the last member"),
    ],
)
def test_an_impossible_change_of_members_is_refused(body: str, command: str, words: str) -> None:
    with pytest.raises(BadInput, match=words):
        Session(scenario("echo", subclass("Echo", body), "nodes=1").spec, 1).do(command)


@pytest.mark.slow
def test_the_search_changes_the_members_of_a_class_that_handles_it() -> None:
    source = subclass("Echo", "def on_members_changed(self, members, epoch): assert epoch < 2")
    assert search_node(scenario("echo", source), 3_000).failure.check == "assertions"


def test_a_write_by_rpc_is_done() -> None:
    steps = "maelstrom: rpc n0 write x 1;wait until answer() == done within 1s"
    assert failures(run(scenario("lin-kv", changes="rate=0", steps=steps))) == {}


# ---------------------------------------------------------------- a teacher's lab

LAB_RULES = """
import os
from playground import always

@always
def nobody_counts_too_far(self):
    os.stat(os.getcwd()), open(os.devnull, "w").close()  # No sandbox allows that.
    return self.count < 3
"""


@pytest.fixture
def lab(tmp_path: Path) -> Path:
    folder = shutil.copytree(find("echo-lab").folder, tmp_path / "lab")
    (folder / "rules.py").write_text(LAB_RULES, encoding="utf-8")
    (folder / "search.toml").write_text("[correct]\nsteps = 0", encoding="utf-8")
    (tmp_path / "echo.py").write_text(subclass("Echo", COUNTING), encoding="utf-8")
    return folder


@pytest.mark.slow
def test_the_rules_of_a_lab_run_outside_the_sandbox(lab: Path) -> None:
    (mark,) = grade(find(str(lab)), str(lab.parent), "correct")
    assert 'violated the rule "nobody counts too far"' in mark.complaint
    assert mark.is_unsafe


def test_a_single_test_of_a_lab_has_its_rules(lab: Path, capsys) -> None:
    assert _main(["run", str(next(lab.glob("1-*/*.toml"))), "--node", str(lab.parent / "echo.py")]) == 1
    assert "nobody-counts-too-far" in capsys.readouterr().out


@pytest.mark.parametrize(
    "members",
    [
        "total = 0\ndef note(self): type(self).total += 1",
        "total = property(lambda self: self.load('total', 0))\ndef note(self): self.save('total', self.total + 1)",
        "total = property(lambda self: len(SEEN))\ndef note(self): SEEN.append(1)",
    ],
)
def test_a_rule_sees_the_current_value_of_a_property_or_class_variable(members: str) -> None:
    body = f"{members}\ndef on_echo(self, m): self.note(); super().on_echo(m)\n"
    source = f"{MARKS}SEEN = []\n" + subclass("Echo", f"{body}@always\ndef r(self): return self.total < 3")
    assert "n0 has total=3" in failures(run(scenario("echo", source)))["r"]


def test_a_property_that_no_rule_names_is_never_read() -> None:
    rule = "@property\ndef next_id(self): self.count = -9\n@always\ndef r(self): return self.count >= 0"
    assert failures(run(ruled(rule))) == {}

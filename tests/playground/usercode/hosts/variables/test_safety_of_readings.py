"""Each of Raft's guarantees fails on the shortest history that breaks it, and on none that only looks like it."""

import json

import pytest

from playground.usercode.hosts.variables.names import COMMIT, LOG, ROLE, ROLE_WORD, TERM, VOTE
from playground.usercode.hosts.variables.reading import VariableSnapshot
from playground.usercode.hosts.variables.safety import Logs, Step, Votes
from playground.usercode.testing.plan import Plan
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.variables import with_variables

MEANINGS = {TERM: "term", ROLE: "role", VOTE: "vote", LOG: "log", COMMIT: "commit"}


def steps_of(history):
    """`a leader 2 a xy 1` gives a server's role, term, vote, entries and commit index.

    `midway` or `new` may follow, or `>b` if it has sent something to `b`.
    """
    settled = {}
    for at, line in enumerate(history.split(",")):
        node, role, term, vote, log, commit, *marks = line.split()
        values = {ROLE_WORD: role, "term": int(term), "vote": vote, "log": [*log.strip("-")], "commit": int(commit)}
        reading = VariableSnapshot(
            "it", MEANINGS, {name: json.dumps(values[name]) for name in values}, "midway" in marks
        )
        receivers = frozenset(mark[1:] for mark in marks if mark.startswith(">"))
        yield Step(
            at,
            node,
            reading,
            VariableSnapshot() if "new" in marks else settled.get(node, VariableSnapshot()),
            receivers,
        )
        if not reading.is_midway:
            settled[node] = reading


RIVALS = "a candidate 1 a - 0, b candidate 1 b - 0"
HISTORIES = {
    "two votes": (f"{RIVALS}, c follower 1 a - 0, c follower 1 - - 0, c follower 1 b - 0", "one-vote"),
    "the leader as the vote": (f"{RIVALS}, c follower 1 a - 0, b leader 1 b - 0 midway, c follower 1 b - 0", ""),
    "a candidate that gives up": (f"{RIVALS}, a follower 1 b - 0", ""),
    "the vote of the term before": (f"{RIVALS}, c follower 0 a - 0, c follower 1 a - 0, c follower 1 b - 0", ""),
    "a vote that was never sent": (f"{RIVALS}, c follower 1 a - 0, c follower 0 - - 0 new, c follower 1 b - 0", ""),
    "a vote that was sent and forgotten": (
        f"{RIVALS}, c follower 1 a - 0 >a, c follower 0 - - 0 new, c follower 1 b - 0",
        "one-vote",
    ),
    "a candidate that votes for its rival too": (f"{RIVALS}, a candidate 1 b - 0", "one-vote"),
    "different commits": ("a leader 1 a xy 2, b follower 1 a xz 2", "same-commits"),
    "an early conflict, which is no snapshot": (
        "b follower 1 a xq 1, b follower 2 a xy 2, c follower 2 a xz 2",
        "same-commits",
    ),
    "a different tail": ("a leader 1 a xy 2, b follower 1 a xz 1", ""),
    "a commit index beyond the log": ("a leader 1 a xy 2, b follower 1 a x 2, b follower 1 a xy 2", ""),
    "an overwritten entry": ("b follower 1 a wxy 3, b follower 1 a wxz 3", "commits-stay"),
    "a truncated log": ("b follower 1 a wxy 3, b follower 1 a wx 3", "commits-stay"),
    "a commit index that falls first": (
        "b follower 1 a wxy 3, b follower 1 a wxy 2, b follower 1 a wx 2",
        "commits-stay",
    ),
    "an erased log that returns": ("b follower 1 a wx 2, b follower 1 a - 2, b follower 1 a wxy 2", "commits-stay"),
    "a snapshot that a restart undoes": ("b follower 1 a wx 2, b follower 1 a - 2, b follower 1 a wx 0 new", ""),
    "a log that is being rewritten": ("b follower 1 a wxy 3, b follower 1 a wx 3 midway, b follower 1 a wxyz 3", ""),
    "a snapshot": ("a leader 1 a wxyz 1, a leader 1 a xyz 1, b follower 1 a wxyz 2", ""),
    "a snapshot behind a dummy entry": ("a leader 1 a 0xy 3, a leader 1 a 0 3", ""),
    "a snapshot of entries that were never seen": ("a leader 1 a wx 2, b follower 1 a - 0, b follower 1 a y 2", ""),
    "a leader that lacks an entry": ("a leader 1 a xy 2, b leader 2 b x 0", "complete-leader"),
    "a late leader of an old term": ("a leader 3 a xy 2, b leader 2 b x 0", ""),
    "a leader about to step down": ("b leader 1 b x 0, a leader 2 a xy 2, b leader 3 b x 0 midway", ""),
    "a leader that does not step down": ("b leader 1 b x 0, a leader 2 a xy 2, b leader 3 b x 0", "complete-leader"),
}


@pytest.mark.parametrize("name", HISTORIES)
def test_a_history(name):
    (history, expected), votes, logs = HISTORIES[name], Votes(), Logs("length")
    broken = [check for step in steps_of(history) for check, _ in (*votes.take(step), *logs.take(step))]
    assert broken == expected.split()


def test_a_restart_without_the_log_is_no_snapshot():
    logs, history = Logs("position"), "a leader 1 a xy 1, a follower 1 a - -1 new, a leader 2 a - -1"
    assert [check for step in steps_of(history) for check, _ in logs.take(step)] == ["complete-leader"]


@pytest.mark.parametrize(
    ("later", "has_snapshots"),
    [
        ("a leader 1 a y 2", False),
        ("b follower 1 a wxy 3, a follower 1 a - 3", False),
        ("a leader 1 a y 3", True),
    ],
)
def test_a_lost_log_is_a_doubt_that_only_a_leader_counting_beyond_its_log_explains(later, has_snapshots):
    logs = Logs("length")
    assert not [
        found for step in steps_of(f"a leader 1 a wx 2, a leader 1 a - 2, {later}") for found in logs.take(step)
    ]
    assert (logs.doubt.nodes, logs.has_snapshots) == (("a",), has_snapshots)


@pytest.mark.parametrize(
    ("history", "words"),
    [
        ("a follower 0 - - 0, a leader 1 a x 1, b follower 1 a y 1", "a committed 'x' and b committed 'y'"),
        ("a candidate 0 a - 0, a leader 0 a - 0, b follower 0 a - 0", "its term stays 0"),
    ],
)
def test_what_looks_wrong_in_the_dry_run_forbids_a_pass(history, words):
    seen = ProgramObservations(("a", "b"), steps=list(steps_of(history)))
    (doubt,) = with_variables(Plan(setup=Setup(peers=("a", "b"))), seen).evidence.doubts
    assert words in doubt.fact


@pytest.mark.parametrize(
    ("history", "counting"),
    [
        ("a follower 0 - - -1, a leader 1 a x 0, b follower 1 a x 0", "position"),
        ("a follower 0 - 0 0, a leader 1 a 0x 1, b follower 1 a 0 1", "position"),
        ("a follower 0 - - 0, a leader 1 a xy 1, b follower 1 a x 1", "length"),
        ("a follower 0 - - -1, a leader 1 a x 1, b follower 1 a x 1", "length"),
        ("a follower 0 - - 1, a leader 1 a x 2, b follower 1 a x 2", None),
        ("a follower 0 - - 0, a leader 1 a x 0, b follower 1 a x 0", None),
        ("a follower 0 - - 0, a leader 1 a x 1, b follower 1 a y 1", None),
    ],
)
def test_the_dry_run_shows_how_indexes_count_or_the_pass_says_that_logs_were_skipped(history, counting):
    seen = ProgramObservations(("a", "b"), steps=list(steps_of(history)))
    plan = with_variables(Plan(setup=Setup(peers=("a", "b"))), seen)
    assert plan.setup.promises.get("commit_index") == counting
    assert any(choice.narrows for choice in plan.choices) is (counting is None)

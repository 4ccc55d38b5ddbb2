"""A server's log is read rightly, whatever habits its author has."""

from __future__ import annotations

from collections import deque, namedtuple
from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from playground.usercode.hosts.maelstrom.portrait import TAIL, portrait_of

A = {"type": "write", "key": 1, "value": 5, "src": "c1", "msg_id": 1}
B = {"type": "read", "key": 2, "src": "c2", "msg_id": 1}
Named = namedtuple("Named", "index term command")


@dataclass
class Entry:
    command: dict
    term: int


def log_of(new, now):
    return portrait_of(now, "lin-kv").log.counted_from(portrait_of(new, "lin-kv").log)


SHAPES = {
    "dicts": [{"term": 1, "request": A}, {"term": 3, "request": B}],
    "requests with a term": [{**A, "term": 1}, {**B, "term": 3}],
    "pairs": [(1, A), (3, B)],
    "pairs with the term last": [[A, 1], [B, 3]],
    "an index before the term": [Named(1, 1, A), Named(2, 3, B)],
    "dataclasses": [Entry(A, 1), Entry(B, 3)],
    "a deque": deque([(1, A), (3, B)]),
    "an object around the list": SimpleNamespace(entries=[(1, A), (3, B)], owner="n0"),
}


@pytest.mark.parametrize("shape", SHAPES)
def test_each_entry_has_its_term_and_its_request(shape):
    log = log_of({"log": []}, {"current_term": 3, "log": SHAPES[shape]})
    assert (log.at(1), log.at(2), log.at(3)) == ((1, "write k1 5"), (3, "read k2"), None)


@pytest.mark.parametrize(
    ("new", "now"),
    [
        ({"log": [], "commit_index": 0}, {"log": [(1, A), (1, B)], "commit_index": 1}),
        ({"log": [], "commitIndex": -1}, {"log": [(1, A), (1, B)], "commitIndex": 0}),
        ({"log": [None], "commit": 0}, {"log": [None, (1, A), (1, B)], "commit": 1}),
        ({"log": [(0, None)], "commit_index": 1}, {"log": [(0, None), (1, A), (1, B)], "commit_index": 2}),
    ],
)
def test_the_first_of_two_entries_is_committed_however_the_code_counts(new, now):
    log = log_of(new, now)
    assert (log.length, log.commit, log.at(1).words, log.at(0)) == (2, 1, "write k1 5", None)


@pytest.mark.parametrize(
    ("new", "now"),
    [
        ({"log": [{"term": 0}], "base": 0}, {"log": [{"term": 2}, {"term": 2, "request": A}], "base": 7}),
        ({"log": [], "snapshot": {"index": 0}}, {"log": [(2, A)], "snapshot": {"index": 7}}),
        ({"log": [], "last_included_index": -1}, {"log": [(2, A)], "last_included_index": 6}),
    ],
)
def test_entries_keep_their_indexes_after_a_snapshot(new, now):
    log = log_of(new, now)
    assert (log.base, log.at(7), log.at(8)) == (7, None, (2, "write k1 5"))


def test_of_a_long_log_the_end_is_kept():
    log = log_of({"log": []}, {"log": [f"v{index}" for index in range(1, 1_001)]})
    assert (len(log.entries), log.at(1_000), log.commit) == (TAIL, (None, "v1000"), None)


def test_what_is_no_list_stays_an_attribute_and_control_characters_stay_text():
    portrait = portrait_of({"log": "\x1b[2J", "votes": {"n1": True, "n2": False}, "state": "HELD"}, "lock")
    assert (portrait.log, portrait.votes, portrait.phase) == (None, ("n1",), "held")
    assert "\x1b" not in portrait.values["log"]

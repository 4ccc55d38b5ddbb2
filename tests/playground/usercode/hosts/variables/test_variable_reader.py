"""Raft's variables are found however people keep them, and reading them runs none of their code."""

import sys
from types import ModuleType

import pytest

from playground.usercode.hosts.variables.names import read_hints
from playground.usercode.hosts.variables.reader import Reader, role_constants
from playground.usercode.hosts.variables.reading import VariableSnapshot, are_same


@pytest.fixture
def read(monkeypatch, tmp_path):
    def reading_of(source, hints=""):
        module = ModuleType("learner")
        module.__file__ = str(tmp_path / "learner.py")
        monkeypatch.setitem(sys.modules, "learner", module)
        exec(source, vars(module))
        reader = Reader(role_constants([module]), hints=read_hints(hints)).locate(module)
        return VariableSnapshot().after("", reader.names, reader.changes(module), False)

    return reading_of


REST = "\nterm, voted_for, log, commit_index = 3, 1, ['a'], 0"
SHAPES = {
    "a word": "state = 'Leader'" + REST,
    "a letter": "role = 'L'" + REST,
    "a flag": "is_leader = True" + REST,
    "a number": "FOLLOWER, CANDIDATE, LEADER = range(3)\ntype = 2" + REST,
    "a constant of a class": "class S: STATE_LEADER, STATE_FOLLOWER = 0, 1\nstatus = 0" + REST,
    "an enum": "import enum\nnode_state = enum.IntEnum('S', 'FOLLOWER LEADER').LEADER" + REST,
    "an object for each role": "class LeaderState: pass\nstate = LeaderState()" + REST,
    "a role with an unusual name": "LEADER = 'leader'\nwho_i_am = LEADER" + REST,
    "a store called state": "state, role = {'x': 'follower'}, 'leader'" + REST,
    "a dict": "me = {'role': 'leader', 'currentTerm': 3, 'votedFor': '1', 'logs': {1: 'a'}, 'commitLength': 0}",
    "variables of a class": "class N: role, term, vote, log, commit = 'L', 0, 1, ['a'], 0\nnode = N()\nnode.term = 3",
    "private parts": """
class Log:
    __slots__ = ("entries", "commit_idx", "unset")
class Node:
    def __init__(self):
        self.__role, self.disk, self.log = "LEADER", {"_current_term": 3, "voted_for": 1}, Log()
        self.log.entries, self.log.commit_idx = ["a"], 0
node = Node()""",
}


@pytest.mark.parametrize("shape", SHAPES)
def test_the_variables_are_found(read, shape):
    found = read(SHAPES[shape])
    assert (found.role, found.term, found.vote, found.log, found.commit) == ("leader", 3, "1", ["a"], 0)


@pytest.mark.parametrize(
    "source",
    ["role, term = 'leader', 1", "role, epoch, log, commit = 'leader', 1, [], 0", "term, vote, log = '', 1, []"],
)
def test_other_algorithms_are_not_taken_for_raft(read, source):
    assert read(source) == VariableSnapshot()


def test_the_user_can_name_variables_and_roles(read):
    found = read("term, mandat, etat, log = 9, 3, 2, []", "term=mandat, role=etat,leader=2")
    assert (found.role, found.term) == ("leader", 3)
    with pytest.raises(ValueError, match="any of term, role, vote, log, commit"):
        read_hints("turn=mandat")


def test_a_message_that_is_kept_later_is_not_taken_for_the_state():
    state = {"role": "follower", "term": 1, "log": []}
    reader = Reader({}).locate(state)
    state |= {"message": {"term": 1, "commit": 5}, "voted_for": 2}
    assert {*reader.locate(state).names.values()} == {"role", "term", "log", "voted_for"}


def test_a_role_that_is_set_late_is_noticed_at_once():
    state = {"role": None, "term": 1, "log": [], "vote": None}
    reader = Reader({}).locate(state)
    assert not reader.can_locate_more(state)
    assert reader.can_locate_more(state | {"role": "follower"})


def test_reading_runs_no_code_of_the_program(read):
    found = read("""
def trap(*arguments):
    raise AssertionError("the program's code has run")
class Entry:
    __getattribute__ = __eq__ = __repr__ = __len__ = __reduce_ex__ = trap
class Log(list):
    __iter__ = __getitem__ = __len__ = trap
entry = Entry()
entry.term, entry.itself = 1, entry
role, term, log = "leader", 1, Log([entry])
""")
    assert [entry.term for entry in found.log] == [1]


@pytest.mark.parametrize(
    ("one", "other", "expected"),
    [
        ((1, "set x 1"), [1, "set x 1"], True),
        ({"term": 1, "command": "set x 1"}, "set x 1 1\n", True),
        ({"term": 1, "op": "a", "acks": 2, "done": True}, {"term": 1, "op": "a", "acks": 1, "done": False}, True),
        ({"term": 1, "op": "a", "client": ["host", 5]}, {"term": 1, "op": "a"}, True),
        ((1, "no-op"), (2, "no-op"), False),
        ((1, "set x 1"), (1, "set x 2"), False),
        ({"term": 1, "op": "a", "client": "c1"}, {"term": 1, "op": "a", "client": None}, True),
        ({"term": 1, "command": "a"}, {"term": "1", "cmd": b"a"}, True),
        ({"term": 1, "command": "x=2"}, ["x=2", 1], True),
        ((1, "a", "c1"), (1, "a"), True),
        ((1, "a", 1.7e9), (1, "a", 1.8e9), True),
        ((1, {"key": "x", "value": 0}), (1, {"key": "x"}), True),
        ((1, "x=2"), (2, "x=1"), False),
        ({"term": 1, "command": "x=2"}, {"term": 2, "command": "x=1"}, False),
        ({"term": 1, "command": "x=2"}, [2, "x=1"], False),
        ({"term": 1, "command": "x=2"}, "2 x=1", False),
        ({"term": 1, "value": 2}, {"term": 2, "value": 1}, False),
        (5, -5, False),
        ((1, 5), (1, -5), False),
        ((1, 0.5), (1, 1.5), False),
        ((1, b"a"), (1, b"b"), False),
        ((1, "x+1"), (1, "x*1"), False),
        ((1, "move a b"), (1, "move b a"), False),
        ((1, "set x 1"), (1, "set x"), False),
        ((1, ["set", "x", 1]), (1, ["set", "x"]), False),
        ((1, "set x 1"), (1, None), False),
        ({"term": 1, "index": 2, "command": "a"}, {"term": 1, "index": 2, "command": ""}, False),
        ({"term": 1, "command": "a"}, {"term": 1}, False),
    ],
)
def test_entries_are_compared_by_their_content(one, other, expected):
    assert are_same(one, other) is are_same(other, one) is expected

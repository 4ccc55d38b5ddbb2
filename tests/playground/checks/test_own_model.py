"""A user's own model: two functions, from Python and from a file."""

from __future__ import annotations

import json
import random
from collections import deque
from itertools import combinations, permutations
from pathlib import Path
from types import SimpleNamespace

import pytest
from helpers.history_files import run_check

from playground import BadInput, check_history
from playground.cli.handlers.check import Options


def one_by_one(*operations, **more):
    """Events of operations (f, value, result) that do not overlap. The result `...` is unknown."""
    events = []
    for process, (f, value, result) in enumerate(operations):
        events.append({"process": process, "type": "invoke", "f": f, "value": value, **more})
        if result is not ...:
            events.append({"process": process, "type": "ok", "f": f, "value": result, **more})
    return events


def stack_step(stack, op):
    if op.f == "push":
        stack.append(op.value)
        return True, stack
    if op.f == "size":
        return op.unknown or op.result == len(stack), stack
    top = stack.pop() if stack else None
    return op.unknown or op.result == top, stack


STACK = list, stack_step


def random_operations(rng):
    """Four operations as (began, ended, f, value, result); `ended` is None if the result is unknown."""
    places = rng.sample(range(8), 8)
    for number in range(4):
        began, ended = sorted(places[2 * number : 2 * number + 2])
        f = rng.choice(("push", "push", "pop", "size"))
        value, result = (rng.choice((1, 2)), None) if f == "push" else (None, rng.choice((None, 1, 2)))
        yield began, ended if rng.random() < 0.8 or not number else None, f, value, result


def has_legal_order(operations):
    def is_legal(order):
        stack = []
        steps = (SimpleNamespace(f=f, value=v, result=r, unknown=ended is None) for _, ended, f, v, r in order)
        is_in_time = all(b[1] is None or a[0] < b[1] for a, b in combinations(order, 2))
        return is_in_time and all(stack_step(stack, op)[0] for op in steps)

    known = {each for each in operations if each[1] is not None}
    return any(known <= set(order) and is_legal(order) for n in range(5) for order in permutations(operations, n))


def test_the_verdict_is_that_of_trying_every_order():
    verdicts = []
    for seed in range(300):
        operations = list(random_operations(random.Random(seed)))
        events = {}
        for process, (began, ended, f, value, result) in enumerate(operations):
            events[began] = {"process": process, "type": "invoke", "f": f, "value": value}
            if ended is not None:
                events[ended] = {"process": process, "type": "ok", "f": f, "value": result}
        verdicts.append(check_history([events[at] for at in sorted(events)], STACK).holds)
        assert verdicts[-1] is has_legal_order(operations), seed
    assert min(verdicts.count(True), verdicts.count(False)) > 50


def test_a_proof_ends_at_the_wrong_answer_and_has_no_innocent_reads():
    events = one_by_one(("push", 1, 1), ("size", None, 1), ("pop", None, None), ("push", 2, 2))
    result = check_history(events, STACK)
    (proof,) = result.proofs
    assert ([each.began for each in proof.operations], proof.culprit.began) == ([1, 5], 5)
    assert "pop -> null" in result.text()
    assert "it can only have been [1]." in result.text()


def test_values_reach_the_model_as_they_are_in_the_history():
    swap = (lambda: None, lambda old, op: (op.result == old, op.value))
    assert check_history(one_by_one(("put", [1, [2]], None), ("put", [1, [2]], [1, [2]])), swap).holds is True
    assert check_history(one_by_one(("put", 1, None), ("put", 1, None)), swap).holds is False


def test_keys_are_separate_objects_only_if_the_model_says_so():
    events = one_by_one(("push", 1, 1), key="a") + one_by_one(("size", None, 0), key="b")
    assert check_history(events, SimpleNamespace(init=list, step=stack_step)).holds is False
    assert check_history(events, SimpleNamespace(init=list, step=stack_step, by_key=True)).holds is True


def test_a_state_may_be_any_object_and_hold_a_sentinel():
    fresh = object()

    class State:
        def __init__(self):
            self.items, self.mark = deque(), fresh

    def step(state, op):
        return stack_step(state.items, op)[0] and state.mark is fresh, state

    assert check_history(one_by_one(("push", 1, 1), ("push", 2, 2), ("pop", None, 2)), (State, step)).holds is True
    assert check_history(one_by_one(("push", 1, 1), ("push", 2, 2), ("pop", None, 1)), (State, step)).holds is False


INIT = "def init(): return []\n"
WHERE = ", for pop -> 1 (line 2 of the history) in the state []."


@pytest.mark.parametrize(
    ("source", "sentence"),
    [
        (INIT, 'The model m.py has no function "step"; a model needs init() and step(state, op).'),
        ("init = 0", 'The model m.py has no function "init"; a model needs init() and step(state, op).'),
        ("\nx = (", "The model m.py cannot be loaded: it has a syntax error in line 2 ('(' was never closed)."),
        ("raise SystemExit(0)", "The model m.py cannot be loaded: it raised SystemExit in line 1 (0)."),
        ("def init(): {}[1]\nstep = max", "In the model m.py, init raised KeyError in line 1 (1)."),
        (
            "def init(): return (x for x in ())\nstep = max",
            "In the model m.py, init returned a state that cannot be copied; use values such as numbers, lists and "
            "dictionaries.",
        ),
        (
            INIT + "def step(s, op): return True, s.pop()",
            "In the model m.py, step raised IndexError in line 2 (pop from empty list)" + WHERE,
        ),
        (
            INIT + "def step(s, op): return s, True",
            "In the model m.py, step must return True or False and the next state, but returned ([], True)" + WHERE,
        ),
        (
            INIT + "def step(s, op): return op.result is None, s",
            "In the model m.py, step read op.result in line 2 without first testing op.unknown, for push 1 -> ? "
            "(line 1 of the history) in the state [].",
        ),
    ],
)
def test_a_faulty_model_gets_one_sentence(source, sentence, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("m.py").write_text(source)
    Path("h.jsonl").write_text("\n".join(map(json.dumps, one_by_one(("push", 1, ...), ("pop", None, 1)))))
    with pytest.raises(BadInput) as raised:
        run_check("h.jsonl", Options("m.py"))
    assert str(raised.value) == sentence

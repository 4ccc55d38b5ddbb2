"""Every model agrees with a reference that tries everything, and names and draws what it finds."""

from __future__ import annotations

from random import Random
from typing import Any
from xml.etree import ElementTree

import pytest
from helpers.histories import simulated
from helpers.tiers import cases
from tools.references import CASES, compare, names, one_of

from playground.checks import zones
from playground.checks.histories import edn
from playground.checks.models import check
from playground.checks.models.catalogue import MODELS
from playground.checks.picture import MOST, operations_svg, results_html, results_svg
from playground.checks.transactions import analysis
from playground.cli.check import MODELS as HELP
from playground.io.errors import BadInput


def in_turn(text: str) -> list[dict[str, Any]]:
    """Operations one after the other, each as `PROCESS F [KEY] VALUE`."""
    events = []
    for process, f, *key, value in map(edn.values, text.split("|")):
        event = {"process": process, "f": f, "key": key[0] if key else None}
        asked = None if f in ("get", "read", "dequeue", "drain", "generate", "acquire") else value
        events += event | {"type": "invoke", "value": asked}, event | {"type": "ok", "value": value}
    return events


@pytest.mark.parametrize("histories", cases(slow=[200], long=[1_000]))
@pytest.mark.parametrize("case", CASES)
def test_a_model_agrees_with_its_reference(case: str, histories: int) -> None:
    counts = compare(case, histories)
    assert min(counts["valid"], counts["not valid"]) > counts.total() / 20


@pytest.mark.slow
@pytest.mark.parametrize("case", ["list-append", "serializable", "snapshot", "register-snapshot", "assumed-order"])
def test_bundles_of_dependencies_give_the_verdicts_of_single_ones(case: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(analysis, "DENSE", 0)
    assert compare(case, 150)["not valid"]


def test_every_model_has_a_reference_and_is_in_the_help() -> None:
    assert set(MODELS) <= set(CASES) & set(HELP.replace(",", " ").split())


@pytest.mark.parametrize(
    ("case", "module", "name"), [("register", zones, "pairwise"), ("list-append", analysis, "realtime_order")]
)
def test_the_references_notice_a_planted_bug(
    case: str, module: object, name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(module, name, lambda _: ())
    with pytest.raises(AssertionError, match="The reference says False and the model"):
        compare(case, 2_000)


PLANTED = [
    ("session", "read-your-writes", "0 put x 1 | 0 get x nil"),
    ("session", "monotonic-reads", "0 put x 1 | 0 put x 2 | 1 get x 2 | 1 get x 1"),
    ("session", "monotonic-reads", "0 put x 1 | 2 put x 2 | 1 get x 1 | 1 get x 2 | 1 get x 1"),
    ("session", "monotonic-writes", "0 put x 1 | 0 put y 2 | 1 get y 2 | 1 get x nil"),
    ("session", "writes-follow-reads", "0 put x 1 | 1 get x 1 | 1 put y 2 | 2 get y 2 | 2 get x nil"),
    ("set", "lost", "0 add 1 | 0 add 2 | 1 read #{2}"),
    ("set", "unexpected", '0 add 1 | 1 read [1 "<b>"]'),
    ("set-full", "duplicate", "0 add 1 | 1 read [1 1]"),
    ("counter", "wrong-count", "0 add 1 | 0 add 2 | 1 read 1"),
    ("unique-ids", "duplicate", "0 generate [n1 1] | 1 generate [n1 1]"),
    ("queue", "duplicate", "0 enqueue 1 | 1 dequeue 1 | 2 dequeue 1"),
    ("queue", "lost", "0 enqueue 1 | 0 enqueue 2 | 1 drain [2]"),
    ("fifo-queue", "reordered", "0 enqueue 1 | 0 enqueue 2 | 1 dequeue 2"),
    ("fifo-queue", "not-empty", "0 enqueue 1 | 1 dequeue nil"),
    ("fencing-lock", "not-linearizable", "0 acquire 2 | 0 release nil | 1 acquire 2"),
    ("fencing-lease", "not-linearizable", "0 acquire 33 | 1 acquire 34 | 1 write 34 | 0 write 33"),
    ("list-append", "G-single-realtime", "0 txn [[append x 1]] | 1 txn [[r x []]]"),
    ("kafka", "lost-write", "0 send [[send 7 [0 a]] [send 7 [1 b]]] | 1 poll [[poll {7 [[1 b]]}]]"),
    ("kafka", "duplicate", "0 send [[send x [0 a]]] | 1 poll [[poll {x [[0 a] [1 a]]}]]"),
    ("kafka", "nonmonotonic-send", "0 send [[send x [1 a]]] | 0 send [[send x [0 b]]]"),
    ("kafka", "nonmonotonic-poll", "0 send [[send x [0 a]]]" + " | 1 poll [[poll {x [[0 a]]}]]" * 2),
]


@pytest.mark.parametrize(("model", "anomaly", "history"), PLANTED)
def test_a_planted_anomaly_is_named_and_drawn(model: str, anomaly: str, history: str) -> None:
    result = check(in_turn(history), model)
    assert [each.anomaly for each in result.proofs] == [anomaly]
    assert "cannot be placed" in ElementTree.fromstring(results_svg([("<b>", result)])).itertext()
    assert "<b>" not in results_html([("<b>", result)])


def test_an_element_may_appear_late_unless_the_set_is_linearizable() -> None:
    late = in_turn("0 add 1 | 1 read [] | 1 read [1]")
    assert [check(late, consistency=each).holds for each in (None, "linearizable")] == [True, False]


def test_every_final_read_must_be_complete() -> None:
    finals = [each | {"final?": True} for each in in_turn("1 read [] | 2 read [1]")]
    assert check(in_turn("0 broadcast 1") + finals).holds is False


def test_the_proof_against_a_lock_leaves_out_its_past() -> None:
    history = in_turn("0 acquire nil | 0 release nil | " * 100 + "1 acquire nil | 2 acquire nil | 2 release nil")
    assert [each.process for each in check(history).proofs[0].operations] == [1, 2]


def test_the_proof_against_a_lock_leaves_out_those_who_merely_wait_for_it() -> None:
    waiting = [{"process": each, "type": "invoke", "f": "acquire"} for each in range(5, 30)]
    history = waiting + in_turn("0 acquire nil | 0 release nil | 1 acquire nil | 2 acquire nil")
    assert [each.process for each in check(history).proofs[0].operations] == [1, 2]


def test_the_proof_against_registers_leaves_out_a_chain_of_reads_that_plays_no_part() -> None:
    chain = "".join(f"1 txn [[r y {each}] [w y {each + 1}]] |" for each in range(30))
    history = in_turn(f"0 txn [[w x 1] [w y 0]] | {chain} 2 txn [[r y 30] [r x 2]]")
    assert [each.process for each in check(history, "multi-register").proofs[0].operations] == [2]


def test_a_client_of_our_own_lock_may_repeat_itself_but_not_release_for_another() -> None:
    repeats = "c1/0 acquire 1 | c1/1 acquire 2 | c1/2 release nil | c1/0 release nil | c2/0 acquire 3"
    assert check(in_turn(repeats)).holds
    assert check(in_turn(f"{repeats} | c1/0 release nil | c1/0 acquire 4")).holds is False


def test_a_long_queue_with_overlapping_enqueues_is_decided() -> None:
    _, events = simulated(Random(1), one_of("enqueue", "dequeue", values=names), 1_500, 6, unknown=0)
    assert check(events, "fifo-queue").holds


def test_the_picture_of_a_long_history_shows_what_is_marked() -> None:
    history = check(in_turn("|".join(f"0 put {number}" for number in range(999)))).history
    texts = list(ElementTree.fromstring(operations_svg(history, [history[3], history[700]])).itertext())
    assert {"put 3", "put 700", f"{MOST + 1} of 999 operations"} <= set(texts)


@pytest.mark.parametrize(
    ("history", "terms", "complaint"),
    [
        ("0 put 1", {"model": "regster"}, 'did you mean "register"'),
        ("0 enqueue 1", {"model": "kv"}, "line 1: .* this looks like --model queue"),
        ("0 put 1", {"consistency": "serializable"}, "--consistency does not apply to the model kv"),
        ("0 txn [[w x 1]]", {"consistency": "serialisable"}, 'did you mean "serializable"'),
        ("0 txn [[w x 1]]", {"model": "list-append"}, r'\["w","x",1\] is neither'),
        ("0 txn [[append x 1]] | 0 txn [[append x 1]]", {}, "line 3: 1 was already written"),
        ("0 add a | 0 read 1", {}, 'line 1: .* is a number, not "a"'),
    ],
)
def test_what_does_not_fit_the_model_is_bad_input(history: str, terms: dict[str, Any], complaint: str) -> None:
    with pytest.raises(BadInput, match=complaint):
        check(in_turn(history), **terms)

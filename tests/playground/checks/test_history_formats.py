"""Histories are read as their tools write them, and what was taken for what is said."""

from __future__ import annotations

import json
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from random import Random

import msgspec
import pytest
from helpers.histories import as_edn, as_log, simulated
from hypothesis import given, settings
from hypothesis import strategies as st
from tools.references import CASES

from playground.checks.histories import edn
from playground.checks.models import check
from playground.checks.picture import results_html
from playground.cli.handlers.check import Options, check_file
from playground.cli.main import _main
from playground.io.errors import BadInput

Checked = Callable[..., tuple[int, str]]


@pytest.fixture
def checked(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Checked:
    """Exit code and output of `playground check h`, where the file has this text."""
    monkeypatch.chdir(tmp_path)

    def run(text: str, *arguments: str) -> tuple[int, str]:
        Path("h").write_text(text, encoding="utf-8")
        return _main(["check", "h", *arguments]), "".join(capsys.readouterr())

    return run


def done(f: str, asked: str, answer: str = "", type: str = "ok") -> str:
    line = "{{:process 0, :type :{}, :f :{}, :value {}}}\n"
    return line.format("invoke", f, asked) + line.format(type, f, answer or asked)


WRITERS = {
    "EDN lines": lambda events: "\n".join(map(as_edn, events)),
    "EDN on one line": as_edn,
    "EDN, pretty": lambda events: "; A comment\n(" + "\n".join(map(as_edn, events)).replace(", ", "\r\n  ") + "\n)",
    "EDN records": lambda events: "\n".join(f"#jepsen.history.Op{as_edn(each)}" for each in events),
    "EDN tuples": lambda events: "\n".join(as_edn(list(each.values())) for each in events),
    "JSON lines": lambda events: "\n".join(map(json.dumps, events)),
    "JSON on one line": json.dumps,
    "JSON, an event a line": lambda events: "[" + ",\n".join(map(json.dumps, events)) + "]",
    "JSON, pretty": lambda events: json.dumps(events, indent=2),
    "JSON objects, pretty": lambda events: "\n".join(json.dumps(each, indent=2) for each in events),
    "history.txt": lambda events: "\n".join(as_log(each).partition("- ")[2] for each in events),
    "jepsen.log": lambda events: "Running test\n" + "\n".join(f"12:00:01 {as_log(each)}" for each in events),
}


@pytest.mark.slow
@pytest.mark.parametrize("writer", WRITERS)
def test_every_format_gives_the_same_verdict(writer: str, checked: Checked) -> None:
    for model in ("cas-register", "list-append", "kafka", "set-full"):
        for faulty in (0, 0.5):
            _, events = simulated(Random(model), CASES[model].workload, 20, faulty=faulty)
            assert checked(WRITERS[writer](events), "-q")[1] == check(events).headline + "\n"


WORDS = st.text('ab :,;"\\}\n', max_size=5)
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | WORDS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(WORDS | st.just("a"), inner, max_size=3),
    max_leaves=6,
)


@pytest.mark.slow
@settings(deadline=None)
@given(VALUES)
def test_what_is_printed_as_edn_is_read_again(value: object) -> None:
    event = {"value": value, "time": 5}
    assert list(edn.elements([(7, as_edn(event).encode())], msgspec.json.decode)) == [(7, event)]


@pytest.mark.slow
def test_a_line_means_the_same_whether_it_is_rewritten_as_json_or_parsed() -> None:
    words = [*'[]{}",:   ;\\', "nil", "null", ":a", ":nil", "1", "-2.5", "#{", "#_", '" nil, :a "', ", :b ", "{:c "]
    rng, read = Random(1), 0
    for _ in range(10_000):
        text = "{:a " + "".join(rng.choices(words, k=rng.randint(1, 5))) + "}"
        with suppress(edn.NotEdn):
            found = [value for _, value in edn.elements([(1, text.encode())], msgspec.json.decode)]
            read += 1
            assert found[0] == edn.values(text)[0], text
    assert read > 1_000


def test_what_clojure_prints_besides_edn_is_read() -> None:
    text = (
        '{:a #object[Socket 0x1f "n1"], :b #{3N 1.5M} #_ :c #_ [1] :d "two\nlines" :e #<Foo x> 1 \\a :f #:ns{:g ##Inf}}'
    )
    expected = {"a": ["Socket", 31, "n1"], "b": [1.5, 3], "d": "two\nlines", "e": "#<Foo x>", "1": "a"}
    assert list(edn.elements(enumerate(text.encode().splitlines(True), 1), msgspec.json.decode)) == [
        (1, expected | {"f": {"g": "##Inf"}})
    ]


@pytest.mark.parametrize(
    ("text", "complaint"),
    [
        ("[" + done("write", "1"), 'h, line 1: this is not EDN ("[" is never closed).'),
        (done("write", "1", "[1"), 'h, line 2: this is not EDN ("}" does not close the "[" of line 2).'),
        ('[\n\n{"type": "invoke",\n"f" 1}]', "h, line 4: this is not JSON"),
        ('[{"type": "invoke", "f": "get"},\n', 'h, line 1: this is not JSON ("[" is never closed).'),
        ("{:type :invoke :f}", "h, line 1: this is not EDN (a map has a key without a value; it ends with :f)."),
        ("Dear diary", "h, line 1: this is not JSON, EDN or a Jepsen log"),
    ],
)
def test_a_broken_file_is_refused_with_its_line(text: str, complaint: str, checked: Checked) -> None:
    code, output = checked(text)
    assert (code, complaint in output) == (2, True), output


@pytest.mark.slow
def test_a_history_with_any_values_gets_a_verdict_or_a_sentence(tmp_path: Path) -> None:
    rng, odd = (
        Random(1),
        ["nil", "[]", "{}", "[[1]]", "true", "1.5", '""', "[1 2]", ":r", ":ok", ":info", "-1", "1e999"],
    )
    for case in list(CASES.values()) * 15:
        text = as_edn(simulated(rng, case.workload, 5, faulty=0.3)[1])
        tokens = edn.TOKEN.findall(text)
        tokens[rng.choice([at for at, token in enumerate(tokens) if token[0] not in "[]{}"])] = rng.choice(odd)
        (tmp_path / "h").write_text(" ".join(tokens))
        try:
            checked = check_file(str(tmp_path / "h"), Options(rng.choice((None, case.model))))
        except BadInput:
            continue
        assert json.loads(checked.text(Options(json=True)))["verdict"] in ("pass", "fail", "unknown")
        assert checked.text(Options()).partition(":")[0] in results_html(list(checked.results.items()))


def test_in_porcupines_logs_the_verdict_says_if_it_depends_on_what_a_failed_cas_means(checked: Checked) -> None:
    text = done("write", "1") + done("cas", "[1 2]", type="fail") + done("read", "nil", "1")
    assert checked(text, "-q") == (0, "Linearizable: 3 operations, model cas-register.\n")
    code, output = checked("\n".join(map(as_log, edn.values(text))), "-q")
    assert (code, "(a guess; not linearizable without it)" in output) == (0, True)


def test_keys_are_taken_out_of_tuples_and_can_be_chosen(checked: Checked) -> None:
    text = done("write", "[1 5]") + done("cas", "[1 [5 6]]") + done("read", "[1 nil]", "[1 6]")
    text += done("read", "[:b nil]", "[:b 6]")
    assert "Each value is taken for a pair [key, value]." in checked(text)[1]
    assert [checked(text, "--key", key)[0] for key in ("1", "b", ":b", "c")] == [0, 1, 1, 2]


def test_pairs_that_are_values_stay_values(checked: Checked) -> None:
    assert checked(done("write", "[1 5]") + done("read", "nil", "[1 5]"), "-q") == (
        0,
        "Linearizable: 2 operations, model register.\n",
    )


def test_pairs_are_elements_of_a_set_if_no_read_returns_a_key(checked: Checked) -> None:
    results = "[[:a 5]]", "[5]", "[:a [5]]", "5"
    assert [checked(done("add", "[:a 5]") + done("read", "[:a nil]", each))[0] for each in results] == [0, 1, 0, 2]


def test_transactions_of_one_process_may_overlap_if_their_steps_tell_them_apart(checked: Checked) -> None:
    ask, answer = done("txn", "[[:r :k nil]]", "[[:r :k [4]]]").splitlines(True)
    begin, end = done("txn", "[[:append :k 4]]").splitlines(True)
    for ends in (answer + end, end + answer):
        code, output = checked(ask + begin + ends)
        assert (code, "a process of its own" in output) == (0, True)
    assert checked(ask + begin + answer + end.replace(":ok", ":fail"))[0] == 1
    for unclear in (ask + ask, ask + begin + end + ask, ask + begin + end.replace("4", "5")):
        assert checked(unclear)[0] == 2


def test_one_key_of_transactions_can_be_checked_alone(checked: Checked) -> None:
    text = done("txn", "[[:append 1 1] [:append 2 1]]") + done("txn", "[[:r 1 [1]] [:r 2 []]]")
    assert [checked(text, "--key", key)[0] for key in "12"] == [0, 1]


@pytest.mark.parametrize(
    "text", [done("read", "nil", "0"), done("get", "nil", '""'), done("txn", "[[:read :x 0] [:write :y 1]]")]
)
def test_registers_start_as_in_the_tests_of_knossos_and_porcupine_if_the_first_read_says_so(
    text: str, checked: Checked
) -> None:
    assert "The initial value is taken to be" in checked(text)[1]
    assert [checked(text)[0], checked(text, "--initial", "nil")[0]] == [0, 1]


def test_any_other_initial_value_must_be_given(checked: Checked) -> None:
    one, several = done("read", "nil", "3"), done("txn", "[[:read :x 3] [:write :y 1]]")
    assert [checked(one)[0], checked(one, "--initial", "3")[0], checked(several, "--initial", "{:x 3}")[0]] == [1, 0, 0]


def test_a_read_of_nil_counts_unless_it_is_to_be_ignored(checked: Checked) -> None:
    lost = done("write", "1") + done("read", "nil", "1") + done("read", "nil")
    assert [checked(lost)[0], checked(lost, "--ignore-nil-reads")[0], checked(lost, "--initial", "0")[0]] == [1, 0, 0]


def test_one_partition_of_a_log_can_be_checked_alone(checked: Checked) -> None:
    text = done("send", "[[:send 1 7]]", "[[:send 1 [0 7]]]") + done(
        "poll", "[[:poll]]", "[[:poll {1 [[0 7]], 2 [[0 8]]}]]"
    )
    assert [checked(text, "--key", key)[0] for key in "12"] == [0, 1]


@pytest.mark.slow
def test_a_history_of_our_own_brokers_is_checked_as_far_as_their_clients_have_read(checked: Checked) -> None:
    sent = done("produce", '"a"', '"t-0@0"')
    reads = '["t-0@0 a"]', '["t-0@0 b"]', '["t-0@0 a" "t-0@1 a"]', "[]"
    assert [checked(sent + done("poll", "nil", each))[0] for each in reads] == [0, 1, 1, 3]
    assert _main(["run", "broker-unclean-election", "--history", "own"]) == 0
    assert _main(["check", "own"]) == 3


def test_a_history_in_which_only_the_nemesis_acts_has_no_verdict(checked: Checked) -> None:
    assert checked("[{:process :nemesis, :type :info, :f :kill}]")[0] == 3


def test_transactions_need_no_process_no_f_and_no_invocation(checked: Checked) -> None:
    text = "{:type :ok :value [[:append :x 1]]}\n{:type :ok :value [[:r :x nil]]}"
    assert json.loads(checked(text, "--json")[1])["anomalies"] == ["G-single-process"]


def test_a_poll_may_go_back_if_it_asks_to(checked: Checked) -> None:
    sent = done("send", "[[:send :x :a]]", "[[:send :x [0 :a]]]")
    polls = [done("poll", "[[:poll]]", f"[[:poll {{:x [[0 :a]]}}]], :offsets {{:x {offset}}}") for offset in (0, 1)]
    assert [checked(sent + polls[0] + second)[0] for second in polls] == [0, 1]


def test_a_read_that_has_steps_is_a_transaction(checked: Checked) -> None:
    assert "model rw-register" in checked(done("write", "[[:w 0 1]]") + done("read", "[[:r 0 nil]]", "[[:r 0 1]]"))[1]


def test_many_files_are_checked_in_one_process(checked: Checked) -> None:
    Path("bad").write_text(done("read", "nil", "3"))
    good = done("read", "nil")
    code, output = checked(good, "bad", "h")
    assert (code, output.splitlines()[-1]) == (1, "Of 3 histories: 2 valid, 1 not valid.")
    assert len(checked(good, "bad", "h", "--fail-fast", "--json")[1].splitlines()) == 2
    code, output = checked(good, "none", "bad")
    assert (code, "1 valid, 1 not valid, 1 unreadable" in output) == (2, True)


def test_drawings_replace_earlier_drawings_and_nothing_else(checked: Checked) -> None:
    for _ in range(2):
        assert checked(done("read", "nil", "3"), "--svg", "a.svg", "--html", "a.html")[0] == 1
    assert all("cannot be placed" in Path(name).read_text(encoding="utf-8") for name in ("a.svg", "a.html"))
    Path("a.svg").write_text("<svg/>", encoding="utf-8")
    assert checked(done("write", "1"), "--svg", "a.svg")[0] == 2

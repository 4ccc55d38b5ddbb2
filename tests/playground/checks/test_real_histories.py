"""Histories as people have them get the right verdict, or a sentence that names the cause. Nothing passes unchecked."""

from __future__ import annotations

import gzip
import json
from collections.abc import Callable
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

import pytest
from helpers.histories import as_edn, simulated
from helpers.history_files import run_check
from tools.references import CASES

from playground.checks.histories import edn
from playground.checks.models import check
from playground.checks.models.catalogue import MODELS
from playground.checks.transactions import analysis
from playground.cli.handlers.check import Options
from playground.io.errors import BadInput

SAMPLES = Path(__file__).parent / "histories"


def outcome(path: Path, **options: Any) -> tuple[int, str]:
    try:
        return run_check(str(path), Options(**options))
    except BadInput as error:
        return 2, str(error)


@pytest.fixture
def checked(tmp_path: Path) -> Callable[..., tuple[int, str]]:
    def run(content: str | bytes, **options: Any) -> tuple[int, str]:
        (tmp_path / "h").write_bytes(content.encode() if isinstance(content, str) else content)
        return outcome(tmp_path / "h", **options)

    return run


def events(text: str) -> list[dict[str, Any]]:
    """Operations one after the other, each as `PROCESS F ARGUMENT RESULT`."""
    return [
        {"process": process, "type": type, "f": f, "value": value}
        for process, f, *values in map(edn.values, text.split("|"))
        for type, value in zip(("invoke", "ok"), values, strict=True)
    ]


def in_edn(found: list[dict[str, Any]]) -> str:
    return "".join(f"{as_edn(each)}\n" for each in found)


def in_columns(found: list[dict[str, Any]], prefix: str = "") -> str:
    return "".join(f"{prefix}{x['process']}\t:{x['type']}\t:{x['f']}\t{as_edn(x['value'])}\n" for x in found)


STALE = events("0 write 1 1 | 0 write 2 2 | 1 read nil 1")

EXPECTED = {
    "all-timeouts.edn": (3, "no operation succeeded", {"model": "txn-rw-register"}),
    "bank-reads.edn": (0, "model bank", {}),
    "cp1252.edn": (1, "Windows-1252", {}),
    "failed-cas-old-log.log": (0, "Linearizable if a cas that failed", {}),
    "h.edn.gz": (1, '"è"', {}),
    "hex-values.edn": (0, "Linearizable:", {}),
    "initial-zero.txt": (0, "Linearizable if the initial value is 0", {}),
    "kafka-g1c.edn": (1, "G1c:", {}),
    "kafka-info-send-lost.edn": (1, "lost-write:", {}),
    "kafka-never-polled.edn": (1, "unseen:", {}),
    "kafka-subscribed-rereads.edn": (1, "nonmonotonic-poll:", {}),
    "keyword-vs-string.edn": (2, 'the keyword :a (line 1) and the string "a" (line 4)', {}),
    "lin-kv-reads-zero.edn": (1, "Not linearizable:", {"model": "lin-kv"}),
    "log-with-relative-time.log": (3, "nothing was read: 1 operation", {}),
    "named-process.txt": (1, '"c1"', {}),
    "numbered-history.txt": (1, "get -> 6", {}),
    "ok-changes-steps.edn": (1, "altered-steps:", {"model": "txn-list-append"}),
    "per-client-logs-joined.jsonl": (2, "line 4: time runs backwards", {}),
    "porcupine-operations.json": (3, "nothing was read: 1 operation", {}),
    "ratio-counter.edn": (0, "model counter", {}),
    "rw-crossed-reads.edn": (1, "Not strict-serializable", {}),
    "rw-garbage-read.edn": (1, "garbage-read:", {"assume": ("linearizable-keys",)}),
    "upper-key-field-only.jsonl": (1, 'The field "Key" is read as "key"', {}),
    "utf16.edn": (1, '"è"', {}),
    "val-field.edn": (2, 'has "val" and no "value"', {}),
    "wrapped.json": (0, "3 operations", {}),
    "write-result-has-version.edn": (0, "the completion counts", {}),
}


@pytest.mark.parametrize("name", sorted(each.name for each in SAMPLES.iterdir()))
def test_the_verdict_of(name: str) -> None:
    code, words, options = EXPECTED[name]
    found, text = outcome(SAMPLES / name, **options)
    assert (found, words in text) == (code, True), text


SAVED: dict[str, Callable[[str], bytes]] = {
    "gzip": lambda text: gzip.compress(text.encode()),
    "UTF-16 in gzip": lambda text: gzip.compress(text.encode("utf-16")),
    "UTF-16 without a mark": lambda text: text.encode("utf-16-be"),
    "CR": lambda text: text.replace("\n", "\r").encode(),
    "colours": lambda text: "".join(f"\x1b[1;32m{line}\x1b[0m\n" for line in text.splitlines()).encode(),
    "cat -n": lambda text: "".join(f"{at:6}\t{line}\n" for at, line in enumerate(text.splitlines(), 1)).encode(),
    "grep -n": lambda text: "".join(f"{at}:{line}\n" for at, line in enumerate(text.splitlines(), 1)).encode(),
}
WRITTEN = {
    "EDN": in_edn(STALE),
    "EDN in a map": as_edn({"history": STALE}),
    "JSON lines": "\n".join(map(json.dumps, STALE)),
    "JSON in an object": json.dumps({"name": "x", "events": STALE}, indent=1),
    "columns": in_columns(STALE),
    "a log": in_columns(STALE, "INFO [2024-01-06 15:00:18,078] jepsen worker 0 - jepsen.print "),
}


@pytest.mark.parametrize("saved", SAVED)
def test_how_a_file_was_saved_does_not_change_its_verdict(saved: str, checked) -> None:
    for text in WRITTEN.values():
        assert checked(SAVED[saved](text), quiet=True) == (1, "Not linearizable: 3 operations, model register."), text


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        (b"JEPSEN\0\0\0\1", "is Jepsen's binary store; check the history.edn"),
        (gzip.compress(in_edn(STALE).encode())[:-9], "damaged or incomplete gzip"),
        (in_columns(STALE) + "1\t:invoke\n", "line 7: this looks like an event"),
        (in_columns(STALE).replace(":ok", ":okay"), 'line 2: "type" is "okay"'),
        (in_columns(STALE) + "INFO jepsen.core: Running test:\n", "line 7: a second run begins here"),
        (in_edn(STALE).replace(":value", ":vaule"), 'has "vaule" and no "value"'),
        (in_edn(STALE).replace(":value", ":payload"), 'an invocation of write needs a "value"'),
        (in_edn(events("0 write 1 2 | 1 read nil 1")), "line 2: this put ends with 2, but its invocation"),
        (in_edn(STALE[:1]).replace("1}", '{:a 1, "a" 2}}'), "a map has the key a twice"),
        ("```json\n" + WRITTEN["JSON lines"], "line 1: ```json is not JSON or EDN"),
        ('0\t:invoke\t:add\t[:a "a"]\n', "the keyword :a"),
    ],
    ids=count(),
)
def test_what_would_be_misread_is_refused(content: str | bytes, cause: str, checked) -> None:
    code, text = checked(content)
    assert (code, cause in text) == (2, True), text


def test_what_is_passed_over_is_named(checked) -> None:
    assert 'ignored: "shard".' in checked(in_edn([each | {"shard": 1} for each in STALE]))[1]
    assert "skipped: 1, the first at line 7." in checked(in_columns(STALE) + "at java.lang.Thread\n")[1]


def test_the_answer_to_a_write_is_not_its_value(checked) -> None:
    assert checked(in_edn(events('0 write "a" "OK" | 0 write "b" 7 | 1 read nil "b"')))[0] == 0
    assert checked(in_edn(events("0 write 1 2 | 1 read nil 1")), ignore_write_results=True)[0] == 0


@pytest.mark.parametrize("field", ["time", "index"])
def test_events_out_of_order_are_refused_until_an_order_is_chosen(field: str, checked) -> None:
    stamped = [each | {field: at} for at, each in enumerate(STALE)]
    joined = in_edn(stamped[:2] + stamped[4:] + stamped[2:4])
    assert [checked(joined, order=order)[0] for order in (None, field, "file")] == [2, 1, 0]


def test_threads_that_read_the_clock_in_another_order_are_only_noted(checked) -> None:
    write, wrote, read, found = events("0 write 1 1 | 1 read nil 1")
    stamped = [each | {"time": at} for each, at in zip((write, read, wrote, found), (2, 1, 3, 4), strict=True)]
    code, text = checked(in_edn(stamped))
    assert (code, "Time runs backwards in line 2" in text) == (0, True)


def test_porcupines_intervals_are_closed(checked) -> None:
    def records(call: int) -> str:
        put = {"ClientId": 0, "Input": {"Op": 1, "Key": "x", "Value": "a"}, "Call": 0, "Output": {}, "Return": 10}
        get = {"ClientId": 0, "Input": {"Op": 0, "Key": "x"}, "Call": call, "Output": {"Value": ""}, "Return": 20}
        return json.dumps([get, put])

    assert [checked(records(call), initial='""')[0] for call in (10, 11)] == [0, 1]


def test_porcupines_events_are_paired_by_their_ids(checked) -> None:
    def records(found: int) -> str:
        steps = (False, {"op": False, "value": 5}, 0), (False, {"op": True}, 1), (True, found, 1), (True, 0, 0)
        return json.dumps([{"Kind": kind, "Value": value, "Id": id} for kind, value, id in steps])

    assert [checked(records(found))[0] for found in (5, 6)] == [0, 1]


# ---------------------------------------------------------------- guesses and stores


def test_a_guess_that_decides_is_in_the_json_with_the_other_verdict(checked) -> None:
    zero = in_edn(events("0 read nil 0"))
    guess = {"assumed": "the initial value is 0", "verdict_without": "fail"}
    assert [json.loads(checked(zero, json=True, initial=each)[1])["guess"] for each in (None, "0")] == [guess, None]


def test_keys_in_pairs_start_absent_and_the_verdict_names_the_option(checked) -> None:
    code, text = checked(in_edn(events("0 read [1 nil] [1 0]")))
    assert (code, "--initial 0" in text) == (1, True)


def store(root: Path, workload: str, found: list[dict[str, Any]], *options: str) -> Path:
    run = root / "store" / workload / "20240101T120000.000Z"
    run.mkdir(parents=True)
    head = "\n ".join(("12:00\tINFO\t[main] jepsen.core: Running test:\n{:args []", f":workload :{workload}", *options))
    (run / "jepsen.log").write_text(head + "}\n" + in_columns(found, "12:00\tINFO\t[jepsen worker 0] jepsen.util: "))
    (run / "history.edn").write_text(in_edn(found))
    (run / "history.txt").write_text(in_columns(found))
    return run


@pytest.mark.parametrize(("level", "code"), [("read-committed", 0), ("strict-serializable", 1)])
def test_every_file_of_a_run_is_checked_by_what_its_log_states(level: str, code: int, tmp_path: Path) -> None:
    stale = events("0 txn [[w 1 1]] [[w 1 1]] | 1 txn [[r 1 nil]] [[r 1 nil]]")
    run = store(tmp_path, "txn-rw-register", stale, f":consistency-models [:{level}]")
    assert {outcome(path)[0] for path in (tmp_path / "store", run.parent, run, *run.iterdir())} == {code}
    assert outcome(run, consistency="serializable")[0] == 0


def test_a_run_without_a_log_has_the_workload_of_its_folder(tmp_path: Path) -> None:
    run = store(tmp_path, "lin-kv", events("0 read nil 0"))
    (run / "jepsen.log").unlink()
    assert outcome(run)[0] == 1


def test_a_folder_with_only_the_binary_store_names_the_file_to_use(tmp_path: Path) -> None:
    (tmp_path / "test.jepsen").write_bytes(b"JEPSEN")
    assert "test.jepsen; the file to check is its history.edn" in outcome(tmp_path)[1]


def test_final_reads_are_recognised_in_columns_which_cannot_mark_them(checked) -> None:
    def counter(first_final: int) -> str:
        return in_columns(events(f"0 add 2 2 | 1 read nil 0 | 1 read nil {first_final} | 0 read nil 2"))

    assert [checked(counter(each), model="g-counter")[0] for each in (2, 0)] == [0, 1]
    assert checked(counter(2))[1].startswith("Valid if only the final reads count")


def test_a_counter_whose_final_reads_time_out_is_not_checked_by_an_earlier_read() -> None:
    final = [{"process": 0, "type": type, "f": "read", "final?": True} for type in ("invoke", "info")]
    assert check(events("0 add 2 2 | 1 read nil 0") + final, "g-counter").vacuous == "no final read succeeded"


def test_a_bank_has_the_total_and_the_accounts_that_its_log_states(tmp_path: Path) -> None:
    run = store(tmp_path, "bank", events("0 read nil {a 6, c 4}"), ":total-amount 100", ":accounts [:a :b]")
    assert json.loads(outcome(run, json=True)[1])["anomalies"] == ["unexpected-key", "wrong-total"]


def test_a_balance_may_be_negative_only_if_that_is_allowed() -> None:
    overdrawn = events("0 read nil {a 11, b -1}")
    assert [check(overdrawn, allow_negative_balances=each).holds for each in (False, True)] == [False, True]


def test_tenths_add_up_without_rounding(checked) -> None:
    tenths = "0\t:invoke\t:add\t1/10\n0\t:ok\t:add\t1/10\n" * 3
    assert [checked(tenths + in_columns(events(f"0 read nil {each}")))[0] for each in (0.3, 0.31)] == [0, 1]


# ---------------------------------------------------------------- every model


@pytest.mark.parametrize("model", MODELS)
def test_a_history_in_which_nothing_succeeded_has_no_verdict(model: str) -> None:
    result = check(simulated(Random(1), CASES[model].workload, 8, unknown=1)[1], model)
    assert result.holds is None
    assert result.headline.startswith("Unknown, because no operation succeeded")


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_no_model_passes_a_long_history_when_the_time_is_up(model: str) -> None:
    found = simulated(Random(1), CASES[model].workload, 600, unknown=0)[1]
    assert check(found, model, expired=lambda: True).holds is not True


def test_reads_that_miss_every_append_do_not_get_an_edge_to_each(monkeypatch: pytest.MonkeyPatch) -> None:
    edges, link = count(), analysis.link
    monkeypatch.setattr(analysis, "link", lambda *edge: (next(edges), link(*edge)))
    steps = (f"0 txn [[append x {at}]] [[append x {at}]] | 1 txn [[r x nil]] [[r x []]]" for at in range(200))
    history = events("|".join(steps))
    assert check(history).facts["anomalies"][0] == "G-single-realtime"
    assert next(edges) < 2_000
    assert check(history, consistency="serializable").holds

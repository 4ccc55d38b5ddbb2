"""The command `playground check`, from file to exit code."""

from __future__ import annotations

import io
import json
import sys
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest
from helpers.history_files import run_check
from helpers.tiers import cases

from playground.checks.histories.lines import write_histories, write_lines
from playground.cli.handlers.check import Options
from playground.io.errors import BadInput
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario


def line(process: int, type: str, f: str, value: object, **more: str) -> str:
    return json.dumps({"process": process, "type": type, "f": f, "key": "x", "value": value} | more)


def file(folder: Path, *lines: str) -> str:
    path = folder / "history.jsonl"
    path.write_text("\n".join(lines))
    return str(path)


STALE = [
    line(0, "invoke", "put", 1),
    line(0, "ok", "put", 1),
    line(1, "invoke", "put", 2),
    line(1, "ok", "put", 2),
    line(2, "invoke", "get", None),
    line(2, "ok", "get", 1),
]


@pytest.fixture
def stale(tmp_path: Path) -> str:
    path = tmp_path / "stale.jsonl"
    path.write_text("\n".join(STALE) + "\n")
    return str(path)


def test_what_jepsens_nemesis_did_is_passed_over_though_it_has_no_key(tmp_path: Path) -> None:
    nemesis = '{"process": "nemesis", "type": "info", "f": "start-partition", "value": {"n1": ["n2"]}}'
    path = file(tmp_path, nemesis, *STALE[:2], nemesis, *STALE[4:])
    text = "Linearizable: 2 operations on 1 key, model kv.\n  Events of the nemesis are skipped: 2."
    assert run_check(path, Options()) == (0, text)


def test_a_linearizable_history_is_answered_with_0(tmp_path: Path) -> None:
    path = tmp_path / "good.jsonl"
    path.write_text("\n".join(STALE[:2] + STALE[4:]))
    assert run_check(str(path), Options()) == (0, "Linearizable: 2 operations on 1 key, model kv.")


def test_where_nothing_was_done_there_is_nothing_to_check(tmp_path: Path) -> None:
    (tmp_path / "empty.jsonl").write_text("\n")
    with pytest.raises(BadInput, match=r"empty\.jsonl has no operations"):
        run_check(str(tmp_path / "empty.jsonl"), Options())


def test_a_stale_read_is_drawn_and_explained(stale: str) -> None:
    code, text = run_check(stale, Options())
    assert code == 1
    assert text == (
        "Not linearizable: 3 operations on 1 key, model kv.\n"
        "\n"
        'Key "x" is not linearizable: with a single copy of it, no order of these 3 operations is possible.\n'
        "\n"
        "  lines  process  operation\n"
        "  1-2    0        put 1     ├───┤\n"
        "  3-4    1        put 2             ├───┤\n"
        "  5-6    2        get -> 1                  ├───┤  <- cannot be placed\n"
        "\n"
        '  According to these operations alone, "x" must have held 2 during the get of line 5.\n'
        '  Up to line 5 the history of "x" is linearizable; with line 6 (3 operations) it is not. '
        "None of these operations can be left out."
    )


def test_as_json_the_witness_is_a_history_again(stale: str, tmp_path: Path) -> None:
    code, text = run_check(stale, Options("register", json=True))
    answer = json.loads(text)
    assert (code, answer["verdict"], answer["operations"], answer["keys"]) == (1, "fail", 3, 1)
    assert answer["witness"]["possible"] == [2]
    again = tmp_path / "again.jsonl"
    again.write_text("\n".join(json.dumps(each) for each in answer["witness"]["history"]))
    assert run_check(str(again), Options())[0] == 1


def test_a_history_may_come_from_standard_input(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys, "stdin", SimpleNamespace(buffer=io.BytesIO("\n".join(STALE).encode())))
    assert run_check("-", Options())[0] == 1


def test_what_cannot_be_read_is_bad_input(tmp_path: Path) -> None:
    with pytest.raises(BadInput, match=r"none\.jsonl cannot be read: No such file or directory"):
        run_check(str(tmp_path / "none.jsonl"), Options())
    with pytest.raises(BadInput, match="cannot be read"):
        run_check(str(tmp_path), Options())
    with pytest.raises(BadInput, match=r"more than 0 seconds, not -1\."):
        run_check("-", Options(timeout=-1))


def test_a_history_that_takes_too_long_is_unknown_and_answered_with_3(simulate, tmp_path: Path) -> None:
    path = tmp_path / "long.jsonl"
    path.write_text("\n".join(write_lines(simulate(1, 2_000))))
    code, text = run_check(str(path), Options(timeout=1e-9))
    assert code == 3
    assert text.startswith("Unknown: 2,000 operations on 1 key could not be decided")


@pytest.mark.parametrize(("size", "spoiled"), cases(slow=[(2_000, False), (2_000, True)], long=[(100_000, True)]))
def test_a_long_history_is_checked(simulate, tmp_path: Path, size: int, spoiled: bool) -> None:
    history = list(simulate(7, size, keys=100, concurrency=10, fs="get put cas", unknown=0.01))
    if spoiled:
        place = max(place for place, each in enumerate(history) if each.f == "get" and each.outcome == "ok")
        history[place] = msgspec.structs.replace(history[place], result="nobody wrote this")
    path = tmp_path / "big.jsonl"
    path.write_text("\n".join(write_lines(history)))
    assert run_check(str(path), Options())[0] == int(spoiled)


def test_who_wants_only_the_verdict_gets_no_drawing(stale: str) -> None:
    assert run_check(stale, Options(quiet=True)) == (1, "Not linearizable: 3 operations on 1 key, model kv.")


# ---------------------------------------------------------------- several services


def of_a_service(service: str, process: int, f: str, value: object) -> tuple[str, str]:
    called = None if f == "get" else value
    return line(process, "invoke", f, called, service=service), line(process, "ok", f, value, service=service)


RAFT = (*of_a_service("raft", 0, "put", 1), *of_a_service("raft", 0, "get", 1))


def test_equal_keys_of_different_services_are_different_keys(tmp_path: Path) -> None:
    path = file(tmp_path, *RAFT, *of_a_service("paxos", 0, "get", None))
    assert run_check(path, Options()) == (
        0,
        "raft: Linearizable: 2 operations on 1 key, model kv.\npaxos: Linearizable: 1 operation on 1 key, model kv.",
    )


def test_one_wrong_service_is_enough_and_is_named(tmp_path: Path) -> None:
    wrong = of_a_service("paxos", 0, "get", 7)
    path = file(tmp_path, *RAFT, *wrong)
    code, text = run_check(path, Options(json=True))
    answer = json.loads(text)
    assert (code, answer["verdict"]) == (1, "fail")
    assert {name: each["verdict"] for name, each in answer["services"].items()} == {"raft": "pass", "paxos": "fail"}
    assert run_check(path, Options(service="raft"))[0] == 0
    with pytest.raises(BadInput, match='no operations of the service "rafd"'):
        run_check(path, Options(service="rafd"))


def test_a_client_may_be_busy_with_two_services_at_once(tmp_path: Path) -> None:
    (raft, raft_ends), (ring, ring_ends) = of_a_service("raft", 0, "get", None), of_a_service("ring", 0, "get", None)
    assert run_check(file(tmp_path, raft, ring, raft_ends, ring_ends), Options())[0] == 0


def test_a_service_that_no_model_knows_can_be_left_out(tmp_path: Path) -> None:
    keeper = line(0, "invoke", "create", "", service="keeper")
    path = file(tmp_path, *RAFT, keeper)
    with pytest.raises(BadInput, match=r'only that service is checked, and not "keeper"\.$'):
        run_check(path, Options())
    assert run_check(path, Options(service="raft"))[0] == 0


# ---------------------------------------------------------------- siblings


def done(process: int, f: str, value: object = None) -> tuple[str, str]:
    return line(process, "invoke", f, None if f == "get" else value), line(process, "ok", f, value)


@pytest.mark.parametrize(
    ("what", "fresh"),
    [
        ((done(0, "put", "a"), done(1, "get", ["a"])), True),
        ((done(0, "put", "a"), done(0, "put", "b"), done(1, "get", ["a", "b"])), True),
        ((done(0, "put", "a"), done(0, "delete"), done(1, "get", [])), True),
        ((done(0, "get", []), done(0, "put", "a"), done(1, "get", ["a"])), True),
        ((done(0, "put", "a"), done(0, "put", "b"), done(1, "get", ["a"])), False),
        ((done(0, "put", "a"), done(1, "get", [])), False),
        ((done(0, "delete"), done(0, "put", "a"), done(1, "get", [])), False),
        ((done(0, "put", "a"), done(1, "get", ["a", "z"])), False),
    ],
)
def test_gets_of_siblings_find_what_had_been_written_or_what_replaced_it(
    tmp_path: Path, what: tuple[tuple[str, str], ...], fresh: bool
) -> None:
    code, text = run_check(file(tmp_path, *(each for pair in what for each in pair)), Options())
    assert (code, text.partition(":")[0]) == ((0, "Fresh") if fresh else (1, "Stale"))
    assert "model siblings" in text


def test_a_write_under_way_may_have_replaced_what_is_missed(tmp_path: Path) -> None:
    begun, ended = done(2, "put", "b")
    path = file(tmp_path, begun, *done(0, "put", "a"), *done(1, "get", ["b"]), ended, *done(1, "get", ["b"]))
    assert run_check(path, Options())[0] == 0


def test_a_store_of_siblings_may_give_nothing_as_null_and_one_value_as_it_is(tmp_path: Path) -> None:
    fresh = file(tmp_path, *done(1, "get"), *done(0, "put", 1), *done(1, "get", [1]))
    assert run_check(fresh, Options()) == (0, "Fresh: 3 operations on 1 key, model siblings.")
    plain = file(tmp_path, *done(0, "put", {"a": 1}), *done(1, "get", {"a": 1}))
    assert run_check(plain, Options(model="siblings"))[0] == 0
    missed = file(tmp_path, *done(0, "put", 1), *done(1, "get"))
    assert run_check(missed, Options(model="siblings"))[0] == 1


def test_what_a_ring_did_is_checked_as_siblings(tmp_path: Path) -> None:
    scenario = read_scenario(
        'title = "t"\nsteps = """\nwait 1s\nput x a\nwait 1s\nget x\nwait 1s\n"""\n'
        '[cluster]\nnodes = 3\nclients = 1\nservices = ["ring"]',
        "t",
        "t.toml",
    )
    running = Run(scenario)
    for _ in running.go_on():
        pass
    code, text = run_check(file(tmp_path, *write_histories(running.histories)), Options())
    assert (code, text.partition(":")[0]) == (0, "Fresh")

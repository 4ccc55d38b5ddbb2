"""Exhaustive search: a known answer, shortest counterexamples, and what a crash may lose."""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
from helpers.tiers import cases

from algorithms.machine import (
    Append,
    CancelTimer,
    Effect,
    Event,
    Received,
    Record,
    Save,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from playground.cli.handlers.causes import violation as first_violation
from playground.cli.main import _main
from playground.debugger.violations import checked
from playground.experiments.model_checking.catalogue import SearchReport, model_named, models
from playground.experiments.model_checking.fingerprint import fingerprint_of
from playground.experiments.model_checking.model import Directions, Envelope, Model, Situation
from playground.experiments.model_checking.search import Search
from playground.system_api.planted_bugs.catalogue import with_bug
from playground.systems.synod.checks.stateright import REGISTER


def searched(model: Model, limit: int = 1_000_000) -> Search:
    search = Search(model, limit)
    for _ in search.run():
        pass
    return search


@pytest.mark.slow
def test_a_known_state_space_has_its_known_size() -> None:
    search = searched(REGISTER)
    assert (search.complete, search.progress.states) == (True, 16_668)


@pytest.mark.slow
def test_copies_of_a_request_make_no_new_states_without_end() -> None:
    search = searched(model_named("raft-single-server-change"), 5_000)
    assert (search.complete, search.progress.states) == (True, 4_417)


@pytest.mark.slow
def test_a_quorum_of_one_in_phase_1_lets_paxos_choose_two_values_in_ten_steps() -> None:
    search = searched(model_named("synod-small-quorums"))
    assert search.violation == "two values are chosen: red in ballot 1.n1 and blue in ballot 1.n2"
    assert len(search.path()) == search.progress.depth == 10


@pytest.mark.slow
def test_a_backup_takes_over_beside_a_primary_that_lives() -> None:
    search = searched(model_named("primary-backup"))
    assert search.violation == "c1 and c2 both succeeded in creating the key x"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "depth", "check"),
    [
        ("raft-figure-8-counting-any-term", 11, "leader-completeness"),
        ("raft-single-server-change-at-once", 16, "leader-completeness"),
        ("keeper-lock-without-fencing", 11, "fencing-order"),
    ],
)
def test_without_its_rule_a_cluster_fails_its_own_check(name: str, depth: int, check: str) -> None:
    search = searched(model_named(name))
    assert search.recording is not None
    assert (search.progress.depth, first_violation(checked(search.recording)).name) == (depth, check)


def test_a_violation_counts_only_if_a_cluster_repeats_it() -> None:
    model = model_named("keeper-lock-without-guid")
    assert searched(model).violation == "c1 waits forever for a lock that no client holds"
    search = searched(replace(model, directions=Directions(lambda node, event: (), "children(/lock) > 0")))
    assert (search.violation, search.complete, SearchReport("x", search, 0).code) == ("", False, 3)


@pytest.mark.parametrize(
    ("name", "bug", "depth"),
    cases(
        slow=[
            ("synod-third-ballot", "first-report-taken", 14),
            ("synod", "late-accept-taken", 14),
            ("synod", "reported-value-ignored", 14),
            ("synod", "acceptance-dropped-by-a-promise", 15),
            ("synod-restart", "round-not-saved", 13),
            ("synod-restart", "acceptor-not-saved", 15),
            ("synod-restart", "old-promise-counted", 13),
            ("synod-learner", "ballots-counted-together", 14),
        ]
    ),
)
def test_paxos_needs_each_of_its_rules(name: str, bug: str, depth: int) -> None:
    with with_bug(bug):
        search = searched(model_named(name))
        assert search.recording is not None
        assert (search.progress.depth, first_violation(checked(search.recording)).verdict) == (depth, "fail")


SOUND = [name for name, model in models().items() if not model.fails and name != "raft"]


@pytest.mark.parametrize(("name", "limit"), cases(slow=[("synod", 5_000)], long=[(name, 90_000) for name in SOUND]))
def test_what_must_hold_holds_in_every_state_up_to_a_limit(name: str, limit: int) -> None:
    """The largest models have millions of states, and `playground explore` takes minutes for each."""
    search = searched(model_named(name), limit)
    assert (search.violation, search.unrealised) == ("", [])
    assert search.complete or search.progress.states == limit


# ---------------------------------------------------------------- toys


class Ping(Record, frozen=True):
    number: int = 0


class Counter:
    """Counts pings, and reports each number. `order` says how it does so."""

    def __init__(self, order: Callable[[int], list[Effect]]) -> None:
        self.order = order
        self.count = 0
        self.effects: list[Effect] = []

    def handle(self, event: Event, now: int) -> list[Effect]:
        self.effects = []
        match event:
            case Started(saved):
                last = saved.cell("count")
                self.count = last.number if isinstance(last, Ping) else 0
            case Received(_, Ping()):
                self.count += 1
                self.effects = self.order(self.count)
        return self.effects

    def view(self) -> Record:
        return Ping(self.count)


def reports_after_the_disk(count: int) -> list[Effect]:
    return [Save("count", Ping(count)), Send("c1", Ping(count))]


def reports_at_once(count: int) -> list[Effect]:
    return [Save("count", Ping(count)), Send("c1", Ping(count), at_once=True)]


def forgets(count: int) -> list[Effect]:
    return [Send("c1", Ping(count))]


def raises(count: int) -> list[Effect]:
    raise ValueError("planted")


def counted_twice(history: tuple[int, ...], envelope: Envelope) -> tuple[int, ...]:
    return (
        (*history, envelope.message.number)
        if isinstance(envelope.message, Ping) and envelope.target == "c1"
        else history
    )


def same_number_twice(situation: Situation) -> str:
    return f"reported {situation.history}" if len({*situation.history}) < len(situation.history) else ""


def counting(order: Callable[[int], list[Effect]], crashes: int) -> Model:
    """Two pings for one counter, each of which arrives at most once."""
    return Model(
        title="a counter",
        machines={"n1": lambda: Counter(order)},
        requests=(Envelope("c1", "n1", Ping()), Envelope("c2", "n1", Ping())),
        violation=same_number_twice,
        duplicating=False,
        crashes=crashes,
        history=(),
        sent=counted_twice,
        fingerprint=lambda machine: fingerprint_of(machine, ("order",)),
    )


@pytest.mark.parametrize(
    ("order", "crashes", "violation"),
    [
        (forgets, 0, ""),
        (forgets, 1, "reported (1, 1)"),
        (reports_at_once, 0, ""),
        (reports_at_once, 1, "reported (1, 1)"),
        (reports_after_the_disk, 2, ""),
    ],
)
def test_a_crash_undoes_only_what_the_disk_does_not_have(
    order: Callable[[int], list[Effect]], crashes: int, violation: str
) -> None:
    assert searched(counting(order, crashes)).violation == violation


class Race(Counter):
    """Counts 1 if the timer `late` fires first, and -1 if `early` does."""

    def handle(self, event: Event, now: int) -> list[Effect]:
        if isinstance(event, TimerFired):
            self.count = self.count or (1 if event.name == "late" else -1)
            return []
        return [SetTimer("early", 10, 20), SetTimer("late", 30, 40)]


@pytest.mark.parametrize(("tick", "timeouts", "violation"), [(0, None, "late"), (10, None, ""), (0, 0, "")])
def test_timers_keep_their_order_only_in_discrete_time(tick: int, timeouts: int | None, violation: str) -> None:
    model = Model(
        title="two timers",
        machines={"n1": lambda: Race(forgets)},
        fact=lambda machine: machine.view(),
        violation=lambda situation: "late" if situation.facts["n1"] == Ping(1) else "",
        tick=tick,
        timeouts=timeouts,
    )
    search = searched(model)
    assert (search.violation, search.complete) == (violation, not violation)


def test_a_machine_that_raises_is_a_violation() -> None:
    assert "the machine of n1 raised ValueError" in searched(counting(raises, 0)).violation


def test_the_last_turn_and_the_order_of_arrival_make_no_other_state() -> None:
    one, other = Counter(forgets), Counter(forgets)
    one.effects = [CancelTimer("a"), SetTimer("a", 1, 1), Append("log", 1, ())]
    one.__dict__["votes"], other.__dict__["votes"] = {"n1": 1, "n2": 2}, {"n2": 2, "n1": 1}
    assert fingerprint_of(one) == fingerprint_of(other)
    other.count = 1
    assert fingerprint_of(one) != fingerprint_of(other)


# ---------------------------------------------------------------- the command


@pytest.mark.slow
def test_the_command_tells_the_way_to_a_violation(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["explore", "synod-small-quorums"]) == 0
    out = capsys.readouterr().out
    assert "✓ Expected violation found. Two values are chosen: red in ballot 1.n1 and blue in ballot 1.n2." in out
    assert '   8  n1 receives Accept from n2 (ballot 1.n2, value "blue")\n' in out
    assert "        n1 starts ballot 1.n1 and sends Prepare requests [" in out
    assert _main(["explore", "synod-small-quorums", "--json"]) == 0
    steps = json.loads(capsys.readouterr().out)["steps"]
    assert len(steps) == 10
    assert steps[7]["event"] == "receives Accept(1.n2, blue) from n2"
    assert steps[0]["notes"][0].startswith("starts ballot 1.n1 ")


@pytest.mark.slow
def test_a_planted_bug_is_found_on_the_shortest_way(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["explore", "primary-backup", "--plant", "backups-not-awaited", "--json"]) == 0
    steps = len(json.loads(capsys.readouterr().out)["steps"])
    assert steps < searched(model_named("primary-backup")).progress.depth
    assert _main(["explore", "primary-backup", "--plant", "backups-awaited"]) == 2
    assert "did you mean" in capsys.readouterr().err


@pytest.mark.slow
def test_a_violation_happens_in_a_real_cluster_too(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """The cluster's own check notices it, and not only the model's."""
    way = str(tmp_path / "way.json")
    assert _main(["explore", "synod-small-quorums", "--save", way]) == 0
    assert _main(["replay", way, "--events"]) == 0
    finding = capsys.readouterr().out.partition("✗ n1 and n3: agreement: blue was chosen at ")[2]
    assert finding.partition(" s ")[2].startswith("(ballot 1.n2, accepted by n1 and n2)")


def test_an_unexpected_verdict_and_a_limit_have_exit_codes_of_their_own() -> None:
    assert SearchReport("x", searched(counting(forgets, 1)), 0).code == 1
    assert SearchReport("x", searched(replace(counting(forgets, 0), fails="it should")), 0).code == 1
    assert SearchReport("x", searched(REGISTER, 100), 0).code == 3


def test_an_unknown_model_is_answered_with_the_nearest(capsys: pytest.CaptureFixture[str]) -> None:
    assert _main(["explore", "synd"]) == 2
    assert capsys.readouterr().err == 'playground: unknown model "synd"; did you mean "synod"?\n'

"""Cassandra 5.0's rules for range movements, hints and tombstones.

The sources are `StorageService` (`checkForEndpointCollision`, `decommission`, `unbootstrap`), `HintsService`,
`AbstractMutationVerbHandler` and `CompactionController`.
"""

import pytest
from msgspec.structs import replace

from algorithms.machine import Ok
from algorithms.ring import leaving
from algorithms.ring.hints import Hint
from algorithms.ring.messages import FetchKeys
from algorithms.ring.table import Ring
from algorithms.ring.versions import covers
from algorithms.units import SECOND
from playground.cluster.commands.step_warnings import WAITED
from playground.cluster.session import Session
from playground.debugger.sharing.as_script import script_of_run
from playground.narration.console import carry_out
from playground.runner.run import Run
from playground.scripts.files.scenario import script_scenario
from playground.scripts.hints.situation import Situation
from playground.systems.ring.lookup import servers, table

HEAD = 'use production; set services=["ring"]; set workload.rate=4; set ring.preloaded_keys=60'
SLOW = "set nodes=6; set ring.transfer_rate=400; "
"""A move takes some seconds."""


def scenario_of(steps):
    return script_scenario(f"{HEAD}; {steps}".replace("; ", "\n"), "test.chaos", "test.chaos")


class Played:
    """A finished run without meters, with every ring table that a server has saved."""

    def __init__(self, steps):
        self.tables: dict[int, Ring] = {}
        self.run = Run(replace(scenario_of(steps), is_measured=False), observers=(self._observe,)).play()
        self.result = self.run.result()
        self.members = table(self.run.session.world, "ring").names

    def _observe(self, seen):
        for effect in getattr(seen, "effects", ()):
            if isinstance(ring := getattr(effect, "value", None), Ring):
                self.tables[ring.epoch] = ring

    @property
    def failed_checks(self):
        return [check.name for check in self.result.checks if check.verdict != "pass"]

    @property
    def failed_steps(self):
        """The commands of the failed steps, without their service and client."""
        return [claim.text.removeprefix("ring: ").partition(" on ")[0] for claim in self.result.failed_steps]

    @property
    def most_moving(self):
        return max(len(ring.joining + ring.leaving) for ring in self.tables.values())

    @property
    def has_waited(self):
        return any(warning.kind == WAITED for warning in self.result.shortfalls)


def passing(steps):
    played = Played(steps)
    assert not played.failed_checks
    return played


# ---------------------------------------------------------------- one range movement at a time


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "size"),
    [
        ("add node; add node", 7),
        ("remove node n1; remove node n2", 3),
        ("remove node n1; add node", 5),
        ("every 10ms for 20ms add node", 7),
    ],
)
def test_a_script_waits_for_one_node_before_the_next_and_reports_that(steps, size):
    played = passing(steps)
    assert (played.most_moving, len(played.members), played.has_waited) == (1, size, True)


@pytest.mark.slow
def test_a_count_waits_for_as_long_as_the_move_makes_progress():
    played = passing("set ring.transfer_rate=4; add 2 nodes; expect member(n6)")
    assert played.run.recording_before_settling.until > 40 * SECOND  # Longer than any timeout of production.
    assert (played.most_moving, played.has_waited) == (1, True)


@pytest.mark.slow
@pytest.mark.parametrize("steps", ["add node; add node", "remove node n1; add node", "remove node n1; remove node n2"])
def test_without_waiting_a_join_is_rejected_and_so_is_the_decommission_of_a_receiver(steps):
    assert passing(f"{SLOW}{steps} refused").most_moving == 1


@pytest.mark.slow
def test_the_decommission_of_a_node_that_gains_no_ranges_is_accepted_during_a_join():
    played = Played(f"{SLOW}add node; remove node n1 refused")
    assert (played.most_moving, played.failed_steps) == (2, ["remove node n1"])


@pytest.mark.slow
@pytest.mark.parametrize("change", ["add node", "remove node n2"])
def test_a_change_waits_until_a_node_that_is_back_is_marked_up(change):
    assert passing(f"set nodes=6; isolate n5 for 22s; {change}").has_waited


def test_the_console_waits_for_the_previous_join():
    session = Session(scenario_of("wait 1s").spec, 1)
    for _ in range(2):
        carry_out(Situation(session, "ring", session.world.names, ("ring",)), "add node", session.do)
    session.run_until(session.world.now + SECOND)
    session.answers.copy_outcomes_from(session.world)
    assert [session.answers.outcome(number) for number in session.answers.requests] == [Ok(), Ok()]
    assert len(table(session.world, "ring").members) == 7


@pytest.mark.slow
def test_a_saved_script_repeats_changes_that_did_not_wait_and_expects_their_rejection():
    session = Session(scenario_of(f"{SLOW}wait 1s").spec, 1)
    for command in ("add node n7", "add node n8", "remove node n1"):
        session.do(command)
        session.run_until(session.world.now + SECOND // 10)
    recording = session.recording()
    run = Run(script_scenario(script_of_run(recording), "saved.chaos", "saved.chaos")).play()
    repeated = run.recording_before_settling.interventions
    assert [(it.at, it.text) for it in repeated] == [(it.at, it.text) for it in recording.interventions]
    assert run.result().verdict == "pass"


# ---------------------------------------------------------------- a decommission needs its receivers

DEAD_RECEIVER = {
    "down before": "kill n5; remove node n2{}; wait 2s; restart n5",
    "killed": "remove node n2{}; wait 100ms; kill n5 for 2s",
    "restarted": "remove node n2{}; wait 100ms; restart n5",
    "marked down": "remove node n2{}; wait 100ms; pause n5 for 25s",
}


@pytest.mark.slow
@pytest.mark.parametrize("steps", DEAD_RECEIVER.values(), ids=DEAD_RECEIVER)
def test_a_decommission_with_a_dead_receiver_fails_and_does_not_resume(steps):
    played = Played(SLOW + steps.format(""))
    assert (played.failed_checks, played.failed_steps) == (["steps"], ["remove node n2"])
    assert "n2" in played.members


@pytest.mark.slow
@pytest.mark.parametrize("name", ["down before", "killed"])
def test_a_failed_decommission_can_be_expected_and_repeated(name):
    assert "n2" not in passing(f"{SLOW}{DEAD_RECEIVER[name].format(' refused')}; remove node n2").members


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    ["set zones=3; kill n3; remove node n2", "remove node n2; wait 100ms; pause n5 for 3s"],
    ids=["in another rack", "short pause"],
)
def test_a_decommission_survives_other_faults(steps):
    assert "n2" not in passing(SLOW + steps).members


# ---------------------------------------------------------------- the hints of a decommissioned node

HINTS_ON_N2 = "set nodes=6; set zones=3; set ring.client.coordinator=n2; set workload.rate=20; kill n3; wait 5s"


def hints_after_decommission():
    """The keys for which n2 had hints before, and the keys for which each other node has hints once n2 has left."""
    session = Session(scenario_of(HINTS_ON_N2).spec, 1)
    session.do("kill n3")
    session.run_until(6 * SECOND)
    before = {hint.key for hint in servers(session.world, "ring")["n2"].hints.of("n3")}
    session.do("remove node n2")
    while "n2" in table(session.world, "ring").names:
        assert session.world.now < 9 * SECOND, "the hints must not delay the decommission for long"
        session.run_until(session.world.now + 1_000)

    after = {}
    for name in table(session.world, "ring").names:
        cells = session.world.node(name).disk.saved("ring").cells
        if hints := [cell.value for cell in cells if isinstance(cell.value, Hint)]:
            assert not any(hint.counted for hint in hints), "they must still expire"
            after[name] = {hint.key for hint in hints}
    return before, after


@pytest.mark.slow
def test_a_decommissioned_node_streams_all_its_hints_to_the_closest_node_that_stays():
    before, after = hints_after_decommission()
    assert len(before) > 16  # More than one batch.
    assert list(after) == ["n5"]  # The other node in its rack.
    assert after["n5"] >= before


@pytest.mark.slow
def test_the_invariants_catch_a_node_that_leaves_with_its_hints(monkeypatch):
    monkeypatch.setattr(leaving, "_next_hints", lambda state: state.hints.counted())
    assert "lemmas" in Played(f"{HINTS_ON_N2}; remove node n2; wait 1s").failed_checks


# ---------------------------------------------------------------- a change that has not happened


@pytest.mark.slow
@pytest.mark.parametrize(
    ("steps", "change"),
    [
        ("set nodes=3; {}; wait 1s", "remove node n3"),
        ("kill n1 n2 n3; {}; wait 12s", "add node n6"),
        (SLOW + "{}; wait 100ms; kill n7; wait 1s", "add node n7"),
    ],
    ids=["rejected", "no majority", "blocked"],
)
def test_a_change_that_has_not_happened_fails_its_step_unless_that_is_expected(steps, change):
    assert Played(steps.format(change)).failed_steps == [change]
    passing(steps.format(f"{change} refused"))


@pytest.mark.slow
@pytest.mark.parametrize(
    "steps",
    [
        "add node; wait 100ms; expect not member(n7)",
        "add node; wait 100ms; kill n7; wait 1s; remove node n7; wait 1s",
        "add node; remove node n7; add node n7",
    ],
    ids=["still streaming", "cancelled", "undone"],
)
def test_a_change_that_nothing_has_prevented_passes(steps):
    passing(SLOW + steps)


# ---------------------------------------------------------------- tombstones

ZOMBIE = "set nodes=3; set gc_grace_seconds=5; put x 1 --w 3; kill n3; wait 1s; delete x; wait {}s; restart n3"


@pytest.mark.slow
@pytest.mark.parametrize(("downtime", "returns"), [(7, True), (15, True), (1, False)])
def test_a_deleted_key_returns_if_a_replica_is_down_for_longer_than_the_grace_period(downtime, returns):
    run = passing(f"{ZOMBIE.format(downtime)}; wait 1s; repair; wait 2s; get x").run
    found = run.session.answers.outcome(run.script.asked[-1].request_id)
    assert (found.value is not None) == returns


@pytest.mark.slow
def test_the_old_values_on_a_decommissioned_node_bring_no_deleted_key_back(monkeypatch):
    deletes = "; ".join(f"delete k{number}" for number in range(1, 21))
    removal = "remove node n2; wait until not member(n2) within 5s"
    steps = f"set gc_grace_seconds=1; {removal}; pause n2; {deletes}; wait 4s; resume n2; wait 12s"
    assert not passing(steps).result.excused

    monkeypatch.setattr(FetchKeys, "has_strays", False)
    assert "no-resurrection" in Played(steps).result.excused


@pytest.mark.slow
def test_a_write_is_not_lost_if_an_unacknowledged_delete_has_replaced_it():
    steps = (
        "set nodes=4; set gc_grace_seconds=5; put x 1 --w 3 on app1; let stale = replica(x, 3); kill stale; wait 1s; "
        "delete x --w 3 on app2; remove node stale; wait 12s; restart stale; wait 12s"
    )
    assert "durable-copies" not in Played(steps).failed_checks


# ---------------------------------------------------------------- writes during a join


def lost_deliveries(steps):
    """Count the replicas that are missing an acknowledged write shortly after a join. Hints take longer than that."""
    session = Session(scenario_of(f"set nodes=4; set workload.ring.get=0; {steps}; wait 1s").spec, 1)
    session.do("delay n1 -> n2 40ms")  # So n2 enters each epoch while writes of the previous one are in flight.
    session.run_until(SECOND // 2)
    session.do("add node n5")
    session.run_until(3 * SECOND)
    states = servers(session.world, "ring")
    assert "n5" in states["n1"].ring.names

    missing = 0
    for state in states.values():
        for key, versions in state.storage.keys.items():
            (version,) = versions.siblings
            if version.written_at < 2 * SECOND:
                missing += sum(
                    not covers(states[home].storage.get(key).clock, version.dot) for home in state.homes(key)
                )
    return missing


@pytest.mark.slow
@pytest.mark.parametrize("capacity", ["", "set capacity=300; "])
def test_every_replica_gets_every_write_during_a_join(capacity):
    steps = f"{capacity}set workload.rate=150; set workload.ring.keys=100000; set workload.ring.skew=0"
    assert lost_deliveries(steps) == 0

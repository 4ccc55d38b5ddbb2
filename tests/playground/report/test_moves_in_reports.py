"""Reports and comparisons say what has moved, and what is at risk because it has not."""

import re

import pytest
from helpers.measured import lean_script, report, script

from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.compare.differences import SHOWN
from playground.experiments.experiment import Column
from playground.export.page import chapter
from playground.report.holdings_table import developments, fitting_rows
from playground.report.results import results_of
from playground.runner.run import Run
from playground.scripts.files.scenario import load

RING = 'services=["ring"]'
BROKER = 'services=["broker"]'


def steps_in(result):
    """The sentences under each step."""
    return [" ".join(text for _, text in each.lines) for each in results_of(result.overview, result).timeline.entries]


def compared(text, service, *settings):
    return ComparisonTable([Column(each, [script(text, service, each)[1]]) for each in settings])


@pytest.mark.slow
def test_a_join_has_a_sentence_for_each_system_and_one_number_for_its_copies():
    run, result = lean_script("add node")
    (entry,) = results_of(result.overview, result).timeline.entries
    said = {}
    for service, sentence in entry.lines_with_services():
        said[service] = f"{said.get(service, '')}{sentence} "
    held = result.figures["ring"].spread.counts["n6"]
    assert f"{held} of {3 * 240} replicas move to n6" in said["ring"]
    assert f"an even share would be {3 * 240 // 6}" in said["ring"]
    assert "3 of 18 replicas move to n6" in said["broker"]
    assert "not a voter" in said["raft"]
    assert f"0→{held}" in report(result)
    assert "copied keys" not in report(result)
    assert f">n6: {held}</text>" in chapter(run, result).html


def test_a_run_in_which_nothing_changes_hands_says_nothing_of_it():
    _, result = script("pause n2 for 200ms\nwait 1500ms", RING)
    assert result.figures["ring"].under_replicated_for
    assert not re.search("distribution|missing|preferred|move", report(result))


@pytest.mark.slow
def test_replicas_that_stay_missing_stand_under_the_kill_that_they_are_missing_for():
    _, result = lean_script("at 1s kill n1 for 1s\nat 1500ms kill n4\nwait 3s", BROKER)
    assert ["replica on n4" in each for each in steps_in(result)[:2]] == [False, True]
    assert "0 under-replicated" not in report(result, verbose=True)


def test_a_lock_moves_when_its_holders_session_expires():
    _, result = script('set services=["keeper"]\nlock /l on app1\nat 1.5s lock /l on app2\npause app1\nwait 2s')
    told = r"At (\S+) s: The session of app1 expires, which removes the lock /l\. "
    told += r"At \1 s: The lock /l passes from app1 to app2"
    assert re.search(told, " ".join(steps_in(result)))


@pytest.mark.slow
def test_a_consumer_without_a_partition_is_called_idle():
    _, result = lean_script("add consumer\nwait 2s", BROKER, "partitions=2")
    assert "c3 is idle, with 3 consumers for 2 partitions" in steps_in(result)[-1]


@pytest.mark.slow
def test_a_table_of_many_nodes_has_the_extremes():
    _, result = lean_script("add node", RING, "nodes=19")
    counts = result.figures["ring"].spread.counts
    _, (_, nodes, fewest, most, _) = fitting_rows(developments(result.figures), "", width=78)
    assert nodes == "19→20"
    for cell, extreme in ((fewest, min(counts.values())), (most, max(counts.values()))):
        assert cell.startswith(tuple(f"{node}:" for node, count in counts.items() if count == extreme))


def test_a_failed_expectation_names_the_fullest_node():
    _, result = script("expect imbalance(ring) < 100", RING)
    assert f"and the mean is {3 * 240 / 5}" in result.failed_steps[0].causes[0]


def test_a_comparison_of_sizes_shows_that_rafts_leader_does_everything_and_has_a_row_for_each_show():
    table = compared('wait 1s\nshow up(n1) "alive"\nshow up(n2) "alive"', 'services=["raft"]', "nodes=3", "nodes=5")
    cells = {(row.service, row.figure): table.cells(row) for row in table.rows}
    assert cells["raft", "busiest_share"] == ["100%", "100%"]
    assert any("set capacity=100" in note for note in table.notes())
    assert cells[SHOWN, "alive"] == cells[SHOWN, "alive (2)"] == ["true", "true"]


def test_a_comparison_of_tokens_shows_the_balance_and_that_some_were_placed_by_hand():
    table = compared("wait 400ms", RING, "virtual_nodes=1", "virtual_nodes=16")
    assert "imbalance" in [row.figure for row in table.rows]
    assert any("set ring.initial_tokens=[]" in note for note in table.notes())


def test_a_comparison_says_under_which_design_each_node_holds_every_key():
    table = compared("wait 400ms", RING, "nodes=3", "nodes=4")
    assert any(note.startswith("ring (nodes=3): each node holds every key") for note in table.notes())
    full = ComparisonTable([table.columns[0]] * 2)
    assert next(full.notes()).startswith("ring: each node holds every key")


def test_the_broker_has_holdings_to_show():
    _, result = script("wait 1s\nshow holdings", BROKER, "nodes=3")
    assert "broker replicas: n1 6, n2 6, n3 6; broker leaders: n1 2, n2 2, n3 2" in result.shown[0].lines[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("action", "words"),
    [("add consumer", "of 6 partitions are reassigned"), ("pause c1", "3 of 6"), ("kill n2", "leads")],
)
def test_a_move_stands_under_its_own_step_although_an_unrelated_fault_comes_first(action, words):
    _, result = lean_script(f"at 1s {action}\nat 1500ms skew n5 +1ms\nwait 3s", BROKER)
    own, unrelated = steps_in(result)
    assert (words in own, unrelated) == (True, "")
    assert "leaves" not in own


def test_a_semaphore_does_not_pass_to_a_client_that_holds_it_already():
    taken = "lock /s --permits 2 on app1\nwait 500ms\nlock /s --permits 2 on app2\nwait 500ms"
    _, result = script(f'set services=["keeper"]\n{taken}\nunlock /s on app1\nwait 500ms')
    assert "passes" not in report(result)


def test_a_new_topic_takes_no_replica_over_from_its_deleted_namesake():
    result = Run(load("broker-recreated-topic")).play().result()
    gains = [move.gained for move in result.figures["broker"].moves if move.kind.is_data and move.gained]
    assert gains == [{"n2": 1}], "Only `reassign` moves one."


@pytest.mark.slow
def test_a_move_does_not_stand_under_a_fault_that_has_the_name_of_its_node_as_a_word():
    cluster = f'set {RING}\nset nodes=["n1","n2","n3","n4","slow"]'
    _, result = lean_script(f"{cluster}\nat 500ms kill slow\nat 1500ms disk n2 slow 2ms\nwait 5s")
    assert ["move from slow" in each for each in steps_in(result)[-2:]] == [True, False]

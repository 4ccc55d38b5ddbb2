"""A report tells a change of members truly: under its own step, with one count, and with one advice."""

import re

import pytest
from helpers.drawn_scripts import members_script
from helpers.measured import SECOND, flowing, lean_script, report
from helpers.tiers import cases

from playground.report import moves_by_step
from playground.report.holdings_table import developments, fitting_rows
from playground.report.results import results_of

pytestmark = pytest.mark.slow

RING = 'services=["ring"]'
RAFT = 'services=["raft"]'
BROKER = 'services=["broker"]'
ROUND_ROBIN = "broker.client.partition_assignment_strategy=round_robin"
KAFKA = 'use production\nset services=["kafka"]\nset nodes=3\nset partitions=3\nset workload.rate=5\n'
MORE_PARTITIONS = "topic alter orders --partitions 6\n"
LEAVE_THEN_JOIN = "remove node n1\nwait 1s\nadd node\nwait 3s"


def entries(result):
    return results_of(result.overview, result).timeline.entries


def sentences(entry, service):
    """What an entry says of one service. Only the first of its lines has its name."""
    found = []
    subject = ""
    for name, sentence in entry.lines:
        subject = name or subject
        if subject == service:
            found.append(sentence)
    return " ".join(found)


# ---------------------------------------------------------------- single cases


def test_a_ring_of_two_nodes_has_two_of_three_copies_until_a_third_joins():
    _, result = lean_script("at 1s remove node n3\nwait 2s", RING, "nodes=3")
    assert "Each key now has only 2 of its 3 replicas." in sentences(entries(result)[0], "ring")
    assert result.figures["ring"].under_replicated_for == pytest.approx(2 * SECOND, abs=SECOND / 10)

    _, result = lean_script("at 1s remove node n3\nat 2s add node\nwait 4s", RING, "nodes=3")
    assert "Each key has only 2 of its 3 replicas; all have 3 again by " in flowing(result)
    assert not any(shortage.is_open for shortage in result.figures["ring"].shortages)


def test_the_lost_copy_stands_under_the_removal_and_a_dead_one_under_its_kill():
    removal, kill = entries(lean_script("at 1s remove node n3\nat 2s kill n1\nwait 200ms", RING, "nodes=3")[1])
    assert sentences(removal, "ring").endswith("Each key now has only 2 of its 3 replicas.")
    assert sentences(kill, "ring").endswith("Keys are also missing a replica on n1.")


def test_a_node_whose_removal_is_refused_is_not_called_removed():
    text = flowing(lean_script("set nodes=3\nremove node n3\nwait 500ms\nremove node n2\nwait 500ms")[1])
    assert "n3 was removed but is still a voter in Raft. To change that: raft: members n1 n2" in text


def test_a_removed_broker_is_said_to_keep_what_the_table_gives_it():
    _, result = lean_script("remove node n3\nwait 500ms\nadd node\nwait 2s", BROKER, "nodes=3")
    (remark,) = (remark.text for remark in result.shortfalls if "still hosts" in remark.text)
    # The group's own log has one partition, which the table leaves out.
    assert f"still hosts {result.figures['broker'].spread.counts['n3'] + 1} partitions" in remark


def test_a_removal_whose_move_has_not_ended_names_the_node_that_leaves():
    (entry,) = entries(lean_script("remove node n1\nwait 300ms", RING)[1])
    assert " replicas are reassigned from n1 to " in sentences(entry, "ring")


def test_the_step_that_leaves_a_voter_says_so_and_how_to_change_that():
    _, result = lean_script("remove node n2\nwait 500ms", RAFT)
    (entry,) = entries(result)
    advice = "raft: members n1 n3 n4 n5"
    assert entry.lines == [
        ("raft", f"No effect: n2 was removed but is still a voter in Raft. To change that: {advice}")
    ]
    assert flowing(result).count("still a voter") == 1
    assert "still a voter" not in flowing(lean_script(f"remove node n2\n{advice}\nwait 500ms", RAFT)[1])


@pytest.mark.parametrize("steps", ["add node\nwait 200ms\nremove node n2", "remove node n2\nwait 200ms\nadd node"])
def test_there_is_one_advice_for_the_end_state_under_the_last_change(steps):
    _, result = lean_script(f"{steps}\nwait 200ms", RAFT)
    first, last = entries(result)
    assert sentences(first, "raft").startswith("No effect: ")
    assert sentences(last, "raft").endswith("To change that: raft: members n1 n3 n4 n5 n6")
    assert flowing(result).count("raft: members") == 1
    assert [remark.remedy for remark in result.shortfalls if remark.remedy] == ["raft: members n1 n3 n4 n5 n6"]


def test_a_move_that_a_join_redirects_is_divided_between_the_removal_and_the_join():
    _, result = lean_script(LEAVE_THEN_JOIN, RING)
    leave, join = entries(result)
    (move,) = result.figures["ring"].moves
    held = move.before.counts["n1"]
    assert sentences(leave, "ring").startswith(f"{held} of {move.total} replicas move from n1 to ")
    assert sentences(join, "ring").startswith(f"{move.moved - held} of {move.total} replicas move to n6 ")


def test_a_move_names_both_changes_of_one_step():
    (entry,) = entries(lean_script("remove node n1\nadd node\nwait 3s", RING)[1])
    assert sentences(entry, "ring").startswith("n1 leaves and n6 joins in one move: ")


def test_new_partitions_lie_unread_until_the_metadata_are_refreshed():
    text = flowing(lean_script(f"{KAFKA}{MORE_PARTITIONS}wait 4s")[1])
    assert "(metadata.max.age.ms: 300 s)" in text
    assert "rebalancing" not in text


def test_the_first_reader_of_a_new_partition_counts():
    _, result = lean_script(f"{KAFKA}set metadata.max.age.ms=2s\n{MORE_PARTITIONS}wait 7s")
    # The range assignor turns 0 1 | 2 into 0 1 2 | 3 4 5.
    assert "1 of 6 partitions is reassigned (orders/2 to c1)" in flowing(result)
    assert "3 of 6 partitions are assigned" in flowing(result)
    assert "not being consumed" not in flowing(result)


def test_a_reassignment_that_a_fault_interrupts_has_one_count():
    _, result = lean_script("add node\nwait 100ms\nkill n2\nwait 2s", BROKER)
    held = result.figures["broker"].spread.counts["n6"]
    assert held < 3
    text = sentences(entries(result)[0], "broker")
    assert f"3 of 18 replicas are reassigned to n6, and the reassignment of {3 - held} has not completed" in text
    assert f"{held} of the broker's 18 replicas moved" in flowing(result)


@pytest.mark.parametrize("node_count", [7, 11])
def test_up_to_a_dozen_nodes_have_a_row_each(node_count):
    _, result = lean_script("add node\nwait 2s", RING, f"nodes={node_count}")
    counts = result.figures["ring"].spread.counts
    _, *rows, ratio = fitting_rows(developments(result.figures), "", width=78)
    assert [node for node, _ in rows] == list(counts)
    assert all(f"→{cell}".endswith(f"→{counts[node]}") for node, cell in rows)
    assert (len(counts), ratio[0]) == (node_count + 1, "max/mean")


@pytest.mark.parametrize(
    ("steps", "outcome"),
    [
        ('use production\nset services=["cassandra"]\nkill n2\nwait 1s\nadd node', 'refused ("n6 cannot join, because'),
        (
            f"set {RING}\nset nodes=4\nset ring.w=3\nremove node n4\nwait 3s\nremove node n3",
            'refused ("removing n3 would leave',
        ),
    ],
)
def test_a_refused_change_reads_as_refused_with_its_reason(steps, outcome):
    assert outcome in entries(lean_script(f"{steps}\nwait 1s")[1])[-1].outcome


def test_each_system_that_refuses_a_change_gives_its_reason_and_no_advice_follows():
    services = 'set services=["cassandra","etcd"]\nset nodes=3\nset workload.rate=2'
    _, result = lean_script(f"use production\n{services}\nkill n2\nwait 1s\nadd node\nwait 8s")
    outcome = entries(result)[-1].outcome
    assert outcome.startswith('ring: refused ("n4 cannot join')
    assert re.search(r"; raft: refused.*unhealthy cluster", outcome)
    assert "raft: members" not in flowing(result)


def test_a_change_to_which_no_majority_agrees_is_not_called_refused():
    _, result = lean_script("kill n1 n2 n3\nwait 200ms\nadd node\nwait 20s", RING, "workload.rate=1")
    assert entries(result)[-1].outcome.startswith("outcome unknown")


def test_shown_holdings_add_a_line_and_no_second_table():
    _, result = lean_script("add node\nwait 2s\nshow holdings", RING)
    counts = result.figures["ring"].spread.counts
    assert entries(result)[-1].heading == "holdings: ring replicas: " + ", ".join(f"{n} {c}" for n, c in counts.items())
    assert ("distribution" in report(result), "bytes" in report(result)) == (True, False)
    assert "% of the mean size" in report(result, verbose=True)


@pytest.mark.parametrize(("cluster", "label"), [(f"set {BROKER}\n", "broker"), (KAFKA, "Kafka")])
def test_that_kafka_moves_nothing_by_itself_is_said_once(cluster, label):
    _, result = lean_script(f"{cluster}add node\nwait 2s\nadd node\nwait 2s\nremove node n1\nwait 2s")
    assert sum("replicas move" in sentences(entry, label) for entry in entries(result)) > 1
    assert flowing(result).count(f"{label} does not ") == 1


def test_a_consumer_that_is_idle_from_the_start_is_named():
    text = flowing(lean_script("wait 2s", BROKER, "partitions=1")[1])
    assert 'In the group "billing", c2 is idle, with 2 consumers for 1 partition.' in text


def test_the_consumers_that_the_range_assignor_leaves_idle_are_named():
    text = flowing(lean_script("set topics=2\nset partitions=2\nadd consumer\nwait 3s", BROKER)[1])
    assert "c3 is idle, with 3 consumers for 4 partitions: the range assignor assigns each topic separately" in text
    evenly = lean_script("set topics=2\nset partitions=2\nadd consumer\nwait 3s", BROKER, ROUND_ROBIN)[1]
    assert "idle" not in flowing(evenly)


# ---------------------------------------------------------------- drawn scripts


def named_too_early(result):
    """The new nodes that receive a move under a step before the one that adds them.

    The replicas of a departing node stand under its departure, and may go to a node that has joined in the meantime.
    """
    steps = results_of(result.overview, result).steps
    for place, step in enumerate(steps):
        faults = [fault for later in steps[place + 1 :] for fault in later.faults]
        added = {node for fault in faults if "add node" in fault.command for node in fault.targets}
        for reaction in step.reactions.values():
            for move in reaction.moves:
                if move.joined or not (move.left and move.kind.is_data):
                    yield from added & {*move.gained, *move.joined}


def arrivals_under_steps(result, service):
    """How many copies or replicas have got a new holder, by the moves that the steps tell of."""
    reactions = [step.reactions[service] for step in results_of(result.overview, result).steps]
    return sum(move.moved for reaction in reactions for move in reaction.moves if move.kind.is_data)


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 40)))
def test_the_sentences_on_changes_of_members_agree_with_the_tables(seed):
    text = members_script(seed)
    _, result = lean_script(text, seed=seed)
    assert list(named_too_early(result)) == []
    assert flowing(result).count("raft: members") <= 1
    assert len(re.findall("Kafka does not (?:move|do so)", flowing(result))) <= 1

    for table in developments(result.figures):
        if not table.after.kind.is_data:
            continue
        told = arrivals_under_steps(result, table.service)
        growth = [count - table.before.counts.get(node, 0) for node, count in table.after.counts.items()]
        net_gain = sum(change for change in growth if change > 0)
        assert told == sum(move.moved for move in table.moves)
        # Only a second move can take from a node what the first has brought.
        is_single = (
            sum(bool(move.gained) for move in table.moves) == 1 and len(re.findall("add node|remove", text)) == 1
        )
        assert told == net_gain if is_single else told >= net_gain
        if is_single and not any(move.is_open for move in table.moves):
            assert f"{told:,} of " in flowing(result)


def test_a_node_that_is_named_before_it_exists_is_caught(monkeypatch):
    monkeypatch.setattr(moves_by_step, "_changes_by_step", lambda move, _: {1: move.changes})
    assert set(named_too_early(lean_script(LEAVE_THEN_JOIN, RING)[1])) == {"n6"}

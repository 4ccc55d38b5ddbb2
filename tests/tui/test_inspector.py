"""The inspector shows what the last turn changed, and whatever it does to a message or timer is a recorded command."""

from __future__ import annotations

from contextlib import closing

import pytest
from helpers.screen.piloting import opened, press, shown, texts
from helpers.small_clusters import working

from algorithms.machine import Record
from playground.cluster.session import replay
from playground.model.spec import Spec
from tui.capture.tree import Entry, machine_tree, rows_of
from tui.live.last_turn import LastTurn, view_before
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run


def test_a_closed_entry_shows_only_the_parts_that_have_changed() -> None:
    state = Entry("state", {"term": 2, "match": (4, 5)}, before={"term": 2, "match": (4, 4)})
    assert [(row.path[-1], row.words) for row in rows_of([state], {})][1:] == [("match", "4 5"), ("1", "5  (was 4)")]
    assert [row.is_changed for row in rows_of([state], {("state",): True})] == [True, False, True, True]
    assert len(list(rows_of([state], {("state",): False}))) == 1


def test_the_records_of_a_list_go_by_their_first_field_and_show_no_empty_one() -> None:
    class Peer(Record, frozen=True):
        name: str
        match_index: int
        is_late: bool = False

    def rows(*peers):
        return [(row.path[-1], row.words) for row in rows_of([Entry("peers", peers, starts_open=True)], {})][1:]

    assert rows(Peer("n1", 0), Peer("n2", 7, True)) == [("n1", "match index 0"), ("n2", "match index 7, is late")]
    assert [name for name, _ in rows(Peer("n1", 0), Peer("n1", 1))] == ["0", "1"]


@pytest.mark.slow
def test_in_every_system_the_view_before_is_found_afterwards_and_every_offer_is_a_command() -> None:
    with closing(new_cluster_run(working(), 1, Pace(1.0), paused=True)) as run:
        world = run.session.world
        run.run_to(900_000)
        run.do("restart n2")
        run.do("hold n1 -> n2")
        witnesses = {service: LastTurn(world, "n2", service) for service in run.log.services}
        run.run_to(1_200_000)
        for service, witness in witnesses.items():
            assert view_before(run, "n2", service) == witness.before
            for row in rows_of(machine_tree(world, run.log, "n2", service, witness.before), {}):
                for command in row.commands.values():
                    assert run.session.fork().do(command).text.split()[0] == command.split()[0]


def test_a_vote_waits_in_the_tree_until_the_disk_has_it() -> None:
    with closing(new_cluster_run(Spec(), 7, Pace(1.0), paused=True)) as run:
        while not run.session.world.node("n1").disk.waiting:
            run.step()
        tree = machine_tree(run.session.world, run.log, "n1", "raft", view_before(run, "n1", "raft"))
    words = {row.path: row.words for row in rows_of(tree, {("disk",): True})}
    assert words["state", "current term"] == "1  (was 0)"
    first = {path[1]: text for path, text in reversed(words.items()) if path[0] == "disk" and len(path) == 3}
    assert "HardState: current term 1" in first["not synced"]
    assert "RequestVote" in first["effects waiting for sync"]
    assert words["disk", "synced"] == "none"


def point_at(app, *path):
    """Put the cursor on the row with this path, or on the first below it if the path ends in nothing."""
    place, depth = app.main.view.viewpoint.inspector, len(path)
    rows = ((at, row.path) for at, row in enumerate(place.rows) if len(row.path) == depth)
    place.select(next(at for at, own in rows if all(each in (name, "") for each, name in zip(path, own, strict=True))))


@pytest.mark.slow
async def test_keys_act_on_timers_and_messages_and_the_run_replays() -> None:
    async with opened(at=1_000) as (app, pilot):
        await press(pilot, "I")
        point_at(app, "timers", "election")
        await press(pilot, "l", "n")
        assert "pre_candidate  (was follower)" in [row.words for row in app.main.view.viewpoint.inspector.rows]
        for keys in ("l", "d", "n", "2", "hn"):
            point_at(app, "messages", "")
            await press(pilot, *keys)
        verbs = [each.split()[0] for each in texts(app)]
        assert verbs == ["postpone", "fire", "delay", "drop", "deliver", "double", "hold", "release"]
        assert replay(app.main.run.session.recording()).world.in_flight() == app.main.run.session.world.in_flight()
        point_at(app, "messages", "")
        await press(pilot, "colon")
        assert app.main.console.widget.prompt.value.startswith("delay #")


@pytest.mark.slow
async def test_the_inspector_goes_from_turn_to_turn_and_from_node_to_node() -> None:
    async with opened() as (app, pilot):
        await press(pilot, "I", "tab", "tab", "shift+tab", "full_stop")
        assert "n2 in Raft" in shown(app)
        assert app.main.run.log.last_turns["n2", "raft"].at == app.main.run.now > 1_000_000
        point_at(app, "last event")
        await press(pilot, "enter", "down", "down", "y")
        assert "effects" in app.clipboard
        await press(pilot, "up", "up", "enter")
        assert "effects" not in shown(app)
        await press(pilot, "escape")
        assert ("n2 in Raft" in shown(app), app.main.run.paused) == (False, True)


def test_a_paused_machine_shows_overdue_timers_and_a_flipped_bit() -> None:
    with closing(new_cluster_run(Spec(), 1, Pace(1.0), paused=True)) as run:
        run.run_to(500_000)
        run.do("pause n1")
        run.do("disk n1 corrupt")
        run.run_to(1_500_000)
        rows = rows_of(machine_tree(run.session.world, run.log, "n1", "raft", None), {("timers",): True})
        words = " ".join(row.words for row in rows)
        assert (" left of " in words, "expired" in words, "disk corrupt" in words) == (False, True, True)

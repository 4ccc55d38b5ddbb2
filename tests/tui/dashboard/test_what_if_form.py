"""Other numbers without a file: the form, the way back, voters, and partitions with three sides."""

from pathlib import Path

import pytest
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, texts, without_frames
from helpers.small_clusters import working

from playground.cluster.recording import read
from playground.config.default_cluster import showcase
from playground.model.spec import Spec, service_of
from playground.scripts.files.scenario import load
from tui.dashboard.form import Form
from tui.dialogs.waiting import Waiting
from tui.live.runs import ready_cluster_run
from tui.live.what_if import WhatIf
from tui.screens.restarting import Replaced, Shown

TILES = ("ring", "raft", "broker")


def filled(base, settings=(), **values):
    form = Form(WhatIf(base, settings), str, TILES)
    for key, value in values.items():
        form.select([each.key for each in form.fields].index(key.replace("__", ".")))
        for character in str(value):
            form.type(character)
    return form


@pytest.mark.slow
def test_the_form_writes_the_fewest_settings():
    form = filled(showcase(), nodes=12, raft__members=3, ring__w=2, broker__client__acks=1)
    assert form.result.settings == ("nodes=12", 'raft.members=["n1","n2","n3"]', "broker.client.acks=1")
    assert filled(showcase(), form.result.settings, nodes=5, raft__members=5).result.settings == (
        "broker.client.acks=1",
    )


def test_the_form_separates_controllers_from_brokers_and_joins_them_again():
    form = filled(showcase(), broker__controllers=1, broker__separate_controllers="t")
    assert form.result.settings == ("broker.controllers=1", "broker.separate_controllers=true")
    again = filled(showcase(), form.result.settings, broker__separate_controllers="f")
    assert again.result.settings == ("broker.controllers=1",)


def test_fields_that_the_user_has_left_alone_follow_the_machines():
    form = filled(showcase(), nodes=3)
    assert {form.value(each) for each in form.fields if each.variable.label == "voters"} == {3}
    assert filled(Spec(nodes=("a", "b", "c")), nodes=4).result.applied().nodes == ("a", "b", "c", "n4")


@pytest.mark.parametrize(
    ("values", "sentence"),
    [
        ({"nodes": 0}, "A cluster must have 1 to 50 nodes, not 0."),
        ({"raft__members": 6}, "Raft cannot have 6 voters on 5 nodes."),
        ({"raft__members": 0}, "Raft cannot have 0 voters on 5 nodes."),
        ({"ring__r": 4}, "The read quorum (r = 4) exceeds the replication factor (n = 3)."),
        ({"broker__default_replication_factor": 4, "nodes": 3}, "Broker cannot have 4 replicas on 3 nodes."),
    ],
)
def test_impossible_numbers_get_a_sentence(values, sentence):
    assert filled(showcase(), **values).refusal == sentence


def test_the_form_has_only_services_with_a_tile_and_puts_its_changes_as_a_question():
    form = filled(showcase(), nodes=7, ring__w=3)
    assert {each.service for each in form.fields} == {"", *TILES}
    assert form.question.words == "nodes were set to 7 and ring's write quorum (W) were set to 3"


def test_the_form_says_which_numbers_the_steps_of_a_scenario_overrule():
    form = filled(load("broker-leader-crash"))
    assert "partitions" in {each.variable.label for each in form.fields if form.is_overruled(each)}
    assert not form.is_overruled(form.fields[0])


def has_replaced(app, before):
    assert app.return_code is None, "The screen has crashed."
    return app.main is not before and app.screen is app.main and bool(app.main.status.plain)


async def another_screen(app, pilot, *keys):
    before = app.main
    await press(pilot, *keys[:-1])
    await pilot.press(keys[-1])
    while not has_replaced(app, before):
        await pilot.pause()


@pytest.mark.slow
async def test_a_restart_keeps_the_run_before_with_its_future(monkeypatch):
    monkeypatch.setattr(Waiting, "after", 600.0)
    app = without_frames(newcomer(working(Spec())))
    async with app.run_test(size=(80, 24)) as pilot:
        await let_pass(app, pilot, 100_000)
        await press(pilot, "x")
        await let_pass(app, pilot, 100_000)
        commands, end = texts(app), app.main.run.now
        answer(app, "go -150ms")
        await press(pilot, "W", "m", "up", "up", "9", "s")
        assert "Raft cannot have 9 voters on 5 nodes." in shown(app)
        await another_screen(app, pilot, "backspace", "down", "down", "3", "s")
        assert app.main.run.session.recording().spec.nodes == ("n1", "n2", "n3")
        saved = read(Path(app.main.status.plain.rpartition(" in ")[2]).read_bytes(), "the file").recording
        assert ([each.text for each in saved.interventions], saved.until) == (commands, end)
        await another_screen(app, pilot, "h", "1")
        assert (app.main.run.now, app.main.run.end) == (end - 150_000, end)
        assert [each.heading for each in app.earlier] == ["what if nodes=3"]


@pytest.mark.slow
def test_the_election_timeout_is_a_range_and_the_load_concerns_every_service():
    form = filled(showcase(), load=2, zones=3, raft__election_timeout_shortest=2)
    usual, spec = showcase(), form.result.applied()
    raft = spec.services[1].settings
    assert (raft.election_timeout_shortest, raft.election_timeout_longest) == (2_000_000, 4_000_000)
    assert all(spec.work(each.name).rate == 2 * usual.work(each.name).rate for each in spec.services)
    assert filled(usual, form.result.settings, load=1, zones=1).result.applied().work("ring") == usual.work("ring")


@pytest.mark.slow
async def test_a_restart_that_another_run_has_overtaken_shows_its_own_services():
    app = without_frames(newcomer(working(Spec(services=(service_of("ring"),)))))
    async with app.run_test(size=(120, 36)) as pilot:
        before = app.main
        app.post_message(
            Replaced(Shown(ready_cluster_run(working(Spec()), 1, before.run.pace)), "Started.", keeps_view=True)
        )
        while not has_replaced(app, before):
            await pilot.pause()
        assert app.main.view.viewpoint.tiles == ("raft",)


@pytest.mark.slow
async def test_j_takes_a_vote_away_and_gives_it_back_and_a_partition_has_three_sides():
    app = without_frames(newcomer(working(Spec())))
    async with app.run_test(size=(80, 24)) as pilot:
        node = "n5" if app.main.selection.node != "n5" else "n4"
        for is_voter in (False, True):
            await press(pilot, node[1], "J")
            await let_pass(app, pilot, 200_000)
            assert (node in app.main.run.session.state("raft").voters) == is_voter
        await press(pilot, "p", "1", "2", "t", "3", "3", "4", "4", "5", "5", "5", "enter")
        assert texts(app)[-1] == "partition n1 n2 | n3 n4 | n5 c1"


def test_a_named_cluster_is_no_what_if():
    assert WhatIf(showcase(), ("use=production",)).heading == "production"
    assert WhatIf(showcase(), ("use=production", "nodes=3")).heading == "production, what if nodes=3"

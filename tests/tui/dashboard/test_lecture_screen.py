"""`playground play --present`: one tile, a stop at each result, and a caption that is true of that tile."""

import re
from contextlib import closing
from math import inf
from random import Random

import pytest
from helpers.screen.piloting import answer, press, shown, without_frames
from helpers.screen.started import at_work, reduced
from helpers.tiers import cases

from algorithms.machine import Ok
from playground.cli.handlers.screen import show_lecture
from playground.cluster import Digest, Session, replay
from playground.config import lecture_cluster, varied
from playground.io import BadInput
from playground.model.catalogue import SIDE_BY_SIDE
from tui.app import STEADY, PlaygroundApp
from tui.capture.log import ScreenLog
from tui.dashboard.layout import tile_id
from tui.dashboard.lecture import caption_of
from tui.input.keys import FIRST_PAGE
from tui.live.live import LiveRun
from tui.live.pace import AUTOMATIC
from tui.screens.main import MainScreen
from tui.tiles.log_grid import STRUCK
from tui.tiles.replicas import LECTURE_GRAPH

SIZE = 80, 24
DEMO = (("p", "s"), ("i",), ("space",), ("H",), ("space",))
"""The keys of the Raft demo, grouped by the stop to which they lead."""
QUIET_TIME = 2_500_000
"""If time runs for this long without a stop (us), no further result is expected."""


def lecture(service, seed=1, settings=(), observers=(), beside=None):
    """The lecture screen of a service. `beside` limits the other services, but the lecture starts at its usual time."""
    spec = varied(lecture_cluster(), settings) if settings else lecture_cluster()
    start = 0
    if beside is not None:
        with closing(at_work(spec, seed)) as whole:
            start = whole.now
        spec = reduced(spec, *dict.fromkeys((service, *beside)))
    log = ScreenLog.of(spec)
    main = MainScreen(LiveRun(Session(spec, seed, (log, *observers)), log, AUTOMATIC, defers_host=True), STEADY)
    main.start_when_ready(coached=False)
    if main.run.now < start:
        main.run.run_to(start)
    main.start_lecture(service)
    main.run.max_blocking_time = inf
    return without_frames(PlaygroundApp(main))


async def to_the_next_stop(app, pilot):
    """Do what the frames do, and return whether time has stopped."""
    run = app.main.run
    until = run.now + QUIET_TIME
    while not run.is_time_stopped and run.now < until:
        run.advance(0.5)
        run.work(5.0)
    app.main.playback.update_frame_timer()
    await press(pilot, "f2")
    app.main.status.say("")
    return run.is_time_stopped


def tile(app):
    view = app.main.view
    return view.parts[tile_id(view.viewpoint.tiles.index(view.viewpoint.service))].plain


def check_caption(app):
    """The whole caption is on the screen, and the tile has every machine and every write that it names."""
    caption = caption_of(app.main.view.still())
    assert caption
    assert caption in " ".join(shown(app).split())
    writes = app.main.run.log.tracer.writes(app.main.selection.service)
    machines = {*re.findall(r"\w+", caption)} & {*app.main.run.session.world.names}
    labels = {write.label for write in writes if write.terms and write.label in caption}
    assert [name for name in (*machines, *labels) if name not in tile(app)] == [], shown(app)
    return caption


def rows_with(app, text):
    """Return the column of the text for each server that has it in its row of the logs, or in the line below."""
    columns = {}
    server = None
    for row in tile(app).splitlines():
        logs = row[LECTURE_GRAPH + 3 :]
        if named := re.search(r"(n\d) ", logs):
            server = named[1]
        if text in logs:
            columns[server] = logs.index(text)
    return columns


@pytest.mark.parametrize("seed", cases(slow=[1], long=range(2, 12)))
async def test_six_keys_show_that_an_accepted_write_is_not_safe(seed):
    assert sum(map(len, DEMO)) <= 6
    app = lecture("raft", seed)
    async with app.run_test(size=SIZE) as pilot:
        session = app.main.run.session
        old_leader = session.leader("raft")
        captions = [check_caption(app)]

        async def stop(keys):
            await press(pilot, *keys)
            assert await to_the_next_stop(app, pilot)
            captions.append(check_caption(app))

        await stop(DEMO[0])
        await stop(DEMO[1])
        (write,) = app.main.run.log.tracer.writes("raft")
        (index,) = write.terms
        appended = rows_with(app, write.label)
        assert [*appended] == write.holders[index] == [old_leader]

        await stop(DEMO[2])
        minority = set(write.holders[index])
        assert session.leader("raft") not in {"", None, *minority}
        assert rows_with(app, write.label) == dict.fromkeys(minority, appended[old_leader])
        assert len(minority) == 2

        await stop(DEMO[3])
        assert rows_with(app, STRUCK + write.label).keys() == rows_with(app, write.label).keys() == minority
        assert len(rows_with(app, "(new term)")) == 5, "The struck write does not hide the entry that replaced it."
        assert (write.committed, write.outcome, write.uncommitted_holders) == ([], None, [])

        await stop(DEMO[4])
        assert isinstance(write.outcome, Ok)
        assert write.committed == [index + 1]
        assert rows_with(app, STRUCK + write.label).keys() == minority
        assert session.leader("raft") in rows_with(app, write.label)
        assert all(write.label in caption for caption in captions[2:])
        assert len(set(captions)) == len(captions)

        await press(pilot, "less_than_sign")
        assert check_caption(app) == captions[-2], "Going back finds the write as it was."


@pytest.mark.slow
@pytest.mark.parametrize("service", ["raft", "paxos", "keeper"])
async def test_the_ordinary_enlarged_tile_labels_a_write_and_strikes_it_out(service):
    settings = ("keeper.client.connect_on_demand=false",) if service == "keeper" else ()
    app = lecture(service, settings=settings, beside=None if service == "keeper" else ())
    async with app.run_test(size=(120, 50) if service == "keeper" else SIZE) as pilot:
        await press(pilot, "P", "escape")
        assert not app.main.view.viewpoint.is_lecture
        run = app.main.run
        leader = run.session.leader(service)
        write = "create /seat Bob" if service == "keeper" else "put seat Bob"
        others = [name for name in run.session.spec.nodes if name != leader]
        run.run_to(run.now + 500_000)
        if service == "keeper":  # The client's server must still reach the leader.
            server = run.session.world.view("app1", service).server
            others = [name for name in others if name != server]
        minority = [name for name in run.session.spec.nodes if name not in others]

        answer(app, f"partition {' '.join(minority)} app1 | *")
        answer(app, f"{service}: {write} on app1")
        run.run_to(run.now + 1_400_000)
        app.main.paint()
        assert "seat=Bob" in tile(app)
        assert STRUCK not in tile(app)

        answer(app, f"{service}: {write.replace('Bob', 'Eve')} on app2")
        run.run_to(run.now + 50_000)
        answer(app, "kill app1")
        answer(app, "heal")
        run.run_to(run.now + 2_000_000)
        app.main.paint()
        assert re.search(f"{STRUCK}/?seat=Bob", tile(app)), tile(app)


@pytest.mark.parametrize(("seed", "has_all"), cases(slow=[(1, False)], long=[(seed, True) for seed in range(1, 8)]))
@pytest.mark.parametrize("service", SIDE_BY_SIDE)
async def test_every_stop_has_a_caption_whatever_keys_are_pressed(service, seed, has_all):
    chance = Random(f"{service} {seed}")
    moves = [("p", "s"), ("p", "l"), ("i",), ("i",), ("at",), ("H",), ("H",), ("x",), ("right", "x"), ("n",), ("m",)]
    moves += [("space",), ("space",), ("g",), ("C",), ("less_than_sign",), ("E", "escape")]
    drawn = chance.choices(moves, k=12)
    # Some partitions go by Raft's leader. Only the ring can add a node, and only the broker a consumer.
    needed = ["raft", *(other for key, other in (("n", "ring"), ("m", "broker")) if (key,) in drawn)]
    app = lecture(service, seed, beside=None if has_all else needed)
    async with app.run_test(size=SIZE) as pilot:
        for keys in drawn:
            await press(pilot, *keys)
            if len(app.screen_stack) > 2:  # The partition that was chosen is not on offer.
                await press(pilot, "escape")
            if not await to_the_next_stop(app, pilot):
                await press(pilot, "space")
            assert app.main.view.viewpoint.is_lecture
            assert app.main.run.watched == (service,)
            if app.main.run.log.displays[service].log is not None:
                check_caption(app)
            assert caption_of(app.main.view.still()).split()[0] in shown(app)


@pytest.mark.slow
async def test_a_read_is_answered_below_the_caption_and_is_then_no_longer_awaited():
    app = lecture("raft")
    async with app.run_test(size=SIZE) as pilot:
        for key in ("i", "space"):
            await press(pilot, key)
            await to_the_next_stop(app, pilot)
        await press(pilot, "g")
        run = app.main.run
        run.run_to(run.now + 200_000)
        run.requests.awaits_timeout()
        app.main.paint()
        assert "apple" in app.main.status.plain
        assert not run.requests.awaits_timeout()


@pytest.mark.slow
async def test_presenting_changes_no_event():
    presented = Digest()
    app = lecture("raft", observers=(presented.observe,))
    async with app.run_test(size=SIZE) as pilot:
        for keys in (*DEMO, ("v", "v", "v", "v", "v")):
            await press(pilot, *keys)
            await to_the_next_stop(app, pilot)
        unwatched = Digest()
        replay(app.main.run.session.recording(), observers=(unwatched.observe,))
        assert unwatched.hexdigest() == presented.hexdigest()


@pytest.mark.slow
async def test_one_key_visits_every_system_and_each_has_its_own_footer():
    app = lecture("ring")
    async with app.run_test(size=SIZE) as pilot:
        visited = []
        for _ in SIDE_BY_SIDE:
            service = app.main.selection.service
            visited.append(service)
            buttons = [button.action for button in app.main._buttons()]
            assert buttons == [*app.main.run.log.displays[service].lecture.keys, "pause", "service", "help"]
            assert "v " in shown(app).splitlines()[-1]
            await press(pilot, "v")
            assert app.main.view.viewpoint.is_lecture
        assert sorted(visited) == sorted(SIDE_BY_SIDE)


@pytest.mark.slow
async def test_no_client_sends_a_request_by_itself():
    app = lecture("raft")
    async with app.run_test(size=SIZE):
        run = app.main.run

        def requests():
            return {name: monitor.requests.succeeded for name, monitor in run.monitor.services.items()}

        run.run_to(run.now + 100_000)
        before = requests()
        run.run_to(run.now + 2_000_000)
        assert requests() == before


@pytest.mark.parametrize("name", ["redis", "raft-leader-crash", "my.chaos"])
def test_a_name_that_cannot_be_presented_is_rejected_with_the_valid_ones(name):
    with pytest.raises(BadInput) as error:
        show_lecture(name, seed=None, speed=None, glyphs=None, from_zero=False, settings=())
    assert all(word in str(error.value) for word in (name, *SIDE_BY_SIDE))


def test_the_first_help_page_has_the_key():
    assert any("present" in actions for actions in FIRST_PAGE.values())

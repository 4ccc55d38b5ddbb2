"""The views of the main screen, and the way of a key to the controller that has its action."""

from __future__ import annotations

from contextlib import closing

from helpers.screen.piloting import main_screen, press, texts
from textual import events

from playground.session.default_cluster import working
from playground.session.spec import Spec
from tui.app import PlaygroundApp
from tui.config import Config
from tui.control.routing import has_action
from tui.control.views import DETAIL, About, View
from tui.input.keys import KEYS
from tui.live.pace import Pace
from tui.live.runs import fresh, go_to_work
from tui.widgets.timeline import TimePane


class Sparse(View):
    """A view with one pane and one action of its own."""

    def __init__(self, controls):
        self.controls, self.widget = controls, TimePane(id="sparse")

    def build(self):
        yield self.widget

    def enter(self):
        self.controls.screen.set_focus(self.widget)

    def show(self, everything):
        self.widget.show(frame := self.controls.camera.take())
        return frame

    def about(self):
        return About("sparse", "sparse", "One pane.")

    def action_zoom(self):
        self.controls.views.show(DETAIL)


def with_a_second_view():
    main = main_screen(fresh(Spec(), 1, Pace(1.0), paused=True), Config(), home="sparse")
    main.views.add("sparse", lambda: Sparse(main.controls))
    return PlaygroundApp(main)


async def test_every_key_has_a_controller():
    app = with_a_second_view()
    async with app.run_test():
        takers = [*app.main.controls.chain, *map(app.main.views.__getitem__, app.main.views._makers)]
        own = [key.action for key in KEYS if not key.action.startswith("app.")]
        assert [action for action in own if not any(has_action(each, action) for each in takers)] == []


async def test_a_view_is_built_when_first_shown_and_gets_no_frames_while_hidden():
    app = with_a_second_view()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "x")
        assert (texts(app), len(app.main.query("#map"))) == (["kill n1"], 0)
        await press(pilot, "enter")
        cluster_map = app.main.query_one("#map")
        assert (cluster_map.has_focus, "cluster map" in cluster_map.plain) == (True, True)
        await press(pilot, "escape")
        last = cluster_map.frame
        await press(pilot, "full_stop")
        assert (app.main.focused.id, cluster_map.frame is last) == ("sparse", True)


async def test_a_key_of_the_detail_view_leads_there():
    app = with_a_second_view()
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "E")
        assert (app.main.views.name, app.main.focused.id, app.main.has_class("full")) == (DETAIL, "events", True)


async def test_keys_that_come_at_once_reach_a_console_that_is_not_built_yet():
    app = with_a_second_view()
    async with app.run_test(size=(120, 36)) as pilot:
        for key, character in (("colon", ":"), *zip("calm", "calm", strict=True), ("enter", None)):
            app.post_message(events.Key(key, character))
        await pilot.pause()
        await press(pilot, "escape")
        assert (texts(app), app.main.focused.id) == (["calm"], "sparse")


def test_a_run_that_defers_its_host_has_the_same_history():
    def history(defers_host):
        with closing(fresh(working(), 1, Pace(1.0), defers_host=defers_host)) as run:
            go_to_work(run)
            run.do("kill n1")
            run.run_to(run.now + 200_000)
            return run.session.world.turns, [line.text for line in run.log.lines]

    assert history(True) == history(False)

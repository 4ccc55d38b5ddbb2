"""Waits for a screen by asking its event loop whether anything is left to do.

Textual's pilot sleeps until the process has used no processor for 20 ms, twice for each key. That is slow on an idle
machine and too short on a busy one, and while time passes in the cluster it takes a whole second of painting.
"""

from __future__ import annotations

import asyncio
from time import monotonic

from textual._context import active_app
from textual.pilot import Pilot
from textual.screen import Screen

_ask_every_widget = Pilot._wait_for_screen
_draw_now = Screen._compositor_refresh


async def until_idle(min_sleep=0.0, max_sleep=1.0):
    """Wait until all messages are handled and the screen is laid out and painted."""
    app, end = active_app.get(), monotonic() + max_sleep
    while await _until_nothing_is_ready(end) and app.is_running and app.screen_stack:
        screen = app.screen
        if app._resize_timer is not None:
            await asyncio.sleep(0.005)
        elif screen._update_timer._active.is_set():
            with screen._context():
                screen._on_timer_update()  # The timer would do this within a sixtieth of a second.
        else:
            break
    _draw(app)


def draw_later(screen):
    """In place of `Screen._compositor_refresh`. Of the pictures that one key leads to, only the last is drawn."""
    if screen is screen.app.screen:
        screen._dirty_widgets.clear()  # The compositor has noted their regions.
        screen.app._update_mouse_over(screen)
    else:
        _draw_now(screen)


def _draw(app):
    if app.is_running and app.screen_stack and app.screen._compositor._dirty_regions:
        app.screen._compositor.render_update(screen_stack=app._background_screens)


async def until_messages_are_handled(pilot, timeout=30.0):
    """As `Pilot._wait_for_screen`, which sends every widget a message. Only one that is still busy needs that."""
    app = pilot.app
    if await _until_nothing_is_ready(monotonic() + 1.0) and app.screen_stack:
        pumps = (app, *app.screen.walk_children(with_self=True))
        if all(each._message_queue.ready_event._waiters for each in pumps):
            return True
    return await _ask_every_widget(pilot, timeout)


async def _until_nothing_is_ready(end):
    """Returns False if some task can still go on at the time `end`."""
    ready = asyncio.get_running_loop()._ready
    await asyncio.sleep(0)
    while ready and monotonic() < end:
        await asyncio.sleep(0)
    return monotonic() < end

"""Sets the viewpoint for a lesson's page and for each of its slides.

The screen, `--check` and `--html` share this.
"""

from __future__ import annotations

import re

from playground.health import SPOILERS
from playground.teaching.lessons import (
    Focus,
    LessonPlayer,
    Slide,
    Stage,
    diagram_of,
    last_scenes,
    mentions_in,
    translated_labels,
)
from tui.dashboard import layout
from tui.dashboard.picture import Spotlight, Staging, Viewpoint
from tui.views.guidance import TILES

EVENT_LOG = re.compile(r"\bevent\s+log\b|事件日志")
"""A caption that speaks of the event log has it in sight."""


def choose_pane(view: Viewpoint, player: LessonPlayer) -> None:
    """The panes `tile`, `map`, `service` and `time` all mean the service's picture."""
    pane = player.page.focus.pane
    view.zoom = {"overview": "", "diagram": layout.DIAGRAM}.get(pane, layout.TILE)
    view.focus = layout.NODE if pane == "inspect" else TILES
    view.line = None
    view.is_full = False
    view.diagram = diagram_of(player) if pane == "diagram" else None


def service_of(focus: Focus, wanted: str) -> str:
    """Return the service to select. One that is not among a page's own tiles would displace one of them."""
    return wanted if not focus.tiles or wanted in focus.tiles else focus.tiles[0]


def spotlight_of(focus: Focus, service: str, node: str) -> Spotlight:
    """Return what a page points at, given the `service` and the `node` that are selected on it."""
    if focus.key:
        return Spotlight(service, ("item", focus.key))
    if focus.node is not None:
        return Spotlight(service, ("node", node))
    return Spotlight(service) if focus.service else Spotlight()


def hide_details(view: Viewpoint, player: LessonPlayer, slide: Slide) -> None:
    """Leave out what the page hides, and what would answer its question."""
    is_open = player.asked is not None or bool(player.bets or player.lesson.answered_by(player.number))
    view.hides_plans = is_open and player.stage is not Stage.OVER and not player.is_explaining
    is_of_page_before = slide.kind == "verdict" and player.stage is not Stage.OVER and not player.is_explaining
    number = player.number - 1 if is_of_page_before else player.number
    view.hidden = player.lesson.hidden_on(number)
    view.hidden |= SPOILERS if view.hides_plans else frozenset()
    focus = player.lesson.pages[number].focus
    if is_of_page_before and player.lesson.pages[number].task is not None:  # Its run has put the sketch away.
        focus = player.page.focus
    view.replicas = player.scene.replicas
    view.modulo = focus.modulo if player.stage in (Stage.READING, Stage.ASKING) else ()
    if player.is_in_free_play or (player.is_explaining and player.page.task is not None):
        view.modulo = ()
    if player.is_in_free_play:
        view.hidden |= {"captions"}  # The caption has the tile's sentence, if that matters.


def staging_of(player: LessonPlayer, slide: Slide, later: int) -> Staging:
    """For a slide that has so many `later` ones on its page."""
    lesson = player.lesson
    focus = player.page.focus
    say = player.say
    scenes = last_scenes(player)
    total = scenes[-1]
    is_past_last_page = player.stage is Stage.OVER and not lesson.is_walkthrough
    place = total if is_past_last_page else scenes[player.number] - later
    if player.is_explaining:  # Its answers count as the first slides of the next page.
        place += len(player.decided)
    named = mentions_in(slide.subject, player.scene.session)
    return Staging(
        title=lesson.cover.title,
        progress=say("progress", place, total),
        share=place / total,
        has_clock=slide.kind in ("score", "play")
        or (slide.kind == "goal" and player.stage in (Stage.TRYING, Stage.RUNNING)),
        has_events=bool(focus.events or focus.pane == "events" or EVENT_LOG.search(slide.subject)),
        has_outcome="captions" not in lesson.hidden_on(player.number),
        names=() if slide.case else named.names,
        messages=named.messages,
        case=slide.case,
        conversation=player.scene.conversation,
        labels=translated_labels(lesson.language),
    )


def hide_for_step(view: Viewpoint) -> None:
    """Omit what would distract from a step of a walk."""
    view.modulo = ()  # Removes any sketch of hash mod n that has replaced the tile.
    view.hidden = view.hidden | {"captions"}  # The tile's own sentence would repeat the step.


def staging_of_step(staging: Staging) -> Staging:
    """Return a slide's staging without its highlights, table and event log, for the steps of the walk after it."""
    return staging._replace(names=(), messages=(), case=(), has_events=False)

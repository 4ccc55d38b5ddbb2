"""The part of `learn --check` that looks at the pictures: it draws each scene at 80x24, without a terminal."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing

from textual.geometry import Region

from playground.io import brief
from playground.teaching.lessons import Flaw, LessonSession, Slide, Stage, mentions_in, moment_of, slides_of
from tui.dashboard.board import Board, paint_part
from tui.dashboard.layout import most_tiles
from tui.dashboard.picture import Viewpoint
from tui.dashboard.spotlight import places_of
from tui.drawing.style import Look
from tui.live.lesson import LessonRun, LessonScript
from tui.live.pace import Pace
from tui.views.lesson_layout import TUTOR, band_rows, room_for_pane, rows_of, with_pane
from tui.views.lesson_pane import pane_of, pane_rows
from tui.views.lesson_stage import choose_pane, hide_details, staging_of

# The smallest screen, without its footer.
WIDTH = 80
HEIGHT = 23

MOST_SLIDES = 50
"""How many slides of one page are drawn. A paragraph that was pasted by mistake can make thousands."""


def advice_on_pictures(sitting: LessonSession) -> list[Flaw]:
    """Play the lesson once, and note each caption that does not fit, or that names something which is not drawn."""
    taught = LessonScript(sitting)
    band = band_rows(taught.player.lesson, WIDTH, HEIGHT)
    advice: list[Flaw] = []
    while taught.player.stage is not Stage.OVER:
        with closing(LessonRun(taught, Pace(1.0))) as run:
            advice += _on_cluster(run, band)
    return advice


def _on_cluster(run: LessonRun, band: int) -> Iterator[Flaw]:
    """Play until the lesson ends, or starts another cluster."""
    player = run.taught.player
    while player.stage is not Stage.OVER and player.scene is run.scene:
        if not player.is_shown:
            yield from (Flaw(player.page.line, sentence, []) for sentence in _on_page(run, band))
        if player.has_open_goal:
            player.give_up()
        else:
            player.advance()
        player.run_on()


def _on_page(run: LessonRun, band: int) -> Iterator[str]:
    player = run.taught.player
    shown = run if player.page.focus.moment is None else run.as_of(moment_of(player))
    view = _viewpoint(run)
    slides = slides_of(player)
    if len(slides) > MOST_SLIDES:
        yield f"this page has {len(slides):,} captions, and only the first {MOST_SLIDES} were drawn; divide it"
    for before, slide in zip([None, *slides], slides[:MOST_SLIDES], strict=False):
        if slide.kind == "block":
            continue
        hide_details(view, player, slide)
        view.staging = staging_of(player, slide, later=0)
        rows_below = pane_rows(pane_of(player, slide), shown, view, room_for_pane(WIDTH, HEIGHT, view, slide))
        placed = with_pane(WIDTH, HEIGHT, view, band, slide, before, rows_below)
        caption = brief(" ".join((slide.subject or slide.text[0].text).split()))
        if slide.kind != "goal" and (rows := rows_of(slide.text, WIDTH)) > band:
            yield f'"{caption}" does not fit below the picture at 80x24: it needs {rows} rows, and has {band}'
        if missing := _not_drawn(shown, view, slide, placed):
            yield f'"{caption}" names {", ".join(missing)}, which the picture does not show at 80x24'


def _viewpoint(run: LessonRun) -> Viewpoint:
    """What a reader looks at who has selected nothing."""
    player = run.taught.player
    logs = run.log.services
    focus = player.page.focus
    asked = (ask.service for ask in reversed(run.session.answers.requests.values()))
    service = focus.service or next(asked, None) or next(iter(logs))
    tiles = tuple(dict.fromkeys((service, *logs)))[: most_tiles(WIDTH, HEIGHT)]
    node = player.scene.node(focus.node) if focus.node is not None else ""
    chosen = {name: log.asked for name, log in logs.items()} | ({service: focus.key} if focus.key else {})
    view = Viewpoint(tiles, node=node or run.session.spec.nodes[0], service=service, chosen=chosen, is_lesson=True)
    choose_pane(view, player)
    return view


def _not_drawn(run: LessonRun, view: Viewpoint, slide: Slide, placed: dict[str, Region]) -> list[str]:
    picture = Board().take(run, view)
    parts = [paint_part(name, picture, region.size, Look()) for name, region in placed.items() if name != TUTOR]
    items = [target.value for part in parts for target in part.marks.targets]
    names = mentions_in(slide.subject, run.session).names
    return [name for name in names if name not in items and not any(places_of(part, name) for part in parts)]

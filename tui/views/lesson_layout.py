"""Where a lesson's caption and its picture go: the picture at full width, and the caption in a band below it."""

from __future__ import annotations

from collections.abc import Iterable

from textual.geometry import Region

from playground.teaching.lessons import Lesson, Passage, Phrases, Predict, Slide, in_one_paragraph, question, steps_of
from tui.dashboard import layout
from tui.dashboard.picture import Viewpoint
from tui.dashboard.regions import grid, regions
from tui.drawing.passages import caption_lines
from tui.drawing.wrapping import wrap
from tui.widgets.tutor import line_width

TUTOR = "tutor"
LOWER_PANE = "lower-pane"

STRIP = 6
"""The least rows of the band."""
SMALLEST_BAND = 3
"""The least rows of the band below the impact table or the client panel."""
ABOVE_A_PANE = 13
"""The least rows that such a pane leaves for the header, the tabs and the picture."""
BELOW = 14
"""The most rows of the band."""
COLUMN = (42, 76)
"""The narrowest and the widest that a column for what does not fit into the band is, on a large screen."""
SMALL_COLUMN = 36
"""Its least width on a small screen. Of 80 columns, that leaves a graph the room for its clients and messages."""
SMALLEST_TILE = 14
"""The band does not grow for a question if that leaves the picture fewer rows."""
BORROWED = 2
"""The most rows by which the band grows for one caption."""
TALL = 30
"""From so many rows on, the band has room for earlier captions."""


def rows_of(caption: Iterable[Passage], width: int) -> int:
    """The rows that a caption needs in a pane of this width."""
    return len(caption_lines(caption, line_width(width)))


def band_rows(lesson: Lesson, width: int, height: int) -> int:
    """The band's rows, which hold the questions if they can. They never change, so the picture keeps its shape."""
    say = Phrases(lesson.language)
    needed = [STRIP, height // 4 + 1]
    for number, page in enumerate(lesson.pages):
        if page.question is not None:
            caption = [*question(page.question, say)]
            if isinstance(page.question, Predict) and "steps" not in lesson.hidden_on(number):
                steps = steps_of(lesson.next_run(number)[1], lesson.setup_of(number).spec, lesson.language)
                caption += in_one_paragraph([Passage("muted", say("runs-next")), *steps]) if steps else []
            needed.append(rows_of(caption, width))
    return min(max(needed), BELOW, max(STRIP, height - 1 - SMALLEST_TILE))


def for_slide(
    width: int, height: int, view: Viewpoint, band: int, slide: Slide, before: Slide | None
) -> dict[str, Region]:
    """A caption that is a little too long borrows rows from the picture. Only a longer one gets a column."""
    rows = rows_of(slide.passages, width)
    most = max(band, min(band, height - 1 - SMALLEST_TILE) + BORROWED)
    if before is not None and depends_on(slide, before, view):
        together = rows + rows_of(before.text, width)
        if together <= most or before.kind == "block":
            rows = together
    if band < rows <= most and _ends_in_empty_rows(view):
        return _cluster(width, height - band, view) | {TUTOR: Region(0, height - rows, width, rows)}
    if rows <= most:
        return with_strip(width, height, view, max(band, rows))
    overflows_column = rows_of(slide.passages, _column(width)) >= height
    has_table = any(_would_wrap(passage, _column(width)) for passage in slide.passages)
    needs_screen = slide.kind == "block" and (overflows_column or _needs_whole_labels(view, width))
    return (
        alone(width, height)
        if needs_screen or has_table or width < layout.MIN_SIDE_BY_SIDE_WIDTH
        else with_column(width, height, view)
    )


def _would_wrap(passage: Passage, column: int) -> bool:
    """Whether a column of this width would wrap the rows of a table or a drawing."""
    if passage.tone == "drawing":
        return any(len(line) > line_width(column) for line in passage.text.splitlines())
    return passage.tone == "table"


def room_for_pane(width: int, height: int, view: Viewpoint, slide: Slide) -> int:
    """Return the most rows that the impact table or the client panel can have below the tiles."""
    if view.staging is None:
        return 0
    return height - ABOVE_A_PANE - _least_band(slide, width)


def _least_band(slide: Slide, width: int) -> int:
    return max(SMALLEST_BAND, rows_of(slide.passages, width))


def with_pane(
    width: int, height: int, view: Viewpoint, band: int, slide: Slide, before: Slide | None, rows: int
) -> dict[str, Region]:
    """Like `for_slide`, with a pane of `rows` below the picture. It first takes the rows that the band leaves empty."""
    if not rows:
        return for_slide(width, height, view, band, slide, before)

    placed = for_slide(width, height - rows, view, max(_least_band(slide, width), band - rows), slide, before)
    caption = placed[TUTOR]
    if caption.y == 1:  # The caption no longer fits below the picture, which matters more than the pane.
        return for_slide(width, height, view, band, slide, before)
    return placed | {LOWER_PANE: Region(0, caption.y, width, rows), TUTOR: caption.translate((0, rows))}


def depends_on(slide: Slide, before: Slide, view: Viewpoint) -> bool:
    """Whether the slide before should stay in view. A lesson that hides its steps has questions that say it all."""
    if slide.kind == "question":
        return before.kind == "block" or (before.kind == "text" and "steps" not in view.hidden)
    return slide.kind == "block" and before.subject.endswith((":", "："))


def _needs_whole_labels(view: Viewpoint, width: int) -> bool:
    """Whether a column could spoil a translation. A narrow picture cuts its labels, which then stay English."""
    return width < layout.BESIDE and view.staging is not None and bool(view.staging.labels)


def _ends_in_empty_rows(view: Viewpoint) -> bool:
    """Whether the picture keeps rows for an outcome that is hidden now. The band can cover those, and nothing moves."""
    if view.staging is None or view.staging.has_events or view.message or view.modulo or view.staging.conversation:
        return False
    is_lone_tile = len(view.tiles) == 1 and view.zoom == layout.TILE and view.focus != layout.NODE
    return is_lone_tile and view.staging.has_outcome and "captions" in view.hidden


def alone(width: int, height: int) -> dict[str, Region]:
    """The caption without the cluster. The last row has the answer to the latest key."""
    return {TUTOR: Region(0, 1, width, max(0, height - 2)), layout.STORY: Region(0, height - 1, width, 1)}


def with_strip(width: int, height: int, view: Viewpoint, rows: int = STRIP) -> dict[str, Region]:
    """The cluster above a band of so many rows."""
    rows = min(rows, max(0, height - 1))
    return _cluster(width, height - rows, view) | {TUTOR: Region(0, height - rows, width, rows)}


def with_column(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """The caption beside the cluster."""
    column = _column(width)
    return _cluster(width - column, height, view) | {TUTOR: Region(width - column, 1, column, max(0, height - 1))}


def _column(width: int) -> int:
    least = COLUMN[0] if width >= layout.BESIDE else SMALL_COLUMN
    return max(least, min(COLUMN[1], width * 45 // 100))


def _cluster(width: int, height: int, view: Viewpoint) -> dict[str, Region]:
    """The answer to the latest key lies over the picture's last rows, which would otherwise move."""
    if view.staging is None:
        return regions(width, height, view)
    top = 2 if len(view.tiles) > 1 else 1
    events = max(4, height // 3) if view.staging.has_events else 0
    area = Region(0, top, width, max(0, height - top - events))
    found = {layout.TABS: Region(0, 1, width, top - 1), layout.EVENTS: Region(0, area.bottom, width, events)}
    found |= _pictures(area, view)
    if "status" in view.hidden and all(layout.tile_id(place) in found for place in range(len(view.tiles))):
        # The tabs would only repeat the titles. Their row stays, because every question hides the status.
        del found[layout.TABS]
    message = min(2, len(wrap(view.message, width - 2)))
    found[layout.STORY] = Region(0, height - message, width, message)
    return {name: region for name, region in found.items() if region.area}


def _pictures(area: Region, view: Viewpoint) -> dict[str, Region]:
    """Of more tiles than fit, only the selected one is shown."""
    tile = layout.tile_id(view.tiles.index(view.service))
    if view.focus == layout.NODE:
        left, right = area.split_vertical(area.width // 2 if area.width >= layout.MIN_SIDE_BY_SIDE_WIDTH else 0)
        return {tile: left, layout.NODE: right}
    most = area.width // layout.NARROWEST * max(1, area.height // 12)
    if not view.zoom and len(view.tiles) <= most:
        return {layout.tile_id(place): region for place, region in enumerate(grid(area, len(view.tiles)))}
    return {tile if view.zoom in ("", layout.TILE) else view.zoom: area}

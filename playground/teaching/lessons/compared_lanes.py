"""Draws the consumer group of a lesson's last few clusters side by side, for `lanes` in the block `show`.

Each cluster is run again as the lesson expects it, so the drawing does not depend on the reader's own commands.
"""

from collections.abc import Iterator
from contextlib import closing

from playground.live_report import groups_so_far
from playground.meters import second_run
from playground.record import GroupIncidentKind, GroupRecord, record_since
from playground.report import Panel, as_text, paint_lanes
from playground.teaching.lessons.lesson import Lesson
from playground.teaching.lessons.scene import scene_at

WIDTH = 72
"""The columns of the drawing. A caption has that many on a screen of 80."""
BEFORE = 5
"""The lanes start before the action, by this part of the time that they show after it."""

_DRAWINGS: dict[tuple[str, int], str] = {}
"""By the edition of a lesson and a page. The screen asks for a caption far more often than it changes."""


def lanes_drawing(lesson: Lesson, page: int) -> str:
    """Draw the lanes that a page names; empty if none of its clusters has an interrupted consumer group."""
    if (lesson.edition, page) not in _DRAWINGS:
        panels = compared_panels(lesson, page)
        rows = paint_lanes(panels, WIDTH) if panels else []
        _DRAWINGS[lesson.edition, page] = "\n".join(map(as_text, rows))
    return _DRAWINGS[lesson.edition, page]


def compared_panels(lesson: Lesson, page: int) -> list[Panel]:
    """Return a panel for each title of the page's `lanes`. All show the same time after the cluster's last action."""
    found: list[tuple[str, GroupRecord, int]] = []
    for title, records in zip(reversed(lesson.pages[page].focus.lanes), _clusters(lesson, page), strict=False):
        actions = [(at, record) for record in records for at in _actions(record)]
        if actions:
            at, record = max(actions, key=lambda pair: pair[0])
            found.insert(0, (title, record, at))
    if not found:
        return []

    after = max(BEFORE, min(record.until - at for _, record, at in found))
    panels = []
    for title, record, at in found:
        panels.append(Panel(title, record_since(record, at), range(max(0, at - after // BEFORE), at + after)))
    return panels


def _actions(record: GroupRecord) -> list[int]:
    """Return the instants of the actions that have interrupted a group."""
    interruptions = record.of_kind(GroupIncidentKind.INTERRUPTION)
    return [incident.trigger.at for incident in interruptions if incident.trigger is not None]


def _clusters(lesson: Lesson, page: int) -> Iterator[list[GroupRecord]]:
    """Yield the groups of the page's cluster as the page finds it, and then those of each earlier one at its end."""
    number = page
    while number >= 0:
        with closing(scene_at(lesson, number)) as scene:
            if number != page:
                scene.perform(lesson.pages[number])
            run = second_run(scene.session)
            records = []
            for service in run.services:
                records += groups_so_far(run, service, since=0)
        yield records
        number = lesson.opening(number) - 1

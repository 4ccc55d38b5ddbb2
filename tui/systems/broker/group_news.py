"""What the broker's tile shows of each consumer group's record: one line, and the lanes of a recent interruption."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from algorithms.machine import counted
from algorithms.units import MS, SECOND
from playground.health import NEVER_READ, GroupHistory, LaneState
from playground.io import visible
from playground.record import (
    GroupIncident,
    GroupIncidentKind,
    GroupRecord,
    has_open_pause,
    unread_phrases,
)
from playground.text import at_least, lasting
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.wrapping import first_fit
from tui.frame.scene import Scene
from tui.systems.actions import latest_action_at

if TYPE_CHECKING:
    from playground.report import Row

RECENT = 10 * SECOND
"""For how long after its end the tile reports an interruption (us)."""
JUST_AFTER = 5 * SECOND
"""For how long after its end a detailed tile keeps its lanes (us)."""
SAME_EPISODE = SECOND
"""Interruptions that are at most this far apart are shown together (us)."""
BRIEF = 100 * MS
"""A consumer that seeks, or resets its offset, has found its position again within this time."""
FEWEST_LANES = 3
MOST_OTHERS = 2
"""The lanes of one group leave room for the lines of this many other groups."""


class GroupNews(NamedTuple):
    """One consumer group at the instant of a picture."""

    record: GroupRecord
    """The group's record from the start of its latest interruptions on; without incidents if those are not recent."""
    skipped: int
    """The records that the group has skipped in the whole run."""
    interrupted: range | None
    """The time of its latest interruptions, if those are recent."""
    stall: GroupIncident | None = None
    """The latest stall of its offset commits, if that is recent."""


def news_of(scene: Scene) -> list[GroupNews]:
    """Return the news of each group; none if no group has any, or if the picture has no recorder."""
    recorder = scene.recorder
    if recorder is None:
        return []
    histories = recorder.services[scene.spec.name].groups.histories(None)
    if not any(_may_have_news(history, scene.world.now) for history in histories):
        return []
    from playground.live_report import groups_so_far  # A calm group needs no record.
    from playground.record import record_since

    records = groups_so_far(recorder, scene.spec.name, scene.world.now - RECENT)
    # A calm tile has no lanes, so an earlier interruption would pass for a result of the latest action.
    acted_at = (latest_action_at(scene.session) or 0) if scene.is_calm else 0
    news = []
    for record in records:
        time = _latest_interruptions(record, acted_at)
        latest = record_since(record, time.start) if time else record._replace(incidents=())
        news.append(GroupNews(latest, record.count_records(GroupIncidentKind.SKIPPED), time, _latest_stall(record)))
    return news if any(group.skipped or group.interrupted or group.stall for group in news) else []


def _may_have_news(history: GroupHistory, now: int) -> bool:
    """Return False for a group that has been undisturbed, whose record is not worth building for each picture."""
    if history.formed_at is None:
        return False
    latest = [lane[-1] for lane in history.lanes.values()]
    instants = [*(stretch.since for stretch in latest), *(event.at for event in history.member_events[-1:])]
    instants += [stall.until for stall in history.commit_stalls]
    has_changed = any(at > history.formed_at and now - at <= RECENT for at in instants)
    is_paused = any(stretch.state is not LaneState.READ for stretch in latest)
    return has_changed or is_paused or any(anomaly.kind == NEVER_READ for anomaly in history.anomalies)


def _latest_interruptions(record: GroupRecord, since: int) -> range | None:
    """Return the time of the last interruption and those that led up to it, if it is recent and ends after `since`."""
    latest: range | None = None
    for incident in record.of_kind(GroupIncidentKind.INTERRUPTION):
        if latest is None or incident.since > latest.stop + SAME_EPISODE:
            latest = range(incident.since, incident.until + 1)
        else:
            latest = range(latest.start, max(latest.stop, incident.until + 1))
    return latest if latest and latest.stop > since and record.until - latest.stop < RECENT else None


def _latest_stall(record: GroupRecord) -> GroupIncident | None:
    stalls = record.of_kind(GroupIncidentKind.STALLED_COMMITS)
    return stalls[-1] if stalls and record.until - stalls[-1].until < RECENT else None


def group_line(group: GroupNews, width: int, *, is_only_group: bool) -> str:
    """Describe a group in one line of this width, with the most important fact first."""
    long, short, terse = zip(*_facts(group), strict=True)
    name = f"{visible(group.record.name)}: "
    wordings = []
    for facts in (long, short, long[:1], short[:1], terse[:1]):
        wordings.append(name + ", ".join(facts))
        if is_only_group:
            wordings.append(", ".join(facts))
    return first_fit(wordings, width) or wordings[-1]


def _facts(group: GroupNews) -> Iterator[tuple[str, str, str]]:
    """Yield at least one fact about a group, each in three wordings from long to short."""
    record = group.record
    if group.skipped:
        skipped = f"{counted(group.skipped, 'record')} skipped"
        yield skipped, skipped, f"{group.skipped:,} skipped"

    total = len(record.history.lanes)
    has_ended = not has_open_pause(record.pauses)
    verb = "were" if has_ended else ""  # The line stays for a while, beside a status that may be healthy again.
    long = unread_phrases(record.pauses, total, verb)
    short = unread_phrases(record.pauses, total, verb, with_noun=False)
    longest = lasting(record.longest_unread)
    terse = f"{longest} pause in reads" if has_ended else f"reads paused, {longest}"
    for wordings in zip(long, short, strict=True):
        yield *wordings, terse

    if stall := group.stall:
        time = f"at least {at_least(stall.length)}" if stall.lasts else lasting(stall.length)
        terse_stall = "offset commits stalled" if stall.lasts else "offset commits resumed"
        verb = "stalled" if stall.lasts else "were stalled"
        yield f"offset commits {verb} for {time}", terse_stall, terse_stall
    if not (group.skipped or long or stall):
        yield "no pauses", "no pauses", "no pauses"


def draw_group_lines(flow: Flow, news: Sequence[GroupNews], *, is_only_group: bool) -> None:
    """Draw a line for each group as far as there are rows, those with skipped records or pauses first."""
    colors = flow.canvas.colors
    worst_first = sorted(news, key=lambda group: (group.skipped, group.record.longest_unread), reverse=True)
    for group in worst_first:
        is_paused = has_open_pause(group.record.pauses)
        is_stalled = bool(group.stall and group.stall.lasts)
        color = colors.gold if is_paused or is_stalled else colors.dim
        if group.skipped:
            color = colors.vermilion
        text = group_line(group, flow.canvas.width, is_only_group=is_only_group)
        flow.line()
        flow.x = flow.canvas.fitted(0, flow.y, text, color)


def draw_recent_lanes(canvas: Canvas, news: Sequence[GroupNews], group: str, rows_above: int) -> int:
    """Draw the lanes of this `group` if its partitions have just paused, and return the rows that stay free above them.

    Unless they can leave at least `rows_above`, they take the whole canvas, together with the other groups' lines.
    """
    shown = next((own for own in news if visible(own.record.name) == group), None)
    if shown is None or shown.interrupted is None or not _deserves_lanes(shown.record):
        return canvas.height
    if shown.record.until - shown.interrupted.stop >= JUST_AFTER:
        return canvas.height
    others = [own for own in news if own is not shown]
    rows = _fitted_lanes(shown.record, canvas.width, canvas.height - min(len(others), MOST_OTHERS))
    if not rows:
        return canvas.height

    from tui.tiles.lanes import draw_lanes  # The first screen has no lanes.

    top = canvas.height - len(rows)
    if top <= rows_above + len(others):
        draw_lanes(canvas, rows)
        draw_group_lines(Flow(canvas.part(0, len(rows), canvas.width, top)), others, is_only_group=False)
        return 0
    draw_lanes(canvas.part(0, top, canvas.width, len(rows)), rows)
    return top - 1


def _deserves_lanes(record: GroupRecord) -> bool:
    """Return whether some partition has paused, and not merely for the moment that a new position takes."""
    has_changed = any(incident.member_events or incident.reassigned for incident in record.incidents)
    return record.longest_unread > (0 if has_changed else BRIEF)


def _fitted_lanes(record: GroupRecord, width: int, height: int) -> list[Row]:
    """Paint a group's interruptions with as many lanes as fit; nothing if too few do."""
    from playground.report import MOST_LANES, Panel, paint_lanes, window_of

    window = window_of([record])
    if window is None:
        return []
    panel = Panel(f'consumer group "{record.name}"', record, window)
    for most_lanes in range(MOST_LANES, FEWEST_LANES - 1, -1):
        rows = paint_lanes([panel], width, most_lanes)
        if len(rows) <= height:
            return rows
    return []

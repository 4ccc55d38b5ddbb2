"""A scenario's description, which it opens with, and its steps."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import NamedTuple

from algorithms.machine import counted
from nodes.draws import typical
from playground.runs.narration.captions.answers import step_answer
from playground.runs.narration.captions.progress import captions_so_far
from playground.runs.scenarios.scenario import Scenario
from playground.runs.steps.script import Script
from playground.session.default_cluster import SCREENS
from playground.session.language import verb_of
from playground.session.language.steps import Wait, WaitUntil
from playground.session.plugin.followed import Tone
from playground.session.session import Session
from playground.status.values import Health, Line
from playground.status.words import lasting, they
from tui.dashboard.followed import SIGNS
from tui.dashboard.picture import Picture, draw_box, draw_hint, tone_color
from tui.dashboard.start_cue import waits_to_start
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.paper import clip
from tui.drawing.wrapping import wrap

INDENT = 5
"""Columns before the text of a step."""

BOXED = 5
"""In fewer rows, the steps have no border."""

MOST_OUTCOMES = 3
"""The most outcomes of one service under one step, if there is room."""

LAST_HOPS = 2
"""How many messages in a row it may take to bring an answer to its client."""

NO_ANSWER: tuple[str, Tone] = "", "plain"


class _Entry(NamedTuple):
    """A step, or with `number` 0 something that goes with the steps."""

    number: int
    text: str
    is_done: bool
    is_next: bool = False
    tone: Tone = "plain"


def description_of(scenario: Scenario) -> str:
    """Its story or else its title, with each paragraph in one line. A script's question comes before its story."""
    text = f"{scenario.title}\n\n{scenario.story}" if scenario.question else scenario.story or scenario.title
    return "\n\n".join(" ".join(paragraph.split()) for paragraph in re.split(r"\n\s*\n", text.strip()))


def paragraphs(description: str, width: int) -> list[str]:
    """The rows of a description, with an empty one between its paragraphs."""
    rows = [row for paragraph in description.split("\n\n") for row in ("", *wrap(paragraph, width))]
    return rows[1:]


def rows_of_description(description: str, width: int) -> int:
    """How many rows it needs in a box of this width, with the border."""
    return len(paragraphs(description, width - 4)) + 2


def draw_description(canvas: Canvas, picture: Picture) -> None:
    """Draw the description in its box."""
    draw_box(canvas, "scenario", canvas.colors.gold)
    inner = canvas.part(2, 1, canvas.width - 4, canvas.height - 2)
    rows = paragraphs(picture.view.description, inner.width)
    for y, text in enumerate(rows):
        inner.text(0, y, text, canvas.colors.bright)


def draw_about(canvas: Canvas, picture: Picture) -> None:
    """The steps around the next one. With a single row, only the next one."""
    if canvas.height < 2:
        canvas.part(1, 0, canvas.width - 2, 1).fitted(0, 0, _next_step(picture), canvas.colors.gold, bold=True)
        return
    colors = canvas.colors
    border = int(canvas.height >= BOXED)
    if border:
        draw_box(canvas, "steps")
    inner = canvas.part(2, border, canvas.width - 4, canvas.height - 2 * border)
    for outcomes in (MOST_OUTCOMES, 1, 0):
        entries = _entries(picture, outcomes)
        if sum(len(_rows(entry, inner.width)) for entry in entries) <= inner.height:
            break
    if not border:  # The plan would take all the rows.
        entries = [entry for entry in entries if entry.number or entry.is_next or entry is entries[-1]]
    first, last = _window(entries, inner.width, inner.height)
    y = 0
    for entry in entries[first:last]:
        color = colors.gold if entry.is_next else colors.text if entry.is_done and entry.number else colors.dim
        color = tone_color(inner, entry.tone) if entry.tone == "bad" else color
        if entry.is_next:
            inner.sign(0, y, canvas.look.glyphs.playing.strip(), colors.gold, "the scenario's next step")
        elif entry.is_done and entry.number:
            inner.text(0, y, SIGNS[entry.tone], colors.gold if entry.tone == "waiting" else colors.mint)
        inner.text(2, y, str(entry.number or ""))
        for text in _rows(entry, inner.width):
            inner.text(INDENT, y, text, color, bold=entry.is_next)
            y += 1
    hidden = {"earlier step": entries[:first], "more step": entries[last:]}
    counts = {noun: sum(1 for entry in some if entry.number) for noun, some in hidden.items()}
    if border:
        draw_hint(canvas, canvas.height - 1, *(counted(count, noun) for noun, count in counts.items() if count))
    color_names(canvas.page, picture.servers, canvas.look)


def _rows(entry: _Entry, width: int) -> tuple[str, ...]:
    return wrap(entry.text, width - INDENT)


def _window(entries: list[_Entry], width: int, height: int) -> tuple[int, int]:
    """Whole entries: the next one, the one before it, and then as many later and earlier ones as fit."""
    has_begun = any(entry.is_done and entry.number for entry in entries)
    middle = next((place for place, entry in enumerate(entries) if entry.is_next), len(entries) - 1 if has_begun else 0)
    first = last = max(0, middle)
    for place in (middle, middle - 1, *range(middle + 1, len(entries)), *range(middle - 2, -1, -1)):
        if 0 <= place < len(entries) and place in (first - 1, last):
            rows = len(_rows(entries[place], width))
            if rows <= height or place == middle:
                height = height - rows
                first = min(first, place)
                last = max(last, place + 1)
    return first, last


def _entries(picture: Picture, most_outcomes: int) -> list[_Entry]:
    """The steps that act, and of those that wait only the one that waits now. Under each stands what came of it."""
    run = picture.run
    scenario = run.branches.scenario
    script = run.branches.current.script
    if scenario is None or script is None:
        return [_Entry(0, "This branch has diverged from the scenario. You have control.", True)]
    ended = [at for at in script.ended_at if at <= run.now] if run.now else []
    if waits_to_start(run):  # A scenario opens a microsecond before its first action, when the wait is as good as over.
        ended += _wait_that_ends(script, run.now + 1)
    outcomes = _outcomes(run.monitor.story) if most_outcomes and scenario.chaos is None else []
    entries = [_Entry(0, sentence, True) for sentence in _background(scenario)]
    number = 0
    has_next = not run.now
    foreseen = run.finale.opening.nodes if run.finale is not None and not run.branches.current.typed else {}
    told = captions_so_far(scenario.lines, script, run.session, foreseen)
    times = [ended[caption.place] for caption in told if caption.acts and caption.place < len(ended)]
    asked = {request.line: request.request_id for request in script.asked if request.line}
    requests = [asked.get(scenario.lines[caption.place].number) for caption in told if caption.acts]
    # What follows a command of the user's may have come of that.
    typed = [
        intervention.at
        for place, intervention in enumerate(run.session.interventions)
        if place in run.branches.current.typed
    ]
    for caption in told:
        is_done = caption.place < len(ended)
        is_next = not is_done and not has_next
        has_next = has_next or not is_done
        number += 1 if caption.acts else 0
        if caption.acts or is_next:
            has_acted = is_done and caption.acts
            answer, tone = _answer(run.session, requests, times, number - 1) if has_acted else NO_ANSWER
            text = f"{caption.text.removesuffix('.')}: {answer.removesuffix('.')}." if answer else caption.text
            if isinstance(step := scenario.lines[caption.place].step, WaitUntil):
                text = f"{text.removesuffix('.')}, for at most {lasting(step.within)}."
            text, tone = (f"Skipped: {text}", "waiting") if caption.is_skipped else (text, tone)
            entries.append(_Entry(number if caption.acts else 0, text, is_done, is_next, tone))
        if caption.acts and is_done and not caption.is_skipped:
            until = min([run.now + 1, *times[number : number + 1], *typed])
            caused = [outcome for at, outcome in outcomes if times[number - 1] <= at < until]
            for service in picture.shown if scenario.cluster in SCREENS else run.monitor.services:
                own = [outcome for outcome in caused if outcome.service == service]
                worst = sorted(own, key=lambda outcome: outcome.health is Health.DOWN)[-most_outcomes:]
                entries += [_outcome(picture, outcome) for outcome in own if outcome in worst]
    if way_back := _way_to_result(picture):
        entries.append(_Entry(0, way_back, True))
    return entries or [_Entry(0, "The scenario has no more steps. You have control.", True)]


def _wait_that_ends(script: Script, at: int) -> list[int]:
    """`[at]` if the script is in a wait that lasts no longer than that; otherwise empty."""
    step = script.left[0].step if script.left else None
    return [at] if isinstance(step, Wait) and script.since + step.duration <= at else []


def _outcomes(story: Sequence[Line]) -> list[tuple[int, Line]]:
    """Each with a time. One that a step has waited for shares that step's instant, but comes before it.

    One between two faults of the same instant is left out. It would stand under the second, which may have undone it.
    """
    found: list[tuple[int, Line]] = []
    acted = -1
    for line in story:
        if not line.service:
            acted = line.at
            while found and found[-1][0] == acted:
                found.pop()
        if line.is_outcome:
            found.append((line.at if line.at == acted else line.at - 1, line))
    return found


def _outcome(picture: Picture, line: Line) -> _Entry:
    who = f"{picture.called(line.service)}: " if len(picture.run.monitor.services) > 1 else ""
    return _Entry(0, f"{who}{line.text}", True, tone="bad" if line.health is Health.DOWN else "plain")


def _answer(session: Session, requests: Sequence[int | None], times: Sequence[int], step: int) -> tuple[str, Tone]:
    """What follows the caption of a step, if it has sent a request. `requests` and `times` are those of all steps."""
    if (request_id := requests[step]) is None or request_id not in session.answers.requests:
        return NO_ANSWER
    ask = session.answers.requests[request_id]
    outcome = session.world.outcomes.get(request_id, session.answers.outcome(request_id))
    words, tone = step_answer(ask, outcome, session.system(ask.service or ""))
    last = _overtaker(session, requests, times, step, session.world.answered_at.get(request_id, 0))
    return f"{words.removesuffix('.')} (after step {last})" if last and words else words, tone


def _overtaker(session: Session, requests: Sequence[int | None], times: Sequence[int], step: int, end: int) -> int:
    """The number of the last step that came before the answer at `end` was under way; 0 if there is none.

    Requests of one instant belong together. A read counts until the answer has arrived, or else it would look stale.
    """
    last = 0
    under_way = max(times[step], end - LAST_HOPS * typical(session.spec.network.latency))
    for later_step in (index for index in range(step + 1, len(times)) if times[index] < end):
        ask = session.answers.requests.get(requests[later_step] or 0)
        is_before = times[later_step] <= under_way and not (ask and times[later_step] == times[step])
        if is_before or (ask and verb_of(ask.request) == "get"):
            last = later_step + 1
    return last


def _background(scenario: Scenario) -> list[str]:
    """What is meant to go on beside the steps. The user may kill a client, or change the load."""
    spec = scenario.spec
    found = []
    works = [work for service in spec.services if (work := spec.work(service.name)) is not None]
    if rates := {workload.rate if workload.kind == "open" else 0 for workload in works}:
        busy = [name for name in spec.clients if any(name in (workload.clients or spec.clients) for workload in works)]
        who = "each client sends" if len(busy) == len(spec.clients) > 1 else they(busy, "sends", "each send")
        how_many = f"{max(rates):g} requests per second" if len(rates) == 1 and all(rates) else "requests"
        if spec.load.traffic and all(rates):
            how_many = f"a share of {spec.load.traffic:,} requests per second"
        is_alike = len(works) == len(spec.services) > 1 and len({workload.clients for workload in works}) == 1
        start = min(workload.start for workload in works)
        ends = [workload.until for workload in works]
        until = f", until {lasting(max(ends))} at the latest" if all(ends) else ""  # The steps may end before.
        when = (f" from {lasting(start)} on" if start else "") + until
        found.append(f"Workload: {who} {how_many}{' to each service' if is_alike else ''}{when}.")
    if scenario.chaos is not None:
        found.append(f"Random faults are injected for {lasting(scenario.chaos.duration)}.")
    return found


def _way_to_result(picture: Picture) -> str:
    """Empty unless the run has gone on after the scenario's end."""
    finale = picture.run.finale
    if finale is None or finale.branch is not picture.run.branches.current or picture.run.now <= finale.at:
        return ""
    return f'The scenario has ended. In the console, "go {finale.at / 1e6:.6f}s" shows its result.'


def _next_step(picture: Picture) -> str:
    if way_back := _way_to_result(picture):
        return way_back
    step = picture.run.next_step()
    if step is None:
        return "The scenario has no more steps. You have control."
    if step.due is None:
        return f"Next: {step.words}"
    return f"In {max(0, step.due - picture.run.now) / 1e6:.2f} s: {step.words}"


def wrapped(text: str, width: int, rows: int) -> list[str]:
    """The text in at most so many rows. An ellipsis ends the last one if there is more."""
    lines = list(wrap(text, width))
    if len(lines) <= rows or rows < 1:
        return lines[: max(0, rows)]
    return [*lines[: rows - 1], clip(" ".join(lines[rows - 1 :]), width)]

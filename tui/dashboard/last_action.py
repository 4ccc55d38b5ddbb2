"""The line that names the latest action and its effect on each visible system, whichever tab is open.

A fault or a change has the cells of the impact table's last row, to which `aftermath` adds the state of the servers.
A write or a read has its responses.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace
from rich.cells import cell_len

from playground.io import visible
from playground.model import Ask, nodes_of
from playground.text import listed
from tui.dashboard.cost_table import BETWEEN_FACTS, fact_color, is_serious
from tui.dashboard.layout import OPENING
from tui.dashboard.picture import Picture, tone_color
from tui.drawing.canvas import Canvas
from tui.drawing.names import color_names
from tui.drawing.wrapping import lengthened, packed
from tui.live.response_text import TONES, cell_wordings
from tui.live.responses import Row

LABELS = ("Last action: ", "Last: ")
ARROW = " → "
BETWEEN_SERVICES = " · "


class _Effect(NamedTuple):
    """One thing that the action did to a service."""

    service: str
    wordings: tuple[str, ...]
    """From long to short."""
    color: str
    weight: int
    """If the line has no room for every service, the one with the lowest weight is omitted."""
    terse: tuple[str, ...] = ()
    """Wordings that are used only if a service would otherwise be omitted."""

    def all_wordings(self, may_be_terse: bool) -> tuple[str, ...]:
        """Return the wordings from long to short, with the terse ones if they are allowed."""
        return (*self.wordings, *self.terse) if may_be_terse else self.wordings


class _Summary(NamedTuple):
    """An action and its effects, which are in the order of the services, each one's worst first."""

    names: Sequence[str]
    effects: Sequence[_Effect] = ()


def draw_last_action(canvas: Canvas, picture: Picture) -> None:
    """Draw the line. On a canvas of two rows, it wraps between two services."""
    colors = canvas.colors
    summary = _of_request(canvas, picture) or _of_step(canvas, picture)
    if summary is None:
        canvas.fitted(1, 0, _before_any_action(picture))
        return

    titles = {effect.service: picture.display_name(effect.service) for effect in summary.effects}
    width = canvas.width - 1
    effects, (label, name, *texts) = _fit(summary, titles, width, canvas.height)
    x = canvas.text(1, 0, label)
    x = canvas.fitted(x, 0, name, colors.bright, bold=True)
    y = 0
    for place, (service, clause) in enumerate(_clauses(effects, texts, titles).items()):
        separator = BETWEEN_SERVICES if place else ARROW
        if y + 1 < canvas.height and x + len(separator) + cell_len(clause) > canvas.width:
            x = 1
            y += 1
            separator = ""
        prefix = f"{separator}{titles[service]}: "
        for effect, text in zip(effects, texts, strict=True):
            if effect.service == service:
                x = canvas.text(x, y, prefix, colors.text)
                color = colors.text if prefix == BETWEEN_FACTS else effect.color  # Only the worst is highlighted.
                x = canvas.fitted(x, y, text, color, bold=color == colors.vermilion)
                prefix = BETWEEN_FACTS
    color_names(canvas.page, picture.servers, canvas.look)


def _before_any_action(picture: Picture) -> str:
    if picture.view.occasion != OPENING or not picture.view.description:
        return f"{LABELS[0]}none yet"
    from tui.dashboard.about import format_next_step  # Only scenarios need it.

    return format_next_step(picture)


def _clauses(effects: Sequence[_Effect], texts: Sequence[str], titles: dict[str, str]) -> dict[str, str]:
    """Join the texts of each service's effects, after its title."""
    clauses: dict[str, str] = {}
    for effect, text in zip(effects, texts, strict=True):
        start = f"{titles[effect.service]}: "
        if effect.service in clauses:
            start = clauses[effect.service] + BETWEEN_FACTS
        clauses[effect.service] = start + text
    return clauses


def _fit(summary: _Summary, titles: dict[str, str], width: int, rows: int) -> tuple[list[_Effect], list[str]]:
    """Choose the effects that fit. Return them, and the texts of the label, the action and each of them."""
    shortest_name = min(summary.names, key=len)

    def have_room(effects: Sequence[_Effect], texts: Sequence[str]) -> bool:
        label, name, *of_effects = texts
        clauses = [label + name, *_clauses(effects, of_effects, titles).values()]
        return max(map(cell_len, clauses)) <= width and len(packed(clauses, width, BETWEEN_SERVICES)) <= rows

    def fits(effects: Sequence[_Effect], may_be_terse: bool) -> bool:
        texts = [min(effect.all_wordings(may_be_terse), key=len) for effect in effects]
        return have_room(effects, (LABELS[-1], shortest_name, *texts))

    worst_by_service: dict[str, _Effect] = {}
    for effect in summary.effects:
        worst_by_service.setdefault(effect.service, effect)
    shown = list(worst_by_service.values())
    while len(shown) > 1 and not fits(shown, may_be_terse=True):
        shown.remove(min(shown, key=lambda effect: effect.weight))

    for further in sorted(summary.effects, key=lambda effect: -effect.weight):
        extended = [effect for effect in summary.effects if effect in shown or effect is further]
        if worst_by_service[further.service] in shown and fits(extended, may_be_terse=False):
            shown = extended

    terse = not fits(shown, may_be_terse=False)
    worst_first = sorted(shown, key=lambda effect: -effect.weight)

    def in_line_order(chosen: Sequence[str]) -> list[str]:
        label, *texts, name = chosen
        return [label, name, *(texts[worst_first.index(effect)] for effect in shown)]

    # The name is lengthened last, because even its shortest form is clear.
    choices = [LABELS, *(effect.all_wordings(terse) for effect in worst_first), summary.names]
    return shown, in_line_order(lengthened(choices, lambda chosen: have_room(shown, in_line_order(chosen))))


def _of_step(canvas: Canvas, picture: Picture) -> _Summary | None:
    """Summarize the last row of the impact table by each cell's worst fact and its other serious ones."""
    rows = picture.costs()
    if not rows:
        return None
    from tui.dashboard.aftermath import with_aftermath  # The first screen has no action.

    verdicts = {facts[0].wordings[0] for facts in rows[-1].cells.values()}
    if len(rows[-1].cells) > len(verdicts) == 1 and not any(rows[-1].reactions.values()):
        (verdict,) = verdicts  # The action has touched no system, which is one fact.
        return _Summary([f"{name}{ARROW}{verdict}" for name in rows[-1].names])

    effects = []
    for service, (worst, *others) in rows[-1].cells.items():
        worst = with_aftermath(picture.run, rows[-1], service, worst)
        for fact in (worst, *filter(is_serious, others)):
            effects.append(_Effect(service, fact.wordings, fact_color(canvas, fact), fact.weight, fact.terse))
    return _Summary(rows[-1].names, effects)


def _of_request(canvas: Canvas, picture: Picture) -> _Summary | None:
    """Summarize the latest command if it is a write or a read. Return None if it has a row in the impact table."""
    run = picture.run
    session = run.session
    if not session.interventions or not session.interventions[-1].is_request or not session.answers.requests:
        return None
    request_id, ask = next(reversed(session.answers.requests.items()))
    services = picture.view.cost_table_services
    responses = picture.view.client_panel.responses(run)
    rows = responses.all_rows()
    if rows and any(response.number == len(session.answers.requests) - 1 for response in rows[-1].responses.values()):
        together = [row for row in rows if (row.sent_at, row.written) == (rows[-1].sent_at, rows[-1].written)]
        return _of_panel_rows(canvas, picture, together)

    if ask.service not in services or _belongs_to_step(picture, ask):
        return None
    # The first screen needs nothing of the captions.
    from playground.narration import Naming, answer_words, command_clause

    name = command_clause(replace(ask, service=None), Naming(()))
    text, tone = answer_words(ask, session.answers.outcome(request_id), session.system(ask.service))
    return _Summary([visible(name)], [_Effect(ask.service, (visible(text),), tone_color(canvas, tone), weight=0)])


def is_last_row_latest(picture: Picture) -> bool:
    """Return whether the impact table's last row has the latest command, as opposed to a later write or read."""
    session = picture.run.session
    if not session.interventions[-1].is_request or not session.answers.requests:
        return True
    return _belongs_to_step(picture, next(reversed(session.answers.requests.values())))


def _belongs_to_step(picture: Picture, ask: Ask) -> bool:
    """Return whether the latest command, which sent this request, is part of the impact table's last row."""
    commands = picture.run.session.interventions
    steps = picture.costs()
    if not steps:
        return False
    # The row of a new or removed node omits the reassignments that come with it. Unlike a write, they name nodes.
    is_follow_up = commands[-1].at == steps[-1].time.start and bool(nodes_of(ask.request))
    return is_follow_up or len(commands) - 1 in steps[-1].commands


def _of_panel_rows(canvas: Canvas, picture: Picture, rows: Sequence[Row]) -> _Summary:
    """Summarize the requests of one key press in the client panel. A read comes from two clients."""
    clients = listed(list(dict.fromkeys(row.client for row in rows)))
    written = rows[-1].written
    names = [f"read by {clients}", "read"]
    if written is not None:
        names = [visible(f"write of {written} by {clients}"), visible(f"put {written}")]

    effects: dict[_Effect, None] = {}
    for service in picture.view.cost_table_services:
        responses = [row.responses[service] for row in rows if service in row.responses]
        for response in sorted(responses, key=lambda response: -response.verdict):
            color = tone_color(canvas, TONES[response.verdict])
            effects[_Effect(service, cell_wordings(response, picture.run.now), color, response.verdict)] = None
    return _Summary(names, list(effects))

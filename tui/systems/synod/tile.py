"""The synod's picture: the proposers with their tallies, and what each acceptor has promised, accepted and learned."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from algorithms.ballots import NO_BALLOT, Ballot, why_broken
from algorithms.machine import counted
from algorithms.synod import rules
from algorithms.synod.messages import AcceptorState
from algorithms.synod.view import SynodView
from playground.io import visible
from playground.systems.synod import SynodLog, SynodState
from playground.text import listed
from tui.drawing.canvas import Canvas
from tui.drawing.flow import Flow
from tui.drawing.paper import clip
from tui.drawing.theme import ink
from tui.frame.scene import Flight, Scene
from tui.systems.synod.cards import MOST_ROWS, graph_of_cards
from tui.tiles.election import Reasons, refusals_of, refusing
from tui.tiles.graph import Graph, Spoke, draw_graph, fits
from tui.tiles.member import Member, Tally, candidate, draw_rows, rows_of
from tui.tiles.replicas import draw_list, draw_with_graph

BALLOT = 9
"""Columns for a ballot."""

NOTES = 5
"""Rows for the notes."""

LADDER = 8
"""The latest ballots that are listed."""

REASONS: Reasons = {rules.P1A: ("has {promised}", "it has promised ballot {promised}")}


def draw_tile(canvas: Canvas, scene: Scene) -> None:
    state = scene.state
    assert isinstance(state, SynodState), f"{scene.spec.name} is a synod with the state of another kind."
    middle = canvas.part(0, (canvas.height - MOST_ROWS) // 2, canvas.width, MOST_ROWS)
    if not scene.shows("table") and fits(scene, middle.width, middle.height - 1):
        draw_graph(middle, scene, graph_of_cards(scene, state))
        return
    views = state.views
    refusals = refusals_of(scene, (), REASONS)
    promised = {name: REASONS[rules.P1A][0].format(promised=view.promised) for name, view in views.items()}
    refusals = {name: rejection for name, rejection in refusals.items() if rejection.brief == promised.get(name)}
    members = [refusing(_member(canvas, views, name), refusals) for name in scene.moment.servers]
    spokes = [Spoke(name, member.name, True) for member in members if member.tally for name in member.tally.granted]
    graph = Graph(members, spokes, _words, has_mesh=True)
    servers = len(members)

    def draw_panel(panel: Canvas) -> None:
        left = max(map(len, scene.moment.servers)) + 1
        panel.fitted(left, 0, f"{'promised':<{BALLOT}} accepted")
        table = panel.part(0, 1, panel.width, panel.height)
        draw_rows(table, scene, lambda row, name: _acceptor(row, state, name, with_promise=True))
        if scene.shows("notes"):
            _notes(Flow(table.part(0, len(rows_of(scene, table.height)) + 1, table.width, table.height)), scene, state)

    note_rows = NOTES if scene.shows("notes") else 0
    if not draw_with_graph(canvas, scene, graph, draw_panel, servers + 1, servers + 1 + note_rows):
        draw_list(canvas, scene, graph, "accepted", lambda row, name: _acceptor(row, state, name, False))


def _member(canvas: Canvas, views: Mapping[str, SynodView], name: str) -> Member:
    if name not in views:
        return Member(name, "stopped" if canvas.is_up(name) else "down")
    view = views[name]
    if view.phase in ("prepare", "accept"):
        is_first = view.phase == "prepare"
        granted, needed = (view.promises, view.quorums.phase_1) if is_first else (view.accepts, view.quorums.phase_2)
        tally = Tally(
            granted,
            tuple(acceptor for acceptor in view.refusals if acceptor not in granted),
            len(view.acceptors),
            needed,
        )
        member = candidate(
            canvas, name, f"{len(granted)}/{tally.voters} {'promises' if is_first else 'accepts'}", tally
        )
        return member._replace(badge=str(view.ballot), meaning="a proposer")
    if view.chosen is not None:
        return Member(name, f"knows {clip(visible(view.chosen), 8)}", loud=True)
    return Member(
        name, "backs off" if view.phase == "waiting" else "acceptor" if name in view.acceptors else "non-voter"
    )


def _words(flight: Flight) -> str:
    return visible(flight.words.partition(",")[0].replace("accept? ", "").replace("accepted ", ""))


def _ballot(row: Canvas, x: int, ballot: Ballot) -> None:
    if ballot == NO_BALLOT:
        row.text(x, 0, row.look.glyphs.missing, row.colors.faint)
    else:
        row.text(x, 0, str(ballot), row.color_of(ballot.proposer))
        row.explain(str(ballot), row.colors.text, "a ballot: its round and its proposer")


def _acceptor(row: Canvas, state: SynodState, name: str, with_promise: bool) -> None:
    own = state.acceptors.get(name, AcceptorState())
    if with_promise:
        _ballot(row, 0, own.promised)
    x = BALLOT + 1 if with_promise else 0
    if own.value is None:
        _ballot(row, x, NO_BALLOT)
        return
    style = ink(row.colors.ink, row.color_of(own.accepted.proposer), bold=True)
    x = row.put(x, 0, f" {clip(visible(own.value), 12)} ", style)
    if x + len(f" in {own.accepted}") <= row.width:
        _ballot(row, row.text(x, 0, " in "), own.accepted)
        x += len(f" in {own.accepted}")
    is_durable = name in state.votes.get((own.accepted, own.value), ())
    where = ", not on disk" if not is_durable else ", on its disk" if name not in state.views else ""
    if x + len(where) <= row.width:
        row.text(x, 0, where)


def _notes(flow: Flow, scene: Scene, state: SynodState) -> None:
    """What the proposers want, what is missing for a choice, and the latest ballots."""
    colors = flow.canvas.colors
    log = scene.log
    for sentence in synod_sentences(state):
        if flow.line(2).rows_left > len(sentence) // max(1, flow.canvas.width - 6):
            flow.say(visible(sentence), colors.text)
    if isinstance(log, SynodLog) and log.begun > 1:
        flow.gap().line(2).say("Ballots:" if log.begun <= LADDER else "Ballots: …")
        for ballot in list(log.ballots)[-LADDER:]:
            flow.say(str(ballot), flow.canvas.color_of(ballot.proposer))


def synod_sentences(state: SynodState) -> Iterator[str]:
    """What the tile's own sentence leaves out, the most important first."""
    views = [*state.views.values()]
    chosen = state.chosen
    if len(chosen) > 1:
        yield f"Agreement is violated: {listed(chosen)} are {'all' if chosen[2:] else 'both'} chosen."
    elif chosen and not state.is_forgotten:
        if why_broken(len(state.voters or state.servers.names), state.quorums):
            yield "These quorums need not overlap, so a later ballot can choose another value."
        elif sum(len(names) for (_, value), names in state.votes.items() if value in chosen) >= state.quorums.phase_2:
            yield f"With intact disks, later ballots can only choose {chosen[0]}."
        if late := [view.name for view in views if view.chosen is None]:
            yield f"{listed(late)} {'does' if len(late) == 1 else 'do'} not know that it is chosen."
    yield from _proposals(views)
    highest = max(state.acceptors.values(), key=lambda acceptor: acceptor.accepted)
    if not chosen and highest.value is not None:
        yield f"A proposer must adopt {highest.value} if a promise reports it."
    promises = counted(state.quorums.phase_1, "promise")
    accepts = counted(state.quorums.phase_2, "acceptor")
    yield f"It takes {promises} to propose, and {accepts} to choose."


def _proposals(views: Sequence[SynodView]) -> Iterator[str]:
    for view in views:
        if view.phase == "prepare":
            lacks = counted(view.quorums.phase_1 - len(view.promises), "more promise")
            yield f"{view.name} needs {lacks} of {view.ballot} before it may propose."
        elif view.phase == "accept":
            adopted = "" if view.wanted in (None, view.proposing) else f", which it adopted in place of {view.wanted}"
            yield f"{view.name} proposes {view.proposing} in {view.ballot}{adopted}."

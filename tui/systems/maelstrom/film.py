"""The picture of each step of a found run. It is made from the story alone: nothing is replayed, and no code runs."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from rich.cells import cell_len

from playground.cluster import Recording, Session, arrange
from playground.experiments import Attributes, FailureDescription, Timers, ToldStep
from playground.io import visible
from playground.usercode.hosts.maelstrom import (
    SERVICES_NODE,
    LogTail,
    Portrait,
    hosted,
    portrait_of,
    settings_of,
    title_of,
)
from tui.drawing.canvas import Canvas, Machine
from tui.drawing.glyphs import Kind
from tui.drawing.theme import ink
from tui.frame.moment import Aim, Moment
from tui.frame.scene import Flight, Memory, Scene
from tui.frame.screen_time import ScreenTime
from tui.systems.maelstrom.messages import kind_of
from tui.systems.own_servers import ShownCluster, ShownServer, draw_cluster
from tui.tiles.member import Member
from tui.tiles.traffic import UNSPOKEN

LEAVING = 0.35
"""How far a message has come in the step that sends it."""
WAITING = 0.5
"""How far it has come in the steps that it sits out."""
ARRIVING = 0.9
"""How far it has come in the step that delivers it."""
REMARKS = {"fire": "times out", "restart": "RESTARTS", "stall": "disk stalls"}
"""What stands below a server, by the kind of its step."""


class ShownMessage(NamedTuple):
    """A message in one picture. Its `mark` is `late`, `duplicate`, `lost`, `delayed` or empty."""

    source: str
    target: str
    type_name: str
    progress: float
    mark: str


class Stage:
    """The pictures of one story. Picture 0 is the start, and picture N follows the Nth step."""

    def __init__(self, told: FailureDescription, recording: Recording) -> None:
        spec = recording.spec
        self._told = told
        self._service = hosted(spec)
        self._workload = settings_of(spec).workload
        self._session = Session(spec, recording.seed)  # It stays at time 0. The shared parts of a tile need one.
        self.title = title_of(settings_of(spec).node)
        ends = (name for step in told.steps for name in (step.source, *(target for target, _, _ in step.sent)) if name)
        self._clients = tuple(sorted({self._place_of(name) for name in ends} - {*spec.nodes}))
        servers = {name: Machine(name, hue) for hue, name in enumerate(spec.nodes)}
        self.machines = servers | {name: Machine(name, None) for name in self._clients}

    def _place_of(self, name: str) -> str:
        """The shared services, such as lin-kv, live on one machine."""
        spec = self._session.spec
        return name if name in (*spec.nodes, *spec.clients) else SERVICES_NODE

    def draw(self, canvas: Canvas, number: int) -> None:
        """The servers after this step, above a list of its messages."""
        spec = self._session.spec
        rows = 1 if canvas.height < 16 else 2
        messages = self._messages(number)
        flights = [self._flight(message) for message in messages if message.source != message.target]
        moment = Moment(self._session.world, Aim(self._service.name, "", spec.clients), {}, {})
        topology = arrange(spec.nodes, self._clients, frozenset())
        scene = Scene(self._session, moment, self._service, topology, ScreenTime(), Memory(), lambda: flights)
        draw_cluster(canvas.part(0, 0, canvas.width, canvas.height - rows), scene, self._cluster(number))
        below = canvas.part(0, canvas.height - rows, canvas.width, rows)
        _list_messages(below, messages)
        if number and self._told.steps[number - 1].kind == "calm":
            below.fitted(0, 0, "These are the servers as they were when the faults ended.")

    def _cluster(self, number: int) -> ShownCluster:
        told = self._told
        steps = self._told.steps[:number]
        servers = {name: self._server(name, steps) for name in told.servers}
        logs = (self._portrait(attributes).log for attributes in told.start.values())
        authors = {step.term: step.node for step in steps if step.role == "leader" and step.term is not None}
        now = steps[-1].at if steps else 0
        clients = [Member(name) for name in self._clients]
        return ShownCluster(servers, now, next(filter(None, logs), LogTail()), authors, clients)

    def _server(self, name: str, steps: Sequence[ToldStep]) -> ShownServer:
        """The server after these steps. What the last one has changed stands out."""
        own = [step for step in steps if step.node == name]
        states = [self._told.start.get(name, {}), *(step.attributes for step in own)]
        portrait = self._portrait(states[-1])
        if not own:
            return ShownServer(portrait.phase, None, portrait, _own(self._told.start_timers.get(name, {})), {})
        last = own[-1]
        shown = ShownServer(visible(last.role), last.term, portrait, _own(last.timers), {})
        if last is not steps[-1]:
            return shown
        before = self._portrait(states[-2]).values
        replaced = {title: before.get(title, "") for title, now in portrait.values.items() if now != before.get(title)}
        return shown._replace(replaced=replaced, remark=REMARKS.get(last.kind, ""))

    def _portrait(self, attributes: Attributes) -> Portrait:
        return portrait_of(attributes, self._workload, are_told=True)

    def _messages(self, number: int) -> list[ShownMessage]:
        """What the step gets and sends, and what a later step will get late."""
        if not number:
            return []
        steps = self._told.steps
        found = []
        step = steps[number - 1]
        if step.source:
            mark = "duplicate" if step.mark == "copy" else step.mark
            found.append(ShownMessage(step.source, step.node, step.message_type, ARRIVING, mark))
        for target, type_name, fate in step.sent:
            found.append(ShownMessage(step.node, target, type_name, 1.0 if fate else LEAVING, fate))
        for later in steps[number:]:
            if later.mark == "late" and later.sent_in < step.number:
                found.append(ShownMessage(later.source, later.node, later.message_type, WAITING, "delayed"))
        return found

    def _flight(self, message: ShownMessage) -> Flight:
        """Every message has words here, whatever its kind."""
        kind = kind_of(message.type_name, {})
        words = visible(f"{message.mark.upper()} {message.type_name}".strip())
        source = self._place_of(message.source)
        target = self._place_of(message.target)
        kind = Kind.OTHER if kind in UNSPOKEN else kind
        return Flight(source, target, kind, message.progress, lost=message.mark == "lost", words=words)


def _own(timers: Timers) -> Timers:
    """The timers of the user's code. Those of the server's host have names in parentheses."""
    return {name: timer for name, timer in timers.items() if not name.startswith("(")}


def _list_messages(canvas: Canvas, messages: list[ShownMessage]) -> None:
    """The graph may have no room for their words. Those with a mark come first, so that they are never cut off."""
    colors = canvas.colors
    x = 0
    y = 0
    grounds = {"lost": colors.vermilion, "late": colors.gold, "duplicate": colors.pink}
    targets: dict[tuple[str, str, str], list[str]] = {}
    for message in sorted(messages, key=lambda message: message.mark not in grounds):
        targets.setdefault((message.source, message.type_name, message.mark), []).append(message.target)
    for (source, type_name, mark), names in targets.items():
        words = visible(f"{source} → {' '.join(names)} {type_name}")
        badge = mark and f" {visible(mark).upper()} "
        if x and x + cell_len(badge + words) + 1 > canvas.width:
            x, y = 0, y + 1
        if badge:
            x = canvas.put(x, y, badge, ink(colors.ink, grounds.get(mark, colors.dim), bold=True)) + 1
        x = canvas.fitted(x, y, words, colors.text) + 3

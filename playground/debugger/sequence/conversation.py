"""The sequence diagram of a lesson: it has chosen columns, and grows with the run."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from nodes.faults import FireTimer
from playground.cluster import Recording
from playground.debugger.sequence.arranging import arranged, everything
from playground.debugger.sequence.events import EventLayout
from playground.debugger.sequence.layout import Column, Layout
from playground.debugger.sequence.rows import Choice, Mark, Marks, Messages, Row, SequenceDiagram, Stretch, speech_of
from playground.debugger.sequence.selection import ColumnValue, Selection
from playground.debugger.sequence.spread import MOST_SPREAD, SpreadLayout
from playground.debugger.why import Flight, Graph, is_routine
from playground.io import brief, visible

LONGEST_READING = 60


class Conversation:
    """What is said after the `beginning` of a run, without routine.

    Each of the `names` gets a column. A service stands for all its servers that have none of their own, and what these
    say to each other or note is left out. Without names, everyone who takes part has one. `service` is the one whose
    messages are drawn if none is named; empty for all.
    """

    def __init__(
        self, beginning: Recording, names: Sequence[str] = (), service: str = "", selection: Selection | None = None
    ) -> None:
        self.selection = selection or Selection()
        self._beginning = beginning
        self._names = names
        self._grouped = [service_spec.name for service_spec in beginning.spec.services if service_spec.name in names]
        self._only = " ".join(self._grouped) or service
        self._graph: Graph | None = None
        self._first = 0
        """The number of the first point after the beginning."""
        self._diagram: SequenceDiagram | None = None
        self._values: dict[ColumnValue, object] = {}
        self._changes: list[Mark] = []
        """The latest value of each reading, and a mark for each that it has had."""

    def selecting(self, selection: Selection) -> Conversation:
        """The same conversation, drawn in another way."""
        return Conversation(self._beginning, self._names, self._only, selection)

    def layout(self, recording: Recording, width: int) -> Layout:
        """The diagram up to the end of this recording, for so many cells."""
        if self._diagram is None or self._diagram.stretch.graph.recording != recording:
            self._diagram = self._arranged(self._played(recording))
        diagram = self._diagram
        columns = self.columns(diagram.stretch.graph.nodes)
        if self.selection.clocks:
            everyone = [Column(node, (node,)) for node in diagram.stretch.graph.nodes]
            return EventLayout(diagram, width, columns or everyone, self.selection.clocks)
        kind = SpreadLayout if 0 < len(columns) <= MOST_SPREAD else Layout
        return kind(diagram, width, columns)

    def _played(self, recording: Recording) -> Graph:
        """The graph goes on from where it was, unless the reader has gone back."""
        graph = self._graph
        if graph is None or not _continues(recording, graph.recording):
            graph = Graph.of(self._beginning if _continues(recording, self._beginning) else recording)
            self._first = len(graph.points) if self._beginning.until else 0
            self._values = {}
            self._changes = []
            self._read(graph, graph.recording.until)
        graph.recording = recording
        for point in graph.play():
            self._read(graph, point.at)
        self._graph = graph
        return graph

    def _read(self, graph: Graph, at: int) -> None:
        """Mark the readings that have changed, as if the latest turn had been in their column."""
        for reading in self.selection.readings:
            value = reading.read(graph.session)
            if value not in (None, "", self._values.get(reading)):
                columns = self.columns(graph.nodes)
                nodes = (node for column in columns if column.name == reading.column for node in column.nodes)
                latest = next(point for point in reversed(graph.points) if point.turn)
                point = replace(latest, number=len(graph.points) - 1, at=at, node=next(nodes, reading.column))
                self._changes.append(Mark(point, brief(visible(f"{reading.label} {value}".strip()), LONGEST_READING)))
            self._values[reading] = value

    def columns(self, nodes: Iterable[str]) -> list[Column]:
        """The named columns, in a cluster of these nodes."""
        servers = (node for node in nodes if node not in self._beginning.spec.clients)
        others = tuple(server for server in servers if server not in self._names)
        return [Column(name, others if name in self._grouped else (name,)) for name in self._names]

    def _arranged(self, graph: Graph) -> SequenceDiagram:
        stretch = Stretch(graph, self._beginning.until, graph.recording.until, self._only)
        columns = self.columns(graph.nodes) or [Column(node, (node,)) for node in graph.nodes]
        column_of = {node: column.name for column in columns for node in column.nodes}
        whole = everything(stretch)
        flights = set()
        for flight in whole.flights:
            ends = {column_of.get(flight.sender.node), column_of.get(flight.target)}
            if len(ends) == 2 and None not in ends and flight.sender.number >= self._first and self._draws(flight):
                flights.add(flight)
        changes = [change for change in self._changes if change.point.node in column_of]
        choice = Choice(flights, [*self._marks(whole.marks, column_of), *changes])
        # With clocks, a message has a row for each of its ends.
        diagram = arranged(stretch, choice, has_folds=False, shows_waits=not self.selection.clocks)
        for row in diagram.rows:
            self._reword(row)
        return diagram

    def _draws(self, flight: Flight) -> bool:
        if self.selection.drawn:
            return self.selection.of_message(flight.message) is not None
        return not _is_routine(flight)

    def _reword(self, row: Row) -> None:
        if isinstance(row, Messages):
            row.words = self.selection.of_message(row.arrows[0].flight.message) or ""
        elif isinstance(row, Marks) and row.point.turn is not None:
            mark = row.marks[0]
            row.words = mark.text if mark.note is None else self.selection.of_note(mark.note) or ""

    def _marks(self, marks: list[Mark], column_of: dict[str, str]) -> Iterator[Mark]:
        """Faults, and the notes of nodes with a column of their own. A request has its arrow.

        A lesson that names what to draw gets those notes, and no faults of links or fired timers: the arrows show
        what these do.
        """
        for mark in marks:
            point = mark.point
            note = mark.note
            if point.number < self._first or (point.is_boot and point.at <= 0):
                continue
            if note is None:
                is_timer = any(type(fault) is FireTimer for fault in point.faults)
                is_node_fault = point.node in column_of and not is_timer
                is_drawn = point.turn is None and (is_node_fault or not self.selection.drawn)
            elif self.selection.drawn:
                is_drawn = point.node in column_of and self.selection.of_note(note) is not None
            else:
                is_drawn = column_of.get(point.node) == point.node and not is_routine(point, note)
            if is_drawn:
                yield mark


def _continues(recording: Recording, earlier: Recording) -> bool:
    known = len(earlier.interventions)
    if recording.interventions[:known] != earlier.interventions:
        return False
    return all(
        at >= earlier.until
        for at in (recording.until, *(intervention.at for intervention in recording.interventions[known:]))
    )


def _is_routine(flight: Flight) -> bool:
    """An answer is as routine as its question."""
    speech = speech_of(flight)
    question = flight.sender.received
    if question is not None and speech.is_answer(flight.message) and not speech.is_routine(question.message):
        return False
    return speech.is_routine(flight.message)

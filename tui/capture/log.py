"""What the screen remembers of a run, for the event log, the timeline and the charts.

`ScreenLog` is the playground's event log with what only a screen needs. It keeps a bounded amount. Pictures read what
they need from it; nothing is sent to the screen event by event.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable
from itertools import islice

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.faults import Kill, Pause, PowerLoss
from nodes.observation import Crashed, Injected, Lost, Observation, Turn
from nodes.world import World
from playground.runs.commands.no_effect import is_void
from playground.session.events.log import EventLog, join
from playground.session.events.log_line import LogLine, Sort
from playground.session.events.selection import Selection
from playground.session.events.sentences import is_routine
from playground.session.spec import ServiceSpec, Spec
from tui.capture.changes import Changes
from tui.capture.log_excerpt import LogExcerpt
from tui.systems.registry import display_of

MAX_LINES = 5_000
MAX_MARKS = 400
MAX_LOST = 100
SHOWN = 500
"""Lines that can be scrolled through."""


class ScreenLog(EventLog):
    """The event log, with the marks, losses and last turns that pictures need.

    Add it to a world before time 0, with `world.add_observer`. `services` and `clients` are the cluster's.
    The `busy` services have a workload.
    """

    def __init__(
        self, services: Iterable[ServiceSpec], clients: tuple[str, ...] = (), busy: tuple[str, ...] = ()
    ) -> None:
        services = tuple(services)
        super().__init__(services, MAX_LINES)
        self.displays = {service.name: display_of(service.kind) for service in services}
        """How each service is shown, by its name."""
        self.marks: deque[tuple[int, Sort, str]] = deque(maxlen=MAX_MARKS)
        """Important events: when, of which sort, and in which service (empty for none)."""
        self.lost: deque[Lost] = deque(maxlen=MAX_LOST)
        self.stopped_at: dict[str, int] = {}
        """By node: when it last went down or was paused."""
        self.last_turns: dict[tuple[str, str], Turn] = {}
        """By node and service."""
        self.world: World | None = None
        """Set it, so that a fault which changes nothing gets no line and no mark."""
        self.changes = Changes(self.displays, busy)
        self._under_load = {name: self.services[name].routine_under_load for name in busy}
        self._shown: LogExcerpt | None = None

    @classmethod
    def of(cls, spec: Spec) -> ScreenLog:
        """The log of a whole cluster."""
        return cls(
            spec.services, spec.clients, tuple(service.name for service in spec.services if spec.work(service.name))
        )

    def __call__(self, seen: Observation) -> None:
        self.changes.observe(seen)
        if type(seen) is Turn:
            self.last_turns[seen.node, seen.service] = seen
            self._turn(seen)
        elif not (type(seen) is Injected and self.world and is_void(seen.fault, self.world)):
            self._rare(seen)

    def _rare(self, seen: Observation) -> None:
        fault = getattr(seen, "fault", None)
        if isinstance(seen, Crashed):
            self.stopped_at[seen.node] = seen.at
        elif isinstance(fault, Kill | PowerLoss | Pause) and self.world and self.world.node(fault.node).up:
            self.stopped_at[fault.node] = seen.at
        super()._rare(seen)

    def _lose(self, lost: Lost) -> None:
        """The pictures show each loss for a moment."""
        self.lost.append(lost)
        super()._lose(lost)

    def message_words(self, service: str, message: Record) -> str:
        """As the system's display calls it."""
        return self.displays[service].words(message)

    def is_quiet(self, service: str, message: Record) -> bool:
        """Whether the message is periodic, so that time need not slow down for it."""
        return self.displays[service].is_quiet(message)

    def marks_of(self, service: str) -> tuple[tuple[int, Sort], ...]:
        """Important events of this service, and all faults of nodes and links."""
        return tuple((at, sort) for at, sort, whose in self.marks if not whose or whose == service)

    def add(self, line: LogLine) -> None:
        """Add a note to a recent line that can hold it, else as a new line."""
        self._shown = None
        if self._is_workload(line):
            line = replace(line, sort=Sort.NOTE)  # As a client's line, it would take in a refusal and hide it.
        if join(self.lines, line):
            return
        super().add(line)
        if line.loud and (not self.marks or self.marks[-1] != (line.at, line.sort, line.service)):
            self.marks.append((line.at, line.sort, line.service))

    def _is_workload(self, line: LogLine) -> bool:
        """Whether the line only tells that a service under load does its usual work."""
        return line.words is not None and line.words.rule in self._under_load.get(line.service, ())

    # ------------------------------------------------------------ looking

    def log_excerpt(self, filter: str = "", service: str = "", routine: bool = False) -> LogExcerpt:
        """The latest lines that match `filter`; with `service`, only its own and the faults.

        Routine is left out, unless `routine` or the words of the filter ask for it. The same object is
        returned while nothing is new.
        """
        shown = self._shown
        asked = (self.total, filter, service, routine)
        if shown is None or (shown.total, shown.filter, shown.service, shown.routine) != asked:
            lines = (line for line in reversed(self.lines) if not service or line.service in ("", service))
            matches = self._selection(filter) if filter else None
            if matches is not None:
                lines = (line for line in lines if matches(line))
            if not routine and not (matches and matches.others):
                lines = (line for line in lines if not is_routine(line) and not self._is_workload(line))
            shown = self._shown = LogExcerpt(tuple(islice(lines, SHOWN))[::-1], *asked)
        return shown

    def _selection(self, text: str) -> Selection:
        """As `--only` on the command line, except that names and `-words` need no commas between them."""
        nodes = {node for node, _ in self.last_turns}
        words = []
        for part in text.split(","):
            names = [word for word in part.split() if word in nodes or word in self.services or word[0] == "-"]
            words += [*names, " ".join(word for word in part.split() if word not in names)]
        return Selection(words, self.services, nodes)

"""The dashboard's record of a run, from which it draws the event log, the timeline and the charts.

`ScreenLog` extends the playground's `EventLog` with what only the dashboard needs: the *marks* (important events) on
the timeline, recently lost messages, and the last *turn* (one event handled by one state machine) of each state
machine.

The log observes the simulated world and keeps a bounded amount of data. It pushes nothing to the screen: the drawing
code reads what it needs when it paints a frame.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Iterator
from itertools import islice

from msgspec.structs import replace

from algorithms.machine import Asked, Record
from nodes.faults import Kill, Pause, PowerLoss
from nodes.observation import Crashed, Injected, Lost, Observation, Turn
from nodes.world import World
from playground.cluster import Session, changes_nothing
from playground.cluster.event_log import EventLog, Selection, is_routine, join
from playground.live_report import RunArchive
from playground.model import LogLine, ServiceSpec, Sort, Spec
from tui.capture.changes import Changes
from tui.capture.log_excerpt import LogExcerpt
from tui.capture.sent_requests import SentRequests
from tui.capture.write_tracer import WriteTracer
from tui.systems.registry import display_of

MAX_LINES = 5_000
"""The number of log lines that are kept."""
MAX_MARKS = 400
"""The number of timeline marks that are kept."""
MAX_LOST = 100
"""The number of lost messages that are kept."""
SHOWN = 500
"""The most lines in an excerpt, and so the most that the user can scroll through."""


class ScreenLog(EventLog):
    """An event log that also keeps timeline marks, lost messages and each state machine's last turn.

    Add it to a world before time 0, with `world.add_observer`. `services` and `clients` are those of the cluster, and
    `busy` names the services that have a workload.

    From `EventLog` it inherits `lines` (the latest lines), `total` (the number of lines ever appended) and `services`
    (each service's rules and state for logging, by name). The base class turns observations into lines in `_turn`,
    `_rare` (anything but a turn) and `_lose` (a lost message), and passes each new line to `add`.

    Keyframes, the snapshots for time travel, pickle the log along with the world.
    """

    def __init__(
        self, services: Iterable[ServiceSpec], clients: tuple[str, ...] = (), busy: tuple[str, ...] = ()
    ) -> None:
        services = tuple(services)
        super().__init__(services, MAX_LINES)
        self.displays = {service.name: display_of(service.kind) for service in services}
        """How each service is shown, by its name."""
        self.marks: deque[tuple[int, Sort, str]] = deque(maxlen=MAX_MARKS)
        """The time, sort (category) and service of the latest important events. A fault has no service ("")."""
        self.lost: deque[Lost] = deque(maxlen=MAX_LOST)
        """The most recently lost messages, oldest first."""
        self.stopped_at: dict[str, int] = {}
        """When each node last went down or was paused (microseconds)."""
        self.last_turns: dict[tuple[str, str], Turn] = {}
        """The latest turn of each state machine, by node and service."""
        self.world: World | None = None
        """The observed world. Once the owner sets it, a fault that changes nothing gets no line and no mark."""
        self.changes = Changes(self.displays, busy)
        """The latest change in each service, for stepping forwards and backwards."""
        self.sent = SentRequests(clients)
        """The circumstances of the requests that commands have sent, for the client panel."""
        self.tracer = WriteTracer({service.name: service.kind for service in services}, clients)
        """What has become of the user's writes in the replicated logs."""

        self.archive: RunArchive | None = None
        """What a recording stores of the run. Without it, saving has to replay the run."""

        self._workload_rules = {name: self.services[name].routine_under_load for name in busy}
        """For each busy service, the log rules that describe its normal work under load."""
        self._cached_excerpt: LogExcerpt | None = None

    @classmethod
    def of(cls, spec: Spec, is_archived: bool = False) -> ScreenLog:
        """Create the log for all services of a cluster. A run that the user may save `is_archived`."""
        busy = tuple(service.name for service in spec.services if spec.work(service.name))
        log = cls(spec.services, spec.clients, busy)
        if is_archived:
            log.archive = RunArchive(spec)
        return log

    def follow(self, session: Session) -> None:
        """Take the world and the commands of the session that is being observed."""
        self.world = session.world
        if self.archive is not None:
            self.archive.follow(session)

    def __call__(self, seen: Observation) -> None:
        """Record one observation of the world."""
        if self.archive is not None:
            self.archive(seen)
        self.changes.observe(seen)
        if type(seen) is Turn:
            self.last_turns[seen.node, seen.service] = seen
            self._turn(seen)
            is_request = type(seen.event) is Asked
            if is_request or self.sent.pending:
                self.sent.observe(seen, self.world)
            if (is_request or seen.service in self.tracer.open_services) and self.world is not None:
                self.tracer.observe(seen, self.world)
            return

        is_fault_without_effect = type(seen) is Injected and self.world and changes_nothing(seen.fault, self.world)
        if not is_fault_without_effect:
            self._rare(seen)

    def _rare(self, seen: Observation) -> None:
        """Record an observation other than a turn, and note the time if it stops a node."""
        fault = seen.fault if isinstance(seen, Injected) else None
        if isinstance(seen, Crashed):
            self.stopped_at[seen.node] = seen.at
        elif isinstance(fault, Kill | PowerLoss | Pause) and self.world and self.world.node(fault.node).up:
            self.stopped_at[fault.node] = seen.at  # A node that is already down keeps its earlier time.
        super()._rare(seen)

    def _lose(self, lost: Lost) -> None:
        """Record a lost message, and keep it so that the dashboard can animate the loss."""
        self.lost.append(lost)
        super()._lose(lost)

    def message_words(self, service: str, message: Record) -> str:
        """Return the label that the service's display gives a message."""
        return self.displays[service].words(message)

    def is_quiet(self, service: str, message: Record) -> bool:
        """Return whether a message is periodic, so that time need not slow down for it."""
        return self.displays[service].is_quiet(message)

    def marks_of(self, service: str) -> tuple[tuple[int, Sort], ...]:
        """Return the time and sort of the service's important events, and of all node and link faults."""
        return tuple((at, sort) for at, sort, owner in self.marks if not owner or owner == service)

    def add(self, line: LogLine) -> None:
        """Merge a line into a recent one if possible. Otherwise append it, with a mark if it is important."""
        self._cached_excerpt = None
        if self._is_workload(line):
            # `join` merges a node's consecutive `Sort.CLIENT` lines. A rejection that was merged into this line would
            # be hidden along with it, so give it another sort.
            line = replace(line, sort=Sort.NOTE)
        was_merged = join(self.lines, line)
        if was_merged:
            return

        super().add(line)
        is_important = line.loud
        if is_important:
            mark = (line.at, line.sort, line.service)
            if not self.marks or self.marks[-1] != mark:
                self.marks.append(mark)

    def _is_workload(self, line: LogLine) -> bool:
        """Return whether the line only reports the normal work of a service under load."""
        return line.words is not None and line.words.rule in self._workload_rules.get(line.service, ())

    # ------------------------------------------------------------ excerpts

    def log_excerpt(self, filter: str = "", service: str = "", routine: bool = False) -> LogExcerpt:
        """Return the latest lines that match `filter`, oldest first.

        With `service`, only that service's lines and the faults are included. Routine lines are omitted, unless
        `routine` is set or the filter searches for text. The same object is returned until the log or the arguments
        change.
        """
        query = (self.total, filter, service, routine)
        cached = self._cached_excerpt
        if cached is not None and (cached.total, cached.filter, cached.service, cached.routine) == query:
            return cached

        newest_first = tuple(islice(self._matching_lines(filter, service, routine), SHOWN))
        self._cached_excerpt = LogExcerpt(newest_first[::-1], *query)
        return self._cached_excerpt

    def _matching_lines(self, filter_text: str, service: str, includes_routine: bool) -> Iterator[LogLine]:
        """Return the lines for `log_excerpt`, newest first. The result is lazy, so older lines need not be examined."""
        lines = (line for line in reversed(self.lines) if not service or line.service in ("", service))
        if filter_text:
            selection = self._parse_filter(filter_text)
            lines = (line for line in lines if selection(line))
            if selection.others:  # These are the search terms that name no node or service.
                includes_routine = True
        if not includes_routine:
            lines = (line for line in lines if not is_routine(line) and not self._is_workload(line))
        return lines

    def _parse_filter(self, text: str) -> Selection:
        """Parse a filter as the `--only` option does, except that names and `-exclusions` need no commas between them.

        For example, "n1 -n2 lost vote" has the terms "n1", "-n2" and "lost vote".
        """
        nodes = {node for node, _ in self.last_turns}
        terms = []
        for part in text.split(","):
            phrase = []
            for word in part.split():
                if word in nodes or word in self.services or word.startswith("-"):
                    terms.append(word)
                else:
                    phrase.append(word)
            terms.append(" ".join(phrase))
        return Selection(terms, self.services, nodes)

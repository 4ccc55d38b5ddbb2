"""The script of a run as values: its setup, its commands with their answers, and what its steps showed."""

from collections.abc import Sequence
from enum import Enum, auto
from typing import NamedTuple

from algorithms.machine import Record
from playground.record.fault_spans import FaultSpan
from playground.system_api import Tone

COLUMNS = (
    "service", "no ok for", "reigns", "messages", "kB moved", "ok", "refused", "unknown", "p50", "p99",
)  # fmt: skip


class AnswerCaption(NamedTuple):
    """An answer in a few words. Answers with the same `gist` differ only in a `detail`, such as an offset."""

    gist: str
    detail: str = ""
    tone: Tone = "plain"

    @property
    def words(self) -> str:
        return f"{self.gist}, {self.detail}" if self.detail else self.gist


class StepKind(Enum):
    FAULT = auto()
    REPAIR = auto()
    REQUEST = auto()
    CONFIRMED = auto()
    SHOWN = auto()


class Reply(NamedTuple):
    """How a request has ended, in a few words, and how long that `took` (us)."""

    caption: AnswerCaption
    is_success: bool = True
    error: str = ""
    took: int = 0
    is_late: bool = False
    """Whether it came only after the last step, when all faults were healed."""
    service: str = ""
    """The one that was asked."""
    lists_records: bool = False
    """Whether the caption describes what a subscription has received."""

    @property
    def words(self) -> str:
        return self.caption.words

    @property
    def gist(self) -> str:
        """The words without a detail such as an offset."""
        return self.caption.gist


class Moment(NamedTuple):
    """One command or observation, at the true time `at` (us)."""

    at: int
    kind: StepKind
    text: str
    span: FaultSpan | None = None
    verb: str = ""
    sender: tuple[str | None, ...] = ()
    """The client and the service of a request."""
    reply: Reply | None = None
    further_failures: Sequence[Reply] = ()
    """If a change of members has failed in more services than that of the `reply`: one reply for each."""


class Account(NamedTuple):
    """`points` are the sentences of the `show` steps that state the scenario's result."""

    story: str
    points: Sequence[str]
    names: Sequence[str]
    """The nodes and services, which keep their spelling at the beginning of a sentence."""
    moments: Sequence[Moment]
    shown_checks: Sequence[str]


class RunSetup(Record, frozen=True):
    """The nodes, network and script of a run. Times are microseconds."""

    servers: tuple[str, ...]
    """The servers at the start."""
    zones: dict[str, tuple[str, ...]]
    """The servers and clients in each zone, including those that were added; empty if there are no zones."""
    latency: int
    """The typical one-way latency of a link."""
    latency_between_zones: int | None
    """The same for a link between two zones; None if it does not differ."""
    cluster: str
    """The preset and the real systems that it imitates, without advice; empty if there is no preset."""
    clients: tuple[str, ...]
    """The clients that run a workload."""
    rates: dict[str, float]
    """The requests per second that these clients send to each service with an open-loop workload."""
    question: str
    """The question in the first line of the script; empty if it has none."""
    script: str
    """A chaos script with the settings and steps of the run; empty for a scenario in TOML."""
    topics: tuple[str, ...] = ()
    """A description of each topic, if the script declares any."""


class ReportBlock(Record, frozen=True):
    """An optional table followed by lines, as of `at` (microseconds of the scenario)."""

    at: int
    label: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    lines: tuple[str, ...]
    answer: str = ""
    """A single value, with its unit."""
    number: float | None = None
    """The same value, if it is a number."""
    is_of_holdings: bool = False
    service: str = ""
    """The one whose holdings the table has."""
    summary: str = ""
    """A line for the timeline, which takes the place of a table of holdings in a brief report."""
    listing: tuple[str, ...] = ()
    """A one-line account of holdings as a heading and its clauses, for a view that has room for several lines."""

    @property
    def answers(self) -> list[str]:
        """For a block without a table: its lines without the label."""
        return [line.removeprefix(f"{self.label}: ") for line in self.lines]


class WalkBlock(ReportBlock, frozen=True):
    """The numbered steps of a followed command, as its `lines`."""


def traffic_rows(shown: Sequence[ReportBlock]) -> list[tuple[str, ...]]:
    """What the scoreboard among these blocks adds to the table of figures, with a column for each service."""
    return [
        (label, *(row[COLUMNS.index(column)] for row in block.rows))
        for block in shown
        if block.columns == COLUMNS
        for column, label in (("messages", "messages"), ("kB moved", "inter-server kB"))
    ]

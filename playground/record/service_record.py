"""One service's part of a record, and the values in which its metrics and findings are stated.

Times are microseconds.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from importlib import import_module
from typing import TYPE_CHECKING, NamedTuple

from algorithms.machine import Record
from playground.checks import CheckResult
from playground.health import SummaryValue
from playground.model import Spec
from playground.record.end_state import EndState
from playground.record.experience import Experience
from playground.record.figures import ServiceFigures
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.record.incidents.fault_index import FaultIndex
    from playground.record.incidents.group_record import GroupIncident, GroupRecord
    from playground.record.incidents.record import Incidents
    from playground.record.words.moves import Dated

# The labels that shared code knows. Any other label names a part of a service, such as a topic or a zone.
SERVICE = "service"
CLIENT = "client"
FAULT = "fault"
"""The fault as the script has it. A second fault with the same command also has the label `OCCURRENCE`."""
OCCURRENCE = "occurrence"
DURING = "during"
"""Marks a metric that covers only the requests during the faults."""

Labels = Mapping[str, str]


def part_in(labels: Labels) -> tuple[str, str] | None:
    """Return the kind and the name of the part of a service that these labels select, such as ("topic", "orders")."""
    parts = (item for item in labels.items() if item[0] not in (SERVICE, CLIENT, FAULT, OCCURRENCE, DURING))
    return next(parts, None)


class Metric(Record, frozen=True):
    """One number of a run. As in Prometheus, its `labels` define its scope, so a new scope needs no new type."""

    name: str
    labels: Labels
    value: float
    text: str
    """The value as it is displayed."""
    title: str
    """What a table calls the metric, without its scope."""
    is_lower_bound: bool = False
    """Whether what it measures had not ended."""
    whole: int = 0
    """For a count of some of a whole, as in "2 of 6": that whole."""
    is_notable: bool = True
    """Whether this value is a reason to display the metric. It is not if it only repeats another."""
    hides_zero: bool = False
    """Whether a comparison omits the metric if it is 0 in all runs."""

    @property
    def size(self) -> float:
        """What is compared and drawn. For a part it is the fraction, since runs can differ in the whole."""
        return self.value / self.whole if self.whole else self.value

    @property
    def is_partial(self) -> bool:
        """Whether it counts some of its `whole`, but not all."""
        return 0 < self.value < self.whole


class ServiceFinding(Record, frozen=True):
    """An impact on one service that every view of the run must state."""

    service: str
    kind: str
    """A few words that are the same in all runs with this impact, such as "stalled commits"."""
    text: str
    """One or more sentences."""
    metrics: tuple[str, ...] = ()
    """The metrics that together quantify it. A comparison that shows them can omit the `text`."""


class ServiceRecord(NamedTuple):
    """All that a run has recorded of one service."""

    name: str
    spec: Spec
    figures: ServiceFigures
    """Its `title` is that of the real system, if the service imitates one."""
    experience: Experience
    incidents: Incidents
    end: EndState
    checks: Sequence[CheckResult] = ()
    """Its own checks; empty for a run in progress."""
    since: int = 0
    """The start of the time that it covers."""

    @property
    def reporting(self) -> Reporting:
        """What its system adds to reports."""
        return reporting_of(self.spec, self.name)


def reporting_of(spec: Spec, service: str) -> Reporting:
    """Return what the system of a service adds to reports."""
    kind = next(own.kind for own in spec.services if own.name == service)
    module = system_of(kind).reporting
    return import_module(module).REPORTING if module else Reporting()


class Reporting:
    """The metrics, findings and summary rows that a system adds to those of every service. All views show them."""

    summarized: tuple[str, ...] = ()
    """The kinds of part that `summary` describes. Any other part with metrics gets a row that lists them."""
    key_metrics: Mapping[str, tuple[str, str, str]] = {}
    """By kind of part: the names of its metrics for outage, loss and worst delay, with which a report starts."""
    key_legend: str = ""
    """The sentences that explain those metrics."""

    def groups(self, experience: Experience, faults: FaultIndex) -> list[GroupRecord]:
        """Build the record of each consumer group from its history."""
        return []

    def group_events(self, incidents: Sequence[GroupIncident]) -> Iterable[Dated]:
        """Describe the group incidents of one step."""
        return ()

    def metrics(self, service: ServiceRecord) -> Iterable[Metric]:
        """Return further metrics, in the order of a table. Each must have the label `service`."""
        return ()

    def findings(self, service: ServiceRecord) -> Iterable[ServiceFinding]:
        """Return further findings for the headline."""
        return ()

    def divide_loss(self, service: ServiceRecord) -> str:
        """Return a phrase on where the lost writes were, such as "all in the topic clicks"; empty if it is unknown."""
        return ""

    def summary(self, service: ServiceRecord) -> Mapping[str, Sequence[SummaryValue]]:
        """Return further rows of the summary, by the label of the standard row that they follow."""
        return {}

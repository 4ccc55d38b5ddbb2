"""What a scenario adds to its report while it runs. Showing something changes nothing; the report has the values as of
that time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from playground.health import Held
from playground.io import BadInput, visible
from playground.language import write_term
from playground.model import HOLDINGS, Call, Show, Word
from playground.model.catalogue import names
from playground.record import ReportBlock
from playground.scripts.conditions import Bound, Inquiry, format_answer, value_of, with_unit
from playground.system_api import load_system, system_of

if TYPE_CHECKING:
    from playground.cluster import Session
    from playground.system_api import Holdings

VALUE_PLACEHOLDER = "{}"
"""A label with this is a sentence, and the answer takes its place. It states the result of a run that passes."""


class ShowEvaluator:
    """Evaluates the `show` steps of one session. Each table of holdings is compared with the previous one."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self._before: dict[str, Holdings] = {}
        """The last holdings shown, by service."""

    def show(self, step: Show, at: int, inquiry: Inquiry, bound: Bound) -> list[ReportBlock]:
        """The result of a `show` step. Raises BadInput if what it asks for does not exist."""
        if step.what == Word(HOLDINGS):
            return self._holdings(step.label, at)
        label = step.label or write_term(step.what)
        value = value_of(step.what, inquiry, bound)
        answer = format_answer(value)
        line = label.replace(VALUE_PLACEHOLDER, answer) if VALUE_PLACEHOLDER in label else f"{label}: {answer}"
        text = with_unit(step.what, value) if isinstance(step.what, Call) else visible(answer)
        number = value if isinstance(value, int | float) and not isinstance(value, bool) else None
        return [ReportBlock(at, label, (), (), (line,), answer=text, number=number)]

    def _holdings(self, label: str, at: int) -> list[ReportBlock]:
        shown = []
        others: list[str] = []
        are_several = sum(system_of(service.kind).inspection.is_sharded for service in self.session.spec.services) > 1
        for service in self.session.spec.services:
            name = service.name
            found = system_of(service.kind).inspection.holdings(self.session.world, name, self._before.get(name))
            if found is not None:
                self._before[name] = found
                title = f"{name}: {label}" if label and are_several else label or f"holdings of {name}"
                block = ReportBlock(at, title, found.columns, found.rows, found.lines, is_of_holdings=True)
                shown.append(replace(block, service=name))
            elif not system_of(service.kind).inspection.is_sharded:
                others += self._shares(name)
        if shown:
            shown[-1] = replace(shown[-1], lines=(*shown[-1].lines, *others))
            shown = self._with_summary(shown, label, others)
        elif others:
            listing = (label or HOLDINGS, *others)
            lines = (_in_one_line(*listing),)
            shown.append(ReportBlock(at, label or HOLDINGS, (), (), lines, is_of_holdings=True, listing=listing))
        else:
            kinds = " or ".join(system for system in names() if load_system(system).inspection.is_sharded)
            raise BadInput(f"cannot show holdings: no {kinds} server is up")
        return shown

    def _with_summary(self, tables: list[ReportBlock], label: str, others: Sequence[str]) -> list[ReportBlock]:
        """A workload's values are all about the same size, so their bytes would only repeat the counts of copies."""
        if not all(self.session.spec.work(table.service) for table in tables):
            return tables
        clauses = [clause for table in tables for clause in self._shares(table.service)]
        listing = (label or HOLDINGS, *clauses, *others)
        return [replace(table, summary=_in_one_line(*listing), listing=listing) for table in tables]

    def _shares(self, service: str) -> Iterator[str]:
        """A clause for each holding of a service."""
        inspection = self.session.system(service).inspection
        for holding in inspection.holders(self.session, service).holdings():
            if holding.shares.is_worth_a_row or holding.shares.kind is Held.VOTES:
                counts = ", ".join(f"{node} {count:,}" for node, count in holding.shares.counts.items())
                yield f"{holding.shares.label_in(service)}: {counts}"


def _in_one_line(heading: str, *clauses: str) -> str:
    return f"{heading}: {'; '.join(clauses)}"

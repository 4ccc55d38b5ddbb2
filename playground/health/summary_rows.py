"""The type in which a system adds its own rows to the summary at the end of a run's report."""

from __future__ import annotations

from collections.abc import Sequence

from algorithms.machine import Record


class SummaryValue(Record, frozen=True):
    """One service's value in one row of a report's summary.

    Services share a row if their values have the same `label`. Return a row in every run, even if its value is zero,
    so that a reader can tell "it did not happen" from "it was not measured".
    """

    label: str
    """The name of the row in lower case, such as "lost writes"."""
    text: str
    """The value as it is displayed. Keep it short, because it shares 80 columns with the other services."""
    number: int | None = None
    """The main number in the `text`, for programs; None if it has none, or if it was not measured."""
    details: tuple[str, ...] = ()
    """Further short phrases, which follow the `text`."""
    remarks: tuple[str, ...] = ()
    """Less important phrases, which a terminal omits if the table has several services."""
    headline: str = ""
    """A sentence for the report's headline, if the value is a risk that a reader must not miss."""

    @classmethod
    def of_count(cls, label: str, count: int | None, details: Sequence[str] = ()) -> SummaryValue:
        """Create the value of a count, which is None if it was not measured."""
        if count is None:
            return cls(label, "not measured")
        return cls(label, f"{count:,}", count, tuple(details))

"""The life of a user's write in a replicated log, as `tui.capture.write_tracer` records it and the tiles draw it.

A *position* is an entry's place in the log, in the system's own numbering: an index, a slot or a zxid.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from algorithms.machine import Record


@dataclass(slots=True)
class TracedWrite:
    """One write that a command has sent. Times are microseconds."""

    request_id: int
    request: Record
    client: str
    label: str
    """The write as `key=value`."""
    changed_at: int
    """When the write was sent, appended, overwritten or answered last."""
    terms: dict[int, int] = field(default_factory=dict)
    """The term in which the write was appended at each position, in the order of appending. A retry adds a position."""
    holders: dict[int, list[str]] = field(default_factory=dict)
    """By position: the servers that have the write there."""
    overwritten: dict[int, list[str]] = field(default_factory=dict)
    """By position: the servers that had the write there, and have discarded it for a leader's log."""
    committed: list[int] = field(default_factory=list)
    """The positions at which a server has seen the write committed."""
    outcome: Record | None = None
    """What the client has reported; None until then."""
    ended_at: int | None = None
    """When the client had stopped waiting and no uncommitted entry was left; None until then."""

    @property
    def was_overwritten(self) -> bool:
        """Whether a server has discarded the write."""
        return any(self.overwritten.values())

    @property
    def uncommitted_holders(self) -> list[str]:
        """The servers that have the write at a position at which it is not committed, in order of name."""
        groups = (names for position, names in self.holders.items() if position not in self.committed)
        return sorted(set[str]().union(*groups))

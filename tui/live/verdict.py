"""What the invariants say about a run while it is on the screen."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Struct

from playground.system_api import Watcher


class Verdict(Struct, frozen=True):
    """The result of the invariants. `violation` describes the first one that was broken."""

    watched: int = 0
    violation: str = ""


def verdict_of(watchers: Sequence[Watcher]) -> Verdict:
    """What they have found so far."""
    violation = next((violation for watcher in watchers for violation in watcher.violations), "")
    return Verdict(sum(watcher.rules for watcher in watchers), str(violation))

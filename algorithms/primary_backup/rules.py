"""The rules that a server cites in its notes."""

from __future__ import annotations

from algorithms.machine import Rule

TAKE_OVER = Rule(
    "primary_backup.take_over",
    "Alsberg and Day 1976",
    "@ take[s] over as primary in epoch {epoch} after waiting {milliseconds} ms for {primary}.",
)
TAKE_OVER_FROM_NOBODY = TAKE_OVER.worded(
    "@ take[s] over as primary in epoch {epoch} after waiting {milliseconds} ms for a primary."
)
GIVE_WAY = Rule(
    "primary_backup.give_way",
    "",
    "@ learn[s] that {primary} is the primary in epoch {epoch}, and so discard[s] any writes that {primary} "
    "does not have.",
)
GIVE_UP = Rule(
    "primary_backup.give_up",
    "",
    "The backup {backup} does not respond, so @ stop[s] waiting for its acknowledgements.",
)

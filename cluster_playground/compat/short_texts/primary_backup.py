"""The short texts of the notes of `algorithms/primary_backup`."""

from algorithms.primary_backup import rules

TEXTS = {
    rules.TAKE_OVER: "has heard nothing from {primary} for {milliseconds} ms: takes over in epoch {epoch}",
    rules.TAKE_OVER_FROM_NOBODY: (
        "has heard nothing from a primary for {milliseconds} ms: takes over in epoch {epoch}"
    ),
    rules.GIVE_WAY: (
        "gives way to {primary}, the primary of epoch {epoch}, and drops whatever {primary} does not have"
    ),
    rules.GIVE_UP: "gives up {backup}, which is silent, and acknowledges requests without it",
}

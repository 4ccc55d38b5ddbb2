"""The templates for the notes of primary-backup replication."""

from __future__ import annotations

from playground.session.events.templates import Sentences
from playground.systems.replicated.sentences import REPLICATED

PRIMARY_BACKUP = Sentences(
    title="primary_backup",
    terms=(
        "One primary copies each write to its backups. There is no voting: a backup takes over when the primary goes "
        "silent. Each takeover starts a new epoch."
    ),
    shared=(REPLICATED,),
    events=(
        (
            "has heard nothing from {n1} for {300} ms: takes over in epoch {2}",
            "@ take[s] over as primary in epoch {2}, after {300} ms without a message from {n1}.",
        ),
        (
            "has heard nothing from a primary for {300} ms: takes over in epoch {2}",
            "@ take[s] over as primary in epoch {2}, after {300} ms without a message from any primary.",
        ),
        (
            "gives up {n2}, which is silent, and acknowledges requests without it",
            "The backup {n2} does not answer, so @ now acknowledge[s] requests without waiting for it.",
        ),
        (
            "gives way to {n1}, the primary of epoch {2}, and drops whatever {n2} does not have",
            "@ learn[s] that {n1} is the primary in epoch {2}, and so discard[s] any writes that {n1} does not have.",
        ),
    ),
)

"""The short texts of the notes of `algorithms/synod`."""

from algorithms.synod import rules

TEXTS = {
    rules.PHASE_1A: "begins ballot {ballot}",
    rules.FIND_OUT: "{value} was accepted, and no answer shows whether it is chosen: proposes it",
    rules.NEXT_SERVER: "{silent} has not answered; asks {server}",
    rules.P1A: "refuses {candidate}'s {ballot}: it has promised {promised}",
    rules.P2C: "proposes {value} in {ballot}: {acceptors:,} report that it was accepted in {accepted}",
    rules.FREE_CHOICE: "proposes {value} in {ballot}: none of {acceptors:,} has accepted anything",
    rules.CHOSEN: "{value} is chosen: {acceptors:,} have accepted {ballot}",
    rules.OVERTAKEN: "{reason}: {promised} has begun; waits before it tries a higher one",
    rules.OVERTAKEN_WITHOUT_BACKOFF: "{reason}: {promised} has begun; tries a higher one at once",
    rules.REJECTED: "{other} refuses {ballot}",
    rules.PASSED: "{ballot} is overtaken",
}

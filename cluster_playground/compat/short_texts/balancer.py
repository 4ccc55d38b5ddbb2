"""The short texts of the notes of `algorithms/balancer`."""

from algorithms.balancer import rules

TEXTS = {
    rules.FAIL_OVER: "moves to {balancer}: {silent} has not answered",
    rules.ROUTE: "sends {key} to {worker}, which owes it {count:,} answer(s)",
    rules.HEALTH: "takes {worker} out of rotation: it has missed {count:,} probe(s)",
    rules.HEALTHY_AGAIN: "takes {worker} back into rotation: it has answered a probe",
    rules.POOL: "now sends jobs to {workers:,}",
    rules.OUTDATED_POOL: "keeps its pool: {client} has sent a newer one than {workers:,}",
    rules.RETRY: "retries {key}: {reason}",
    rules.LAST_TRY: "gives up {key}: {reason}, and that was the last try",
    rules.WORKER_BUSY: "{worker} is busy",
    rules.WORKER_LATE: "{worker} has not answered in time",
    rules.BUDGET: "gives up {key}: {reason}, and the retry budget is spent",
    rules.SHED: "sheds {key}: it has {count:,} job(s) already",
}

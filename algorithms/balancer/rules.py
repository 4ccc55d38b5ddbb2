"""The rules that balancers, workers and clients cite in their notes. SRE is Beyer et al., "Site Reliability
Engineering" (2016), by chapter."""

from __future__ import annotations

from algorithms.machine import Rule

ROUTE = Rule(
    "balancer.route",
    "SRE 20",
    "@ send[s] the request for {key} to {worker}, which has {count:,} other request(s) outstanding.",
)
HEALTH = Rule(
    "balancer.health", "SRE 20", "@ stop[s] sending requests to {worker}, which has missed {count:,} probe(s)."
)
HEALTHY_AGAIN = HEALTH.worded("@ resume[s] sending requests to {worker}, which has responded to a probe.")
POOL = Rule("balancer.pool", "", "@ now use[s] {workers} as [its|their] worker(s).")
OUTDATED_POOL = POOL.worded(
    "@ ignore[s] {client}'s command to use {workers} as worker(s): a newer command has already arrived."
)
RETRY = Rule("balancer.retry", "SRE 22", "@ [retries|retry] the request for {key}: {reason}.")
BACK_OFF = RETRY.worded("@ back[s] off before retrying the request for {key}: {reason}.")
LAST_TRY = RETRY.worded("@ give[s] up on the request for {key}: {reason}, and no retries are left.")
WORKER_BUSY = RETRY.worded("{worker} is busy")
WORKER_LATE = RETRY.worded("{worker} has not responded in time")
BUDGET = Rule(
    "balancer.budget", "SRE 21", "@ give[s] up on the request for {key}: {reason}, and the retry budget is spent."
)
SHED = Rule(
    "balancer.shed",
    "SRE 22",
    "Worker[|s] @ reject[s] the request for {key}: [its queue is|their queues are] full ({count:,} job(s)).",
)
FAIL_OVER = Rule("balancer.fail_over", "", "@ fail[s] over to the balancer {balancer}: {silent} has not responded.")

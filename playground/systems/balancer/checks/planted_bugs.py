"""The planted bugs of balancers and workers. Only the museum imports them."""

from algorithms.balancer import rules
from playground.system_api import Collection, Mutation

BALANCER = "algorithms.balancer.balancer:Balancer"

COLLECTION = Collection(
    "balancer-random-chaos",
    (
        Mutation(
            name="answered-request-forgotten",
            forgets="A balancer recognises a duplicate only while the request is in progress.",
            breaks="A late duplicate is served and answered again.",
            source="Birrell and Nelson 1984, section 3.2",
            rule=rules.ROUTE,
            target=f"{BALANCER}._request",
            old="request.id in self.seen or ",
            new="",
            checks=("answered-once",),
        ),
        Mutation(
            name="failure-not-reported",
            forgets="A balancer that gives up a request does not tell the client.",
            breaks="The client waits for its whole timeout, and considers the balancer failed.",
            source="Site Reliability Engineering, chapter 22",
            rule=rules.BUDGET,
            target=f"{BALANCER}._give_up",
            old='self._respond(request, "timed out" if request.timed_out else status)',
            new="del self.pending[request.id]",
            checks=("no-silent-loss",),
            scenario="balancer-retry-storm",
        ),
        Mutation(
            name="timed-out-job-still-counted",
            forgets="A job that has timed out still counts as the load of its worker.",
            breaks="A worker that was away once looks busy for ever, and gets too little work.",
            source="Site Reliability Engineering, chapter 20",
            rule=rules.RETRY,
            target=f"{BALANCER}._time_out",
            old="        self.outstanding[request.tried[-1]] -= 1\n",
            new="",
            checks=("queues-drain",),
            scenario="balancer-scale-out",
        ),
        Mutation(
            name="last-job-left-waiting",
            forgets="A worker that finishes a job overlooks the last one in its queue.",
            breaks="The worker sleeps for ever with a growing queue, and passes every health check.",
            source="Huang et al. 2017, Gray Failure",
            rule=rules.HEALTH,
            target="algorithms.balancer.worker:Worker._finish",
            old="if self.queue else",
            new="if len(self.queue) > 1 else",
            checks=("queues-drain",),
            scenario="balancer-scale-out",
        ),
    ),
)

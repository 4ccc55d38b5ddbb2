"""What clients, balancers and workers say."""

from algorithms.balancer.messages import Busy, Finished, Healthy, Job, Pool, Probe, Request, Response
from playground.system_api import Saying, Sayings, few, shortened_name

OUTCOMES = {
    "ok": "Done.",
    "overloaded": "No: there is too much work.",
    "timed out": "I gave up: it took too long.",
    "no healthy worker": "No: I have no healthy worker.",
}


def _request(request: Request) -> str:
    if isinstance(request.command, Pool):
        return f"Give the jobs to {few(request.command.workers, 'worker', 4)}."
    return f"Get me {shortened_name(request.command.key)}."


def _job(job: Job) -> str:
    return f"Work on {shortened_name(job.key)}." + (f" This is try {job.attempt}." if job.attempt > 1 else "")


SAYINGS: Sayings = {
    Request: Saying(_request, asks=True),
    Response: Saying(lambda it: OUTCOMES[it.status], answers=True),
    Job: Saying(_job, asks=True),
    Finished: Saying(lambda it: f"I have finished {shortened_name(it.job.key)}.", answers=True),
    Busy: Saying("No: my queue is full.", answers=True),
    Probe: Saying("Are you alive?", asks=True, routine=True),
    Healthy: Saying("I am alive.", answers=True, routine=True),
}

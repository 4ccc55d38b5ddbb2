"""The templates for the notes of the load balancer, its workers and its clients."""

from __future__ import annotations

from playground.session.events.templates import Sentences

BALANCER = Sentences(
    title="balancer",
    terms=(
        "A load balancer passes each request to one of its workers, and probes the workers to see which are healthy. "
        "A request is named by its key, such as k1, and waits in a worker's queue as a job. The retry budget limits "
        "how many retries a balancer may send."
    ),
    events=(
        (
            "sends {k1} to {n2}, which owes it {3} {answers}",
            "@ send[s] the request for {k1} to {n2}, which has {3} other request(s) outstanding.",
        ),
        ("retries {k1}: {n2 is busy}", "@ [retries|retry] the request for {k1}: {n2 is busy}."),
        (
            "gives up {k1}: {n2 is busy}, and that was the last try",
            "@ give[s] up on the request for {k1}: {n2 is busy}, and no retries are left.",
        ),
        (
            "gives up {k1}: {n2 is busy}, and the retry budget is spent",
            "@ give[s] up on the request for {k1}: {n2 is busy}, and the retry budget is spent.",
        ),
        (
            "sheds {k1}: it has {8 jobs} already",
            "Worker[|s] @ reject[s] the request for {k1}: [its queue is|their queues are] full ({8 jobs}).",
        ),
        ("now sends jobs to {n2, n3}", "@ now use[s] {n2, n3} as [its|their] worker(s)."),
        (
            "keeps its pool: {c1} has sent a newer one than {n2, n3}",
            "@ ignore[s] {c1}'s command to use {n2, n3} as worker(s): a newer command has already arrived.",
        ),
        (
            "takes {n2} out of rotation: it has missed {3 probes}",
            "@ stop[s] sending requests to {n2}, which has missed {3 probes}.",
        ),
        (
            "takes {n2} back into rotation: it has answered a probe",
            "@ resume[s] sending requests to {n2}, which has answered a probe.",
        ),
    ),
    client_events=(
        ("moves to {n2}: {n1} has not answered", "@ fail[s] over to the balancer {n2}: {n1} has not answered."),
    ),
)

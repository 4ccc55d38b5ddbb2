"""What clients, balancers and workers say to each other."""

from __future__ import annotations

import re
from typing import Literal

from algorithms import kv
from algorithms.machine import Record

Status = Literal["ok", "overloaded", "timed out", "no healthy worker"]


class Pool(Record, frozen=True):
    """The workers that get jobs: the command that changes them, and what a balancer keeps on disk."""

    workers: tuple[str, ...]


class OvertakingPool(Pool, frozen=True):
    """A pool from a client whose earlier one may still be on its way. A balancer saves its version with it."""


class PoolVersion(Record, frozen=True, order=True):
    """The place of a pool among those of one client: the client's life, and the number of the request in it."""

    life: int
    number: int


class Request(Record, frozen=True):
    """From a client to a balancer. `id` is unique among all clients and their lives."""

    id: str
    command: kv.Get | Pool

    @property
    def version(self) -> PoolVersion:
        """The life and the number with which the id ends. Ids of another form all have the same version."""
        found = re.search(r"\.(\d+)\.(\d+)$", self.id)
        return PoolVersion(int(found[1]), int(found[2])) if found else PoolVersion(0, 0)


class Response(Record, frozen=True):
    """How a request ended, and which worker served it."""

    id: str
    status: Status
    worker: str | None = None


class Job(Record, frozen=True):
    """One try of a request, from a balancer to a worker. `attempt` counts from 1."""

    id: str
    attempt: int
    key: str


class Finished(Record, frozen=True):
    """The worker has done the job."""

    job: Job


class Busy(Record, frozen=True):
    """The worker's queue is full, so it will not do the job."""

    job: Job


class Probe(Record, frozen=True):
    """A health check. It does not wait in the queue, so an overloaded worker passes it."""


class Healthy(Record, frozen=True):
    """The answer to a probe."""


Message = Request | Response | Job | Finished | Busy | Probe | Healthy

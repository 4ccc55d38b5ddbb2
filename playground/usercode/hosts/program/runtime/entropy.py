"""What differs between two real processes, drawn from the seed: random numbers, UUIDs and the process id."""

from __future__ import annotations

import os
import random
import uuid
import weakref
from random import Random
from typing import Any

from playground.usercode.hosts.program.runtime.stand_ins import after_import, replace

PROCESS_IDS = range(5_000_000, 6_000_000)
"""No real process has such an id, so code in C cannot act on a stranger by it."""
CORES = 4
"""What `os.cpu_count` says. The size of an executor depends on it."""
USING_ADDRESSES = ("kombu.common", "kombu.asynchronous.timer", "celery.beat")
"""These modules make a name from `id`, or break ties by it. Replacing `id` everywhere would break code that passes it
to C."""

_source = Random(0)
_real_seed = Random.seed
_unseeded: list[weakref.ref[Random]] = [weakref.ref(vars(random)["_inst"])]
"""The generators that were made before the program's seed was known, as when a library was imported ahead."""
_pid = 1
_has_begun = False


def _seed(generator: Random, a: Any = None, version: int = 2) -> None:
    if a is None and not _has_begun:
        _unseeded.append(weakref.ref(generator))
    _real_seed(generator, _source.getrandbits(128) if a is None else a, version)


def _urandom(size: int) -> bytes:
    return _source.randbytes(size)


def begin(seed: str, node: str) -> None:
    """Draw from this life's seed from now on."""
    global _pid, _has_begun
    _source.seed(f"{seed} entropy")
    _pid = _source.choice(PROCESS_IDS)
    _has_begun = True
    for each in _unseeded:
        if (generator := each()) is not None:
            generator.seed()
    hardware = Random(node).getrandbits(48) | 1 << 40
    replace(uuid, "getnode", lambda: hardware)
    vars(uuid)["_node"] = hardware


def install() -> None:
    replace(Random, "seed", _seed)
    replace(random, "seed", vars(random)["_inst"].seed)
    replace(os, "urandom", _urandom)
    replace(os, "getrandom", lambda size, flags=0: _urandom(size))
    replace(os, "getpid", lambda: _pid)
    replace(os, "getppid", lambda: 1)
    replace(os, "getloadavg", lambda: (0.0, 0.0, 0.0))
    replace(os, "cpu_count", lambda: CORES)
    replace(os, "process_cpu_count", lambda: CORES)
    replace(os, "sched_getaffinity", lambda pid: set(range(CORES)))
    for name in USING_ADDRESSES:  # `stable_hashes` numbers objects in the order in which they are first hashed.
        after_import(name, lambda module: vars(module).update(id=object.__hash__))
    # With these, `uuid1` would ask the operating system for the time.
    vars(uuid).update(_generate_time_safe=None, _UuidCreate=None)

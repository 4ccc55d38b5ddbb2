"""Repeats a run in a separate process, and finds the first event in which the two differ.

A second run in the same process would share the hash seed, the addresses of objects and the state of modules with the
first, so it would hide the most common causes of a run that cannot be repeated.
"""

import os
import pickle
import tempfile
import weakref
from collections.abc import Iterator
from concurrent.futures.process import BrokenProcessPool
from contextlib import suppress
from itertools import zip_longest
from multiprocessing import get_context
from pathlib import Path
from typing import NamedTuple

import msgspec

from algorithms.machine import Note, counted
from nodes.observation import Observation, Turn
from playground.cluster import without_notes
from playground.debugger.time_travel import words_of
from playground.io import BadInput, RunFailed, WatchedPool, begin_worker, interrupts_held, result_of
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.system_api import planted_now, with_bug

BATCH = 2_000


class SecondRun(NamedTuple):
    """Its digest, and lines about the first difference if there is one."""

    digest: str
    difference: tuple[str, ...] = ()


class FirstRun:
    """Keeps what it observes in a temporary file, because a long run has more events than fit into memory."""

    def __init__(self) -> None:
        descriptor, self._path = tempfile.mkstemp(prefix="playground-first-run-")
        os.close(descriptor)
        weakref.finalize(self, Path(self._path).unlink, missing_ok=True)  # A forked worker may collect it first.
        self._batch: list[Observation] = []

    def observe(self, observation: Observation) -> None:
        self._batch.append(observation)
        if len(self._batch) == BATCH:
            self._flush()

    def _flush(self) -> None:
        with open(self._path, "ab") as file:
            pickle.dump(self._batch, file)
        self._batch = []

    def repeat(self, scenario: Scenario, seed: int | None, given: str = "") -> SecondRun:
        """Play the scenario that was observed in a new Python. Raises BadInput."""
        self._flush()
        with WatchedPool(1, get_context("spawn"), begin_worker) as pool:
            try:
                with interrupts_held():
                    second = pool.submit(_second_run, self._path, scenario, seed, given, planted_now() or None)
                return result_of(second)
            except BrokenProcessPool:
                pool.end()
                raise BadInput("the process of the second run was killed, perhaps because memory ran out") from None
            except BaseException:
                pool.end()
                raise


def _second_run(path: str, scenario: Scenario, seed: int | None, given: str, plant: str | None) -> SecondRun:
    seen: list[Observation] = []

    def observations() -> Iterator[Observation]:
        for _ in running.go_on():
            yield from seen
            seen.clear()
        yield from seen

    difference = tuple[str, ...]()
    try:
        with with_bug(plant), Run.guarded(scenario, seed, observers=(seen.append,), given=given) as running:
            own = observations()
            difference = first_difference(_stored(path), own)
            for _ in own:
                pass
    except RunFailed as failure:
        return SecondRun("none", (*difference, f"The second run has crashed: {failure}"))
    return SecondRun(running.digest, difference)


def _stored(path: str) -> Iterator[Observation]:
    with open(path, "rb") as file, suppress(EOFError):
        while True:
            yield from pickle.load(file)


def first_difference(first: Iterator[Observation], second: Iterator[Observation]) -> tuple[str, ...]:
    """Lines about the first event that differs; none if the histories are equal.

    What a machine says is no part of a history. But if that has differed before, it is often closer to the cause.
    """
    turns = 0
    earlier = tuple[str, ...]()
    for one, other in zip_longest(first, second):
        if one != other and _encoded(one) != _encoded(other):
            return (
                f"The first difference comes after {counted(turns, 'identical event')}:",
                *_both(one, other),
                *earlier,
            )
        if not earlier and one != other and _notes(one) != _notes(other):
            earlier = ("Before that, the runs differ only in what was printed, first here:", *_both(one, other))
        turns += type(one) is Turn
    return ()


def _encoded(seen: Observation | None) -> bytes:
    return msgspec.msgpack.encode(without_notes(seen) if type(seen) is Turn else seen)


def _notes(seen: Observation | None) -> list[Note]:
    return [effect for effect in seen.effects if type(effect) is Note] if type(seen) is Turn else []


def _both(one: Observation | None, other: Observation | None) -> tuple[str, str]:
    return f"  first run:  {words_of(one, other)}", f"  second run: {words_of(other, one)}"

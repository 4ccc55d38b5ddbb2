"""The digest of a whole history: SHA-256 over the canonical stream of observations.

Equal histories have equal digests on every machine and in every version of Python. Notes are excluded, because
rewording an explanation does not change what happened. Every field of every record counts, so a digest
identifies a run only within one release.
"""

from __future__ import annotations

import hashlib
from typing import Any

from msgspec.msgpack import Encoder

from algorithms.machine import Note, Record
from nodes.observation import Observation, Turn

BATCH = 128
"""The number of observations that are encoded together. Between two turns the encoder would find the caches cold."""


class _HashState(Record, frozen=True):
    """A hash that is never updated. It cannot be pickled, but a keyframe only refers to records."""

    hash: Any


class Digest:
    """Attach `observe` to a world before it starts; histories that are compared must be observed from the same
    point."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()
        self._encode = Encoder().encode_into
        self._buffer = bytearray()
        self._batch: list[Observation] = []

    def __getstate__(self) -> _HashState:
        self._flush()
        return _HashState(self._hash.copy())

    def __setstate__(self, state: _HashState) -> None:
        Digest.__init__(self)
        self._hash = state.hash.copy()

    def observe(self, observation: Observation) -> None:
        self._batch.append(observation)
        if len(self._batch) == BATCH:
            self._flush()

    def _flush(self) -> None:
        batch = self._batch
        self._batch = []
        for place, observation in enumerate(batch):
            if type(observation) is Turn:
                for effect in observation.effects:
                    if type(effect) is Note:
                        batch[place] = without_notes(observation)
                        break
        self._encode(batch, self._buffer)
        header = 1 if len(batch) < 16 else 3  # MessagePack's header of the list is no part of the history.
        self._hash.update(self._buffer[header:])

    def hexdigest(self) -> str:
        """The digest so far, 64 hexadecimal digits."""
        self._flush()
        return self._hash.hexdigest()


def without_notes(turn: Turn) -> Turn:
    """The part of a turn that belongs to the history."""
    effects = tuple([effect for effect in turn.effects if type(effect) is not Note])
    return Turn(turn.at, turn.node, turn.service, turn.event, effects)

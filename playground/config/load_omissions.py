"""Warns of settings whose real effect on load the capacity model omits, so that no result is taken for that effect."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any

from playground.config.real_names import read_setting
from playground.io import BadInput
from playground.model import ServiceSpec, Spec

LEAST_REALISTIC_RATE = 100_000
"""In bytes per second. A lower throttle has been chosen for the simulation's small values, and does slow a move."""

_BATCHING = (
    "The capacity model ignores batching: a batch costs as much as its records sent one by one. In a real cluster, "
    "larger batches raise the throughput"
)
_SIZES = "The capacity model ignores message sizes: a large value costs a server as much as a small one"
_BYTE_RATE = (
    "Values here have only a few bytes, so a throttle in bytes per second lets far more replicas through than in a "
    'real cluster. To limit the replicas per second, use "set transfer_throttle=50"'
)
_OMISSIONS = {
    "client.linger": _BATCHING,
    "client.batch_size": _BATCHING,
    "max_batch": _BATCHING,
    "value_size": _SIZES,
    "transfer_rate": _BYTE_RATE,
}
"""By the path of a setting within its service or workload."""


def load_omissions(spec: Spec, asked: Mapping[str, Any]) -> Iterator[str]:
    """Yield a sentence without its full stop for each omission on which the `asked` settings depend."""
    if not spec.load.capacity:
        return
    paths = [path for key, value in asked.items() for path in _paths_of(spec, key, value)]
    if not any(map(_has_realistic_throttle, spec.services)):
        paths = [path for path in paths if path != "transfer_rate"]
    yield from dict.fromkeys(_OMISSIONS[path] for path in paths if path in _OMISSIONS)


def _has_realistic_throttle(service: ServiceSpec) -> bool:
    return getattr(service.settings, "transfer_rate", 0) >= LEAST_REALISTIC_RATE


def _paths_of(spec: Spec, key: str, value: Any) -> list[str]:
    """Return the paths of the settings that a key stands for, under our name or the real system's."""
    with suppress(BadInput):  # A later setting may have given the name another meaning.
        if setting := read_setting(spec, key, value):
            return list(setting.fields)
    return [key.rpartition(".")[2]]

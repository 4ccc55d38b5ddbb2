"""The smallest usual change with which a ring survives each single fault: its replicas, and its quorums."""

from collections.abc import Iterator
from typing import Any

from algorithms.ring.settings import RingSettings
from playground.model import ServiceSpec
from playground.system_api import Cure, Exposure


def cure(service: ServiceSpec, exposure: Exposure) -> Cure | None:
    """None if these servers are too few, or in too few zones."""
    settings: Any = service.settings
    for n in (settings.n, 3, 5):
        left = n - exposure.most_lost(n, exposure.members)
        for r, w in _quorums(settings, n):
            if max(r, w) <= left:
                values = (f"{service.name}.n={n}", f"{service.name}.r={r}", f"{service.name}.w={w}")
                return Cure(values, remark="Existing data needs a full repair." if n > settings.n else "")
    return None


def caveats(service: ServiceSpec) -> Iterator[str]:
    """The weaknesses that need no cure to pass."""
    settings: Any = service.settings
    if settings.r + settings.w <= settings.n and not settings.sloppy_quorum:
        yield "A read can miss a write because R + W does not exceed the replication factor. Use QUORUM for both."
    if not settings.hinted_handoff and not settings.anti_entropy:
        yield "Without hinted handoff, a recovered server does not receive missed writes until a repair runs."


def _quorums(settings: RingSettings, n: int) -> list[tuple[int, int]]:
    """R and W for `n` replicas, the present ones first. If reads have met every write so far, they still must."""
    majority = n // 2 + 1
    pairs = [(settings.r, settings.w), (min(settings.r, majority), min(settings.w, majority)), (majority, majority)]
    must_overlap = settings.r + settings.w > settings.n
    return [(r, w) for r, w in pairs if r + w > n or not must_overlap]

"""The questions "what if" about the ring."""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.machine import counted
from algorithms.ring.settings import RingSettings
from playground.model import IMBALANCE, REPLICAS_MOVED
from tui.systems.what_if import FaultKind, Question, Situation

MANY_TOKENS = 128


def questions(situation: Situation) -> Iterator[Question]:
    """The best first. A sloppy quorum hides most faults from clients, so most questions take some of it away."""
    settings = _settings(situation)
    lost = len(situation.fault.servers)
    kind = situation.fault.kind
    has_lost_nodes = kind in (FaultKind.KILL, FaultKind.KILLS, FaultKind.PARTITION)
    needs_stand_ins = has_lost_nodes and lost > settings.n - settings.w
    is_strict = not settings.sloppy_quorum and settings.r + settings.w > settings.n
    # Waiting for all replicas is a strict quorum too, so only one of the two is offered.
    if (situation.has_stale_reads and not is_strict) or (needs_stand_ins and settings.sloppy_quorum):
        yield _strict_quorum(situation)
    elif has_lost_nodes or kind is FaultKind.LINK:
        yield _all_replicas(situation)
    if has_lost_nodes and settings.remove_dead_after and lost == 1:
        yield _modulo(situation)
    if kind is FaultKind.NODE:
        yield _modulo(situation)
        if settings.placement == "ring":
            yield _other_tokens(situation)
        yield _one_copy(situation)
        yield _more_copies(situation)


def _strict_quorum(situation: Situation) -> Question:
    """Every read meets every acknowledged write if only a key's own replicas count, and R + W > N."""
    name = situation.service.name
    settings = _settings(situation)
    changes = [f"{name}.sloppy_quorum=false"]
    meaning = "no fallback nodes"
    if settings.r + settings.w <= settings.n:
        readers = settings.n - settings.w + 1
        changes.append(f"{name}.r={readers}")
        meaning = f"a read needs {readers} of a key's own replicas"
    return Question(
        words=f"{situation.title} had a strict quorum ({meaning})",
        settings=tuple(changes),
        values=("sloppy" if settings.sloppy_quorum else f"r={settings.r}", "strict"),
        is_about_stale_reads=situation.has_stale_reads,
    )


def _all_replicas(situation: Situation) -> Question:
    name = situation.service.name
    settings = _settings(situation)
    return Question(
        words=f"a write to {situation.title} needed all {settings.n} of its replicas",
        settings=(f"{name}.w={settings.n}", f"{name}.sloppy_quorum=false"),
        values=(f"{settings.w} of {settings.n}", f"all {settings.n}"),
    )


def _modulo(situation: Situation) -> Question:
    name = situation.service.name
    return Question(
        words=f"keys were placed by hash mod n instead of on {situation.title}",
        settings=(f"{name}.placement=modulo", f"{name}.initial_tokens=[]"),
        values=("ring", "hash mod n"),
        metric=REPLICAS_MOVED,
        note=f"This replay places {_settings(situation).buckets} buckets of keys by mod n. The event log's value for "
        "mod n is calculated for each key, so it can differ.",
    )


def _other_tokens(situation: Situation) -> Question:
    name = situation.service.name
    settings = _settings(situation)
    tokens = MANY_TOKENS if 2 * settings.virtual_nodes < MANY_TOKENS else 1
    present = (
        f"{settings.virtual_nodes} by hand" if settings.initial_tokens else counted(settings.virtual_nodes, "token")
    )
    return Question(
        words=f"each node had {counted(tokens, 'hashed token')} on {situation.title}",
        settings=(f"{name}.virtual_nodes={tokens}", f"{name}.initial_tokens=[]"),
        values=(present, counted(tokens, "token")),
        metric=IMBALANCE,
    )


def _one_copy(situation: Situation) -> Question:
    name = situation.service.name
    return Question(
        words=f"{situation.title} kept only one replica of each key",
        settings=(f"{name}.n=1", f"{name}.r=1", f"{name}.w=1"),
        values=(f"{_settings(situation).n} replicas", "1 replica"),
        metric=REPLICAS_MOVED,
    )


def _more_copies(situation: Situation) -> Question:
    copies = _settings(situation).n
    return Question(
        words=f"{situation.title} kept {copies + 2} replicas of each key",
        settings=(f"{situation.service.name}.n={copies + 2}",),
        values=(f"{copies} replicas", f"{copies + 2} replicas"),
        metric=REPLICAS_MOVED,
    )


def _settings(situation: Situation) -> RingSettings:
    settings = situation.service.settings
    assert isinstance(settings, RingSettings), "A system is asked only about its own services."
    return settings

"""The questions "what if" about the ring."""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.ring.settings import RingSettings
from tui.systems.questions import Count, FaultKind, Question, Situation

COPIED = Count("copied-keys", "copies", "move")


def questions(situation: Situation) -> Iterator[Question]:
    """The best first. A sloppy quorum hides most faults from clients, so most questions take some of it away."""
    settings = _settings(situation)
    lost = len(situation.fault.servers)
    match situation.fault.kind:
        case FaultKind.KILL | FaultKind.KILLS | FaultKind.PARTITION:
            yield _all_replicas(situation)
            if settings.sloppy_quorum and lost > settings.n - settings.w:
                yield _without_stand_ins(situation)
            if settings.remove_dead_after and lost == 1:
                yield _modulo(situation)
        case FaultKind.LINK:
            yield _all_replicas(situation)
        case FaultKind.NODE:
            yield _modulo(situation)
            yield _one_copy(situation)
            yield _more_copies(situation)


def _without_stand_ins(situation: Situation) -> Question:
    return Question(
        words=f"no other node of {situation.title} could stand in for a key's replicas",
        settings=(f"{situation.service.name}.sloppy_quorum=false",),
        values=("sloppy quorum", "strict quorum"),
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
        count=COPIED,
    )


def _one_copy(situation: Situation) -> Question:
    name = situation.service.name
    return Question(
        words=f"{situation.title} kept only one copy of each key",
        settings=(f"{name}.n=1", f"{name}.r=1", f"{name}.w=1"),
        values=(f"{_settings(situation).n} copies", "1 copy"),
        count=COPIED,
    )


def _more_copies(situation: Situation) -> Question:
    copies = _settings(situation).n
    return Question(
        words=f"{situation.title} kept {copies + 2} copies of each key",
        settings=(f"{situation.service.name}.n={copies + 2}",),
        values=(f"{copies} copies", f"{copies + 2} copies"),
        count=COPIED,
    )


def _settings(situation: Situation) -> RingSettings:
    settings = situation.service.settings
    assert isinstance(settings, RingSettings), "A system is asked only about its own services."
    return settings

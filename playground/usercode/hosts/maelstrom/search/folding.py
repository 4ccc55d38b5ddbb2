"""Shortens a trace, and keeps its causes.

Steps that are alike share a line. If the trace is still long, each quiet exchange becomes one line with its net effect:
a timer or a request, and the messages that it sets off, none of which is late or a duplicate. Steps that do not lead to
the failure are left out, and so is the middle of a very long trace.

A fault that the failure needs and a step that a sentence names always keep their entries. Losses and pauses are no
steps of their own, so an entry that stands for several steps tells of all of theirs.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import replace
from itertools import chain, groupby

from algorithms.machine import counted
from playground.experiments import LATE_MESSAGE
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.entries import ANSWERS, Entry
from playground.usercode.hosts.maelstrom.search.shrinking import causes
from playground.usercode.hosts.maelstrom.search.steps import (
    ASK,
    CALM,
    FIRE,
    MEMBERS,
    STALL,
    WAIT,
)
from playground.usercode.hosts.maelstrom.search.trace import MOST_OF_A_FAULT, Trace
from playground.usercode.hosts.maelstrom.server import NEWS

ENOUGH = 22
"""Folding stops when the steps take so many lines."""
BEGINNING = 8
"""The entries of a folded trace before the middle that it leaves out."""
END = 40
"""The entries after that middle."""


def joined(trace: Trace) -> list[Entry]:
    """Join neighbours in which several servers get the same and do the same, or one gets the same from several."""
    found: list[Entry] = []
    for entry in trace.entries:
        last = found[-1] if found else None
        if last is None or not _are_alike(last, entry):
            found.append(entry)
        elif last.sources == entry.sources and last.effects == entry.effects and entry.nodes[0] not in last.nodes:
            found[-1] = replace(_merged((last, entry)), nodes=last.nodes + entry.nodes)
        elif last.nodes == entry.nodes and entry.sources[0] not in last.sources and not last.answers:
            effects = _net(trace, last.first, entry.last)[trace.scenes[entry.last - 1].node]
            found[-1] = replace(_merged((last, entry)), sources=last.sources + entry.sources, effects=effects)
        else:
            found.append(entry)
    return found


class Folding:
    """Folds the trace of a failure. `named` has the numbers of the steps that the sentences below it refer to."""

    def __init__(self, trace: Trace, broken: Broken, named: Collection[int]) -> None:
        self._trace = trace
        self._broken = broken
        faults = trace.needed_faults()
        self._kept = {*named, *faults, *self._steps_without_a_turn()}
        # Unless a late message shows it, a delay is to be seen only in the messages that have not arrived.
        is_delay_unseen = trace.may_need("delays", "reorders") and LATE_MESSAGE not in faults.values()
        self._shows_losses = trace.may_need("loses") or is_delay_unseen

    def entries(self) -> list[Entry]:
        entries = joined(self._trace)
        if _height(entries) <= ENOUGH:
            return entries
        # Each late message that is shown names the step that has sent it, so that one must be shown too.
        while True:
            found = self._abridged(self._folded(entries))
            origins = self._origins(entry.last for entry in found if entry.sources)
            if origins <= self._kept:
                return found
            self._kept |= origins

    def _steps_without_a_turn(self) -> Iterator[int]:
        """The needed stalls and waits, changes of members and the end of the faults, on which later steps depend."""
        kinds = [MEMBERS, CALM]
        if self._trace.may_need("loses_power"):
            kinds.append(STALL)
        if self._trace.may_need("delays", "pauses"):
            kinds.append(WAIT)
        for kind in kinds:
            numbers = [number for number, scene in enumerate(self._trace.scenes, 1) if scene.step.kind == kind]
            yield from numbers[-MOST_OF_A_FAULT:]

    def _origins(self, numbers: Iterable[int]) -> set[int]:
        """The steps that have sent the late messages and duplicates among these, and in turn their origins."""
        found: set[int] = set()
        for number in numbers:
            origin = self._trace.origin(number)
            while origin and origin not in found:
                found.add(origin)
                origin = self._trace.origin(origin)
        return found

    def _is_kept(self, entry: Entry) -> bool:
        return not self._kept.isdisjoint(entry.numbers)

    def _folded(self, entries: list[Entry]) -> list[Entry]:
        """Fold exchanges until the trace is short. Early ones go first, because the harm is done later."""
        entries = [*self._without_bystanders(entries)]
        exchanges = self._exchanges([entry for entry in entries if not self._is_idle(entry)] or entries)
        height = _height(chain(*exchanges))
        found: list[Entry] = []
        for exchange in exchanges:
            for piece in self._pieces(exchange):
                can_fold = len(piece) > 2 and len(piece[0].nodes) == 1 and exchange[-1] is not entries[-1]
                if height > ENOUGH and can_fold:
                    found.append(self._fold(piece))
                    height -= _height(piece) - _height(found[-1:])
                else:
                    found += piece
        # Each entry begins where the one before has ended, so that it covers the idle ones that were dropped.
        ends = (0, *(entry.last for entry in found))
        return [replace(entry, first=end + 1) for entry, end in zip(found, ends, strict=False)]

    def _without_bystanders(self, entries: list[Entry]) -> Iterator[Entry]:
        """One line stands for each stretch of entries from which no message or state leads to the failure.

        A user's rule may look at any server, and a cluster that does not recover may lack the work of any.
        """
        trace = self._trace
        if trace.calm is not None or self._broken.check in trace.cluster.shared.referee.declared.checks:
            yield from entries
            return
        times = {step.at for step in causes(trace.cluster.steps, self._broken.finding)}

        def matters(entry: Entry) -> bool:
            # A message that never arrives can lead to the failure too.
            if self._is_kept(entry) or entry.paused or (entry.lost and self._shows_losses):
                return True
            return any(scene.step.at in times or not scene.node for scene in trace.scenes[entry.first - 1 : entry.last])

        for is_cause, group in groupby(entries, matters):
            stretch = [*group]
            if is_cause or len(stretch) < 2:
                yield from stretch
            else:
                yield self._gap(stretch, "unrelated to the failure")

    def _is_idle(self, entry: Entry) -> bool:
        """Whether the entry is a timer that does nothing, or only repeats messages that are lost again.

        Such a timer only has to run out because a later one does, so it joins the next line.
        """
        scene = self._trace.scenes[entry.first - 1]
        if self._is_kept(entry) or entry.last == len(self._trace.scenes):
            return False
        if scene.step.timer in ("", NEWS) or entry.effects or entry.printed or entry.paused:
            return False
        earlier = (other for other in self._trace.entries[: entry.first - 1] if other.nodes == entry.nodes)
        is_unheard = len([*self._trace.never_delivered(entry.first, scene)]) == len(scene.sent)
        return not scene.sent or (is_unheard and any(other.lost.keys() == entry.lost.keys() for other in earlier))

    def _exchanges(self, entries: list[Entry]) -> list[list[Entry]]:
        """The entries in groups: a timer or a request, with the messages that follow it and are not late or copies."""
        found: list[list[Entry]] = []
        for entry in entries:
            scene = self._trace.scenes[entry.first - 1]
            origin = self._trace.scenes[found[-1][0].first - 1].step if found else None
            packet = scene.step.packet
            follows = origin is not None and (scene.to_itself or (packet is not None and packet.sent_at >= origin.at))
            is_plain = bool(found and found[-1][0].nodes and entry.nodes) and not (entry.mark and packet)
            if follows and origin and origin.kind in (FIRE, ASK) and is_plain:
                found[-1].append(entry)
            else:
                found.append([entry])
        return found

    def _pieces(self, exchange: list[Entry]) -> list[list[Entry]]:
        """The exchange, cut around each message that is kept. Its timer or request is told even if it is folded."""
        pieces = [exchange[:1]]
        for entry in exchange[1:]:
            if self._is_kept(entry):
                pieces += [[entry], []]
            else:
                pieces[-1].append(entry)
        return pieces

    def _fold(self, exchange: list[Entry]) -> Entry:
        first = exchange[0]
        last = exchange[-1]
        net = _net(self._trace, first.first, last.last)
        actor = first.nodes[0]
        others = [name for name in dict.fromkeys(name for entry in exchange for name in entry.nodes) if name != actor]
        kinds = dict.fromkeys(entry.what.partition("(")[0] for entry in exchange[1:])
        how = (
            f"and is elected after contacting {join_with_and(others)}" if "role=leader" in net[actor] and others else ""
        )
        how = how or f"and contacts {join_with_and(others or ['itself'])} ({', '.join(kinds)})"
        effects = net.pop(actor)
        are_voters = "role=leader" in effects and all({*changed} <= {*effects} for changed in net.values())
        for same, nodes in groupby((name for name in net if net[name] and not are_voters), key=net.__getitem__):
            effects += [f"on {join_with_and(list(nodes))}: {same[0]}", *same[1:]]
        mark = f"{first.mark} {how}".strip()
        printed = [f"{entry.nodes[0]}: {line}" for entry in exchange for line in entry.printed]
        return replace(self._summed_up(exchange), mark=mark, effects=effects, printed=printed)

    def _abridged(self, entries: list[Entry]) -> list[Entry]:
        """Leave out the middle of a long trace, such as that of a server that stops after hundreds of requests."""
        middle = entries[BEGINNING:-END]
        if len(middle) < BEGINNING:
            return entries
        found = entries[:BEGINNING]
        for is_kept, group in groupby(middle, self._is_kept):
            stretch = [*group]
            if is_kept or len(stretch) < 2:
                found += stretch
            else:
                answers = sum(len(entry.answers) for entry in stretch)
                found.append(self._gap(stretch, f"with {counted(answers, 'response')}"))
        return [*found, *entries[-END:]]

    def _gap(self, entries: list[Entry], remark: str) -> Entry:
        whole = self._summed_up(entries)
        what = f"(steps omitted, {remark})"
        return Entry(whole.first, whole.last, what=what, lost=whole.lost, fate=whole.fate, paused=whole.paused)

    def _summed_up(self, entries: list[Entry]) -> Entry:
        """Like `_merged`, but without the messages that never arrive if the failure does not depend on that."""
        whole = _merged(entries)
        return whole if self._shows_losses else replace(whole, lost={})


def _merged(entries: Sequence[Entry]) -> Entry:
    """The first entry, with the steps, losses and pauses of all."""
    lost: dict[str, list[str]] = {}
    for entry in entries:
        for kind, targets in entry.lost.items():
            both = [*dict.fromkeys((*lost.get(kind, ()), *targets))]
            lost[kind] = ["all"] if "all" in both else both
    paused = [*dict.fromkeys(node for entry in entries for node in entry.paused)]
    return replace(entries[0], last=entries[-1].last, lost=lost, paused=paused)


def _net(trace: Trace, first: int, last: int) -> dict[str, list[str]]:
    """By server: what these scenes together have done."""
    scenes = trace.scenes[first - 1 : last]
    found = {}
    for node in dict.fromkeys(scene.node for scene in scenes):
        own = [scene for scene in scenes if scene.node == node]
        whole = replace(own[-1], before=own[0].before, saved=[name for scene in own for name in scene.saved], sent=[])
        answers = (effect for scene in own for effect in trace.effects(scene) if effect.startswith(ANSWERS))
        found[node] = [*trace.effects(whole), *answers]
    return found


def _are_alike(one: Entry, other: Entry) -> bool:
    """Whether both tell of the same message in the same way, and have no printed lines."""
    is_same = (one.what, one.mark) == (other.what, other.mark)
    return is_same and bool(other.sources) and not (one.printed or other.printed)


def _height(entries: Iterable[Entry]) -> int:
    return sum(1 for entry in entries for _ in entry.lines())

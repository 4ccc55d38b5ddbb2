"""Tells a failing run: a line for each step, and then the facts that contradict each other.

Steps that are alike share a line. If the story is still long, each quiet exchange becomes one line with its net effect:
a timer or a request, and the messages that it sets off, none of which is late or a duplicate.
"""

from __future__ import annotations

import os
import re
from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, compress, groupby, islice
from operator import attrgetter
from typing import Any

from algorithms.machine import Send, counted
from algorithms.maelstrom.protocol import Message
from algorithms.units import MS
from playground.checks.histories.history import Operation
from playground.io.wording import listed
from playground.runs.playing.result import LIVENESS
from playground.search.told import Fact, Told, ToldStep
from playground.session.language import write_duration
from playground.systems.maelstrom.rules.declared import requests_of
from playground.systems.maelstrom.search.aftermath import Aftermath
from playground.systems.maelstrom.search.clients import READ
from playground.systems.maelstrom.search.cluster import Cluster
from playground.systems.maelstrom.search.endings import Broken
from playground.systems.maelstrom.search.narrator import Narrator, Scene, name_on_disk
from playground.systems.maelstrom.search.needs import Needs
from playground.systems.maelstrom.search.shrinking import causes
from playground.systems.maelstrom.search.steps import (
    ASK,
    CALM,
    DELIVER,
    FIRE,
    MEMBERS,
    RESTART,
    STALL,
    WAIT,
    Packet,
    Step,
)
from playground.systems.maelstrom.search.values import as_json, changes, result_of, roughly
from playground.systems.maelstrom.search.waiting import Standstill
from playground.systems.maelstrom.server import NEWS, WAKE
from playground.systems.maelstrom.settings import SERVICES_NODE
from playground.systems.program.tracebacks import BEGINNING as TRACEBACK
from playground.systems.program.tracebacks import outside_libraries

WIDTH = 100
ENOUGH = 22
"""Folding stops when the steps take so many lines."""
MARGIN = " " * 8
MOST_FACTS = 8
MOST_OF_A_TRACEBACK = 30
MOST_PRINTED = 4
"""Lines under one entry of a folded story."""
CONTINUATION = re.compile(r"""(\w+: )?[\s{}\[\]()'"]""")
"""The beginning of a line that is a piece of a value, perhaps after the name of its server."""
ANSWERS = "ANSWERS"
"""Begins each effect that is an answer to a client."""
BEGINNING, END = 8, 40
"""A folded story has at most so many entries before and after the middle that it leaves out."""


@dataclass
class Entry:
    """What is told of the scenes `first` to `last`, which are counted from 1: `nodes` get `what` from `sources`."""

    first: int
    last: int
    nodes: list[str]
    what: str
    sources: list[str]
    mark: str
    effects: list[str]
    lost: dict[str, list[str]]
    """By type: the targets of the messages that never arrive."""
    printed: list[str]
    fate: str = "LOST"
    """What those messages are called."""

    def lines(self) -> Iterator[str]:
        """The entry behind the numbers of its scenes, without what was printed."""
        numbers = str(self.first) if self.first == self.last else f"{self.first}-{self.last}"
        return wrapped(f"{numbers:>6}  ", self.clauses())

    def clauses(self) -> list[str]:
        head = f"{listed(self.nodes)} {self.what}".strip()
        if self.sources:
            head = f"{listed(self.nodes)} get{'s' * (len(self.nodes) == 1)} {self.what} from {listed(self.sources)}"
        lost = ", ".join(f"{kind} to {' '.join(targets)}" for kind, targets in self.lost.items())
        parts = [*self.effects, *([f"{self.fate}: {lost}"] if lost else [])]
        clauses = [f"{head}{self.mark and f' {self.mark}'}{':' * bool(parts)}", *(f"{part}," for part in parts[:-1])]
        return [*clauses, *parts[-1:]]


def quoted(printed: Sequence[str], folds: bool) -> Iterator[str]:
    """What a server has printed or logged. A folded story has only the last lines, and one line for each."""
    opening = f"{MARGIN}  | "
    room = WIDTH - len(opening)
    if folds and len(printed) > MOST_PRINTED:
        shown = ([line for line in printed if not CONTINUATION.match(line)] or printed)[1 - MOST_PRINTED :]
        printed = [f"({len(printed) - len(shown)} more lines)", *shown]
    for line in printed:
        if folds:
            yield opening + (line if len(line) <= room else f"{line[: room - 1]}…")
        else:
            yield from (opening + line[start : start + room] for start in range(0, len(line), room))


def _with_traceback(printed: list[str]) -> Iterator[str]:
    """Like `quoted` in a folded story, but the last traceback keeps all frames of the user's code."""
    start = len(printed) - 1 - printed[::-1].index(TRACEBACK)
    yield from quoted(printed[:start], folds=True)
    own = [*compress(printed[start:], outside_libraries(printed[start:]))][-MOST_OF_A_TRACEBACK:]
    # With the whole path, a row could end in the middle of the file's name or of the line number.
    yield from quoted([line.replace(f'File "{os.getcwd()}{os.sep}', 'File "') for line in own], folds=False)


def wrapped(opening: str, clauses: Sequence[str]) -> Iterator[str]:
    """Lines break between clauses, and within one only if it is too long for a line."""
    indent = f"{MARGIN}    "
    pieces = (
        word for clause in clauses for word in (clause.split(" ") if len(clause) > WIDTH - len(indent) else (clause,))
    )
    line = ""
    for piece in pieces:
        if line and len(line) + 1 + len(piece) > WIDTH:
            yield line
            line, opening = "", indent
        line = f"{line} {piece}" if line else f"{opening}{piece}"[:WIDTH]
    yield line


class Story:
    """The story of a run that the narrator has watched."""

    def __init__(
        self, cluster: Cluster, narrator: Narrator, broken: Broken, aftermath: Aftermath, needs: Needs | None
    ) -> None:
        self._cluster, self._narrator, self._writer = cluster, narrator, narrator.writer
        self._check, self._finding, self._cause = broken.check, broken.finding, broken.cause
        self._calm, self._needs = aftermath.calm, needs
        self._needs_loss = needs is None or "loses" in needs.faults
        steps = [step for step in cluster.steps if self._calm is None or step.at <= self._calm.at]
        self._scenes = narrator.scenes([*steps, *aftermath.shown])
        if needs and "delays" in needs.faults:
            self._scenes = [*_with_delays(self._scenes)]
        self._operations = cluster.clients.history.operations
        self._asks = {step.at: step for step in cluster.steps if step.kind == ASK}
        self._shows_saves = any(step.kind == RESTART for step in steps)
        self._shows_time = any(scene.step.timer == WAKE or _is_a_time(scene.after) for scene in self._scenes)
        self._entries = [self._entry(number, scene) for number, scene in enumerate(self._scenes, 1)]

    def lines(self, folds: bool) -> list[str]:
        """The story in lines of at most `WIDTH` columns. If it `folds`, a long one is shortened."""
        entries, found = self._joined(self._entries), []
        for node, boot in self._narrator.boots.items():
            if boot.printed and not (folds and entries):
                found += [f"{MARGIN}{node} starts", *quoted(boot.printed, folds)]
        for entry in _abridged(self._folded(entries)) if folds else entries:
            has_crashed = entry.last == len(self._scenes) and TRACEBACK in entry.printed
            found += [
                *entry.lines(),
                *(_with_traceback(entry.printed) if folds and has_crashed else quoted(entry.printed, folds)),
            ]
        facts = self._facts()
        conclusion, *calls = self._conclusion(facts)
        for sentence in (*(fact.text for fact in facts), f"✗ {conclusion}"):
            found += wrapped("  ", sentence.split(" "))
        return [*found, *(call if len(call) <= WIDTH else f"{call[: WIDTH - 1]}…" for call in calls)]

    def told(self) -> Told:
        boots, facts = self._narrator.boots, self._facts()
        conclusion, *calls = self._conclusion(facts)
        return Told(
            check=self._check,
            node=self._cluster.plan.settings.node,
            servers=self._cluster.names,
            start={node: as_json(boot.after) for node, boot in boots.items()},
            start_timers={node: boot.timers for node, boot in boots.items()},
            steps=tuple(self._told_steps()),
            facts=tuple(facts),
            conclusion=conclusion,
            calls=tuple(calls),
            needs=self._needs.sentence if self._needs else "",
        )

    def _told_steps(self) -> Iterator[ToldStep]:
        latest = dict(self._narrator.boots)
        for scene, entry in zip(self._scenes, self._entries, strict=True):
            step, packet = scene.step, None if scene.to_itself else scene.step.packet
            if step.kind not in (STALL, MEMBERS):  # These steps have no turn, so their scenes have no attributes.
                latest[scene.node] = scene
            state = latest[scene.node]
            if scene.to_itself:
                source, sent_in = scene.node, entry.first - 1
            elif packet:
                source, sent_in = packet.source, self._number(packet.sent_at)
            else:
                source, sent_in = step.client, 0
            message = scene.to_itself or (packet and packet.message)
            request_or_timer = step.call.request if step.call else step.timer
            lost = [*self._never_delivered(entry.first, scene)] if self._needs_loss else []
            yield ToldStep(
                number=entry.first,
                at=step.at,
                kind=DELIVER if scene.to_itself else step.kind,
                node=scene.node,
                text=" ".join(entry.clauses()),
                source=source,
                message_type=message.type_name if message else request_or_timer,
                what=entry.what,
                mark=self._mark(entry.first, packet) if packet else "",
                sent_in=sent_in,
                changes=tuple(changes(scene.before, scene.after, with_old=step.kind == RESTART)),
                printed=tuple(compress(scene.printed, outside_libraries(scene.printed))),
                sent=tuple((send.target, _type_of(send), "lost" * (send in lost)) for send in scene.sent),
                attributes=as_json(state.after),
                timers=state.timers,
                role=state.status.role,
                term=state.status.term,
            )

    def _number(self, at: int) -> int:
        """The number of the first scene of the step at this time; 0 for the boots."""
        if not self._scenes or at < self._cluster.steps[0].at:
            return 0
        return min(bisect_left(self._scenes, at, key=attrgetter("until")) + 1, len(self._scenes))

    def _is_left_out(self, at: int | None) -> bool:
        """Whether this time lies after the faults, in a step that the trace does not show."""
        return bool(self._calm and at and at > self._calm.at and not any(scene.covers(at) for scene in self._scenes))

    def _when(self, at: int) -> str:
        if self._is_left_out(at):
            return "after the faults"
        return f"in step {number}" if (number := self._number(at)) else "at the start"

    # ------------------------------------------------------------ single steps

    def _entry(self, number: int, scene: Scene) -> Entry:
        step = scene.step
        entry = Entry(number, number, [scene.node], "", [], "", self._effects(scene), {}, scene.printed)
        if scene.to_itself is not None:
            entry.what, entry.sources = self._message(scene.to_itself), ["itself"]
        elif step.packet is not None:
            message = step.packet.message
            entry.nodes, entry.what = [message.dest or scene.node], self._message(message)
            entry.sources = [message.src if step.packet.source == SERVICES_NODE else step.packet.source]
            if mark := self._mark(number, step.packet):
                sent_in = self._number(step.packet.sent_at)
                sent = f"step {sent_in}" if sent_in else "the start"
                entry.mark = f"AGAIN (a duplicate from {sent})" if mark == "copy" else f"LATE (from {sent})"
        elif step.kind == ASK:
            entry.what, entry.sources = self._request(step), [step.client]
        else:
            entry.what = self._happening(scene)
        if self._shows_time and step.kind in (FIRE, ASK, RESTART) and scene.to_itself is None:
            entry.mark = f"at {step.at / 1e6:.4g} s"
        if not self._needs_loss:
            entry.fate = "not yet delivered"
        for send in self._never_delivered(number, scene):
            entry.lost.setdefault(_type_of(send), []).append(send.target)
        entry.lost = {
            kind: ["all"] if len({*targets}) == len(self._cluster.names) - 1 > 1 else targets
            for kind, targets in entry.lost.items()
        }
        return entry

    def _happening(self, scene: Scene) -> str:
        step = scene.step
        if step.kind == RESTART:
            return f"loses power and RESTARTS ({_fate_of_saves(step)})" if step.loses_writes else "RESTARTS"
        epoch = sum(other.kind == MEMBERS and other.at <= step.at for other in self._cluster.steps)
        converge = f"the servers get {write_duration(self._cluster.plan.settle)} to converge"
        then = "clients try one server after another" if self._check == LIVENESS else converge
        has_faults = self._needs is None or self._needs.faults
        return {
            FIRE: {WAKE: "wakes up", NEWS: "hears of the new members"}.get(step.timer, f"times out ({step.timer})"),
            MEMBERS: f"{'JOINS' if step.amount else 'LEAVES'} (epoch {epoch})",
            STALL: "has a disk that STALLS: nothing that it sends after its next save leaves",
            WAIT: f"Time passes: {roughly(step.amount)}",
            CALM: f"{'All faults end, and' if has_faults else 'Now'} {then} (repeated steps are left out)",
        }[step.kind]

    def _message(self, message: Message) -> str:
        forwarded = self._writer.request(message.body) if message.src in self._cluster.clients.callers else ""
        return f"{message.src}'s {forwarded}" if forwarded and not message.dest else self._writer.message(message.body)

    def _request(self, step: Step) -> str:
        assert step.call is not None, "A client has made it."
        settings = self._cluster.plan.settings
        return self._writer.request(step.call.body(settings.workload, requests_of(settings)))

    def _result(self, operation: Operation) -> str:
        return result_of(operation, self._cluster.plan.settings.workload)

    def _mark(self, number: int, packet: Packet) -> str:
        """`copy`, `late` or nothing, for the packet that arrives in this scene.

        It is late if another has overtaken it, or a timeout, a request or a restart came meanwhile.
        """
        since = self._scenes[self._number(packet.sent_at) : number - 1]
        between = [scene.step for scene in since if scene.step.at > packet.sent_at]
        if any(step.packet is packet for step in between):
            return "copy"
        link = self._cluster.links[packet.source, packet.target]
        is_overtaken = any(step.packet in link[packet.place :] for step in between)
        needs_delay = self._needs is None or "delays" in self._needs.faults
        is_held = any(step.kind in (FIRE, WAIT, RESTART, ASK, MEMBERS) for step in between)
        is_late = is_overtaken or (is_held and (needs_delay or not packet.is_reliable))
        return "late" if is_late else ""

    def _effects(self, scene: Scene) -> list[str]:
        found = changes(scene.before, scene.after, with_old=scene.step.kind == RESTART)
        if scene.saved and self._shows_saves:
            found.append(f"saves {listed([*dict.fromkeys(scene.saved)])}{' (not synced)' * scene.is_stalled}")
        for send in scene.sent:
            if send.target in self._cluster.clients.callers and send.target != SERVICES_NODE:
                answered = (one for one in self._operations if scene.covers(one.ended_at))
                found += [
                    f"{ANSWERS} {send.target}: {self._result(one)}" for one in answered if one.client == send.target
                ]
        return list(dict.fromkeys(found))

    def _never_delivered(self, number: int, scene: Scene) -> Iterator[Send]:
        """The lost messages of a scene. If only deliveries follow it, its messages are merely still under way."""
        is_calm = self._calm is not None and scene.step.at > self._calm.at
        if is_calm or all(later.step.kind == DELIVER for later in islice(self._scenes, number, None)):
            return
        for send in scene.sent:
            link = self._cluster.links.get((scene.node, send.target), ())
            packet = next(
                (packet for packet in link if packet.message is send.message and scene.covers(packet.sent_at)), None
            )
            if packet is not None and not packet.deliveries and not packet.is_reliable:
                yield send

    # ------------------------------------------------------------ folding

    def _joined(self, entries: list[Entry]) -> list[Entry]:
        """Join neighbours in which several servers get the same and do the same, or one gets the same from several."""
        found: list[Entry] = []
        for entry in entries:
            last = found[-1] if found else None
            if last is None or not _are_alike(last, entry):
                found.append(entry)
            elif last.sources == entry.sources and last.effects == entry.effects and entry.nodes[0] not in last.nodes:
                found[-1] = replace(last, last=entry.last, nodes=last.nodes + entry.nodes, lost=_lost((last, entry)))
            elif last.nodes == entry.nodes and entry.sources[0] not in last.sources and not _answers_in(last.effects):
                effects = self._net(last.first, entry.last)[self._scenes[entry.last - 1].node]
                sources = last.sources + entry.sources
                found[-1] = replace(last, last=entry.last, sources=sources, effects=effects, lost=_lost((last, entry)))
            else:
                found.append(entry)
        return found

    def _net(self, first: int, last: int) -> dict[str, list[str]]:
        """By server: what these scenes together have done."""
        scenes, found = self._scenes[first - 1 : last], {}
        for node in dict.fromkeys(scene.node for scene in scenes):
            own = [scene for scene in scenes if scene.node == node]
            whole = replace(
                own[-1], before=own[0].before, saved=[name for scene in own for name in scene.saved], sent=[]
            )
            answers = (answer for scene in own for answer in _answers_in(self._effects(scene)))
            found[node] = [*self._effects(whole), *answers]
        return found

    def _folded(self, entries: list[Entry]) -> list[Entry]:
        """Fold exchanges until the story is short. Early ones go first, because the harm is done later."""
        found: list[Entry] = []
        if _height(entries) <= ENOUGH:
            return entries
        entries = [*self._without_bystanders(entries)]
        exchanges = self._exchanges([entry for entry in entries if not self._is_idle(entry)] or entries)
        height = _height(chain(*exchanges))
        for exchange in exchanges:
            if height > ENOUGH and len(exchange) > 2 and exchange[-1] is not entries[-1]:
                found.append(self._fold(exchange))
                height -= _height(exchange) - _height(found[-1:])
            else:
                found += exchange
        # Each entry begins where the one before has ended, so that it covers the idle ones that were dropped.
        ends = (0, *(entry.last for entry in found))
        return [replace(entry, first=end + 1) for entry, end in zip(found, ends, strict=False)]

    def _without_bystanders(self, entries: list[Entry]) -> Iterator[Entry]:
        """One line stands for each stretch of entries from which no message or state leads to the failure.

        A user's rule may look at any server, and a cluster that does not recover may lack the work of any.
        """
        if self._calm is not None or self._check in self._cluster.shared.referee.declared.checks:
            yield from entries
            return
        times = {step.at for step in causes(self._cluster.steps, self._finding)}

        def matters(entry: Entry) -> bool:
            return any(scene.step.at in times or not scene.node for scene in self._scenes[entry.first - 1 : entry.last])

        for is_cause, group in groupby(entries, matters):
            stretch = [*group]
            yield from stretch if is_cause or len(stretch) < 2 else [_gap(stretch, "which do not lead to the failure")]

    def _is_idle(self, entry: Entry) -> bool:
        """Whether the entry is a timer that does nothing, or only repeats messages that are lost again.

        Such a timer only has to run out because a later one does, so it joins the next line.
        """
        scene = self._scenes[entry.first - 1]
        if scene.step.timer in ("", NEWS) or entry.effects or entry.printed or entry.last == len(self._scenes):
            return False
        earlier = (other for other in self._entries[: entry.first - 1] if other.nodes == entry.nodes)
        is_unheard = len([*self._never_delivered(entry.first, scene)]) == len(scene.sent)
        return not scene.sent or (is_unheard and any(other.lost.keys() == entry.lost.keys() for other in earlier))

    def _exchanges(self, entries: list[Entry]) -> list[list[Entry]]:
        """The entries in groups: a timer or a request, with the messages that follow it and are not late or copies."""
        found: list[list[Entry]] = []
        for entry in entries:
            scene = self._scenes[entry.first - 1]
            origin = self._scenes[found[-1][0].first - 1].step if found else None
            packet = scene.step.packet
            follows = origin is not None and (scene.to_itself or (packet is not None and packet.sent_at >= origin.at))
            is_plain = bool(found and found[-1][0].nodes and entry.nodes) and not (entry.mark and packet)
            if follows and origin and origin.kind in (FIRE, ASK) and is_plain:
                found[-1].append(entry)
            else:
                found.append([entry])
        return found

    def _fold(self, exchange: list[Entry]) -> Entry:
        first, last = exchange[0], exchange[-1]
        net, actor = self._net(first.first, last.last), first.nodes[0]
        others = [name for name in dict.fromkeys(name for entry in exchange for name in entry.nodes) if name != actor]
        kinds = dict.fromkeys(entry.what.partition("(")[0] for entry in exchange[1:])
        how = f"and is elected after talking to {listed(others)}" if "role=leader" in net[actor] and others else ""
        how = how or f"and talks to {listed(others or ['itself'])} ({', '.join(kinds)})"
        effects = net.pop(actor)
        are_voters = "role=leader" in effects and all({*changed} <= {*effects} for changed in net.values())
        for same, nodes in groupby((name for name in net if net[name] and not are_voters), key=net.__getitem__):
            effects += [f"on {listed(list(nodes))}: {same[0]}", *same[1:]]
        mark = f"{first.mark} {how}".strip()
        printed = [f"{entry.nodes[0]}: {line}" for entry in exchange for line in entry.printed]
        return replace(first, last=last.last, mark=mark, effects=effects, lost={}, printed=printed)

    # ------------------------------------------------------------ the ending

    def _conclusion(self, facts: Sequence[Fact]) -> list[str]:
        """The last sentence, and then the lines of a traceback."""
        finding, last = self._finding, len(self._scenes)
        sentence, *calls = finding.sentence.split("\n")
        if not facts and finding.nodes:
            when = f"Step {last}" if last else "At the start"
            sentence = f"{'Later' if self._is_left_out(finding.at) else when}: {finding.nodes[0]} {sentence}"
        return [sentence, *calls]

    def _facts(self) -> list[Fact]:
        finding, last, facts = self._finding, len(self._scenes), []
        if self._check == LIVENESS:
            standstill = Standstill(self._cluster, self._narrator, finding.at or 0, self._cause, self._when)
            return [Fact(text, last, last, node) for node, text in standstill.waits()]
        for lead in reversed(finding.leads):
            number = self._last_number(lead.at)
            facts.append(Fact(f"Step {number}: {lead.text}.", number, number, lead.node))
        proof = [part for part in finding.evidence if isinstance(part, Operation)][-MOST_FACTS:]
        return [*facts, *map(self._fact, (*self._refused_and_seen(proof), *proof)), *self._overdue()]

    def _refused_and_seen(self, proof: Sequence[Operation]) -> Iterator[Operation]:
        """The failed writes whose values appear in the proof. They are the cause, but a checker leaves them out."""
        seen = {int(number) for part in proof for number in re.findall(r"\d+", f"{part.argument} {part.result}")}
        known = {part.invoked_at for part in proof}
        for operation in self._operations:
            request = self._asks[operation.invoked_at or 0].request
            if operation.outcome in ("fail", "refused") and operation.invoked_at not in known and request is not None:
                parts = request.parts or [(request.kind, request.key, request.value)]
                if any(kind != READ and value in seen for kind, _, value in parts):
                    yield operation

    def _last_number(self, at: int) -> int:
        return sum(scene.step.at <= at for scene in self._scenes)

    def _fact(self, operation: Operation) -> Fact:
        """What became of an operation of the proof. The checker may have copied it, so it is found by its time."""
        step = self._asks[operation.invoked_at or 0]
        whole = next(candidate for candidate in self._operations if candidate.invoked_at == step.at)
        began, asked = self._number(step.at), f"{step.client}'s {self._request(step)} at {step.node}"
        if whole.ended_at is None:
            return Fact(f"Step {began}: {asked} begins, and is never answered.", began, began, step.node)
        ended = self._last_number(whole.ended_at)
        steps = f"Step {began}" if began == ended else f"Steps {began} to {ended}"
        if self._is_left_out(whole.ended_at):
            steps = "In the end" if self._is_left_out(step.at) else f"From step {began} on"
        text = f"{steps}: {asked} is answered: {self._result(whole)}."
        if whole.outcome == "fail":
            text += " That error promises that the request has no effect, now or later."
        if self._calm is not None and step.at > self._calm.at:
            attributes = changes({}, self._narrator.latest[step.node].after)
            text += f" {step.node} then has {', '.join(attributes)}." if attributes else ""
        return Fact(text, began, ended, step.node)

    def _overdue(self) -> Iterator[Fact]:
        """The timers that were overdue when a server answered. It may have relied on them."""
        ends = [part.ended_at for part in self._finding.evidence if isinstance(part, Operation)]
        for number, scene in enumerate(self._scenes, 1):
            if scene.step.kind == ASK and scene.step.at in ends and scene.overdue and scene.to_itself is None:
                timers = f"timer{'s' * (len(scene.overdue) > 1)} {listed(scene.overdue)}"
                text = f"Step {number}: {scene.node}'s {timers} had not fired yet."
                text += " Timers may be late, as after a pause."
                yield Fact(text, number, number, scene.node)


def _are_alike(one: Entry, other: Entry) -> bool:
    """Whether both tell of the same message in the same way, and have no printed lines."""
    is_same = (one.what, one.mark) == (other.what, other.mark)
    return is_same and bool(other.sources) and not (one.printed or other.printed)


def _answers_in(effects: Iterable[str]) -> list[str]:
    return [effect for effect in effects if effect.startswith(ANSWERS)]


def _height(entries: Iterable[Entry]) -> int:
    return sum(1 for entry in entries for _ in entry.lines())


def _abridged(entries: list[Entry]) -> list[Entry]:
    """Leave out the middle of a long story, such as that of a server that stops after hundreds of requests."""
    middle = entries[BEGINNING:-END]
    if len(middle) < BEGINNING:
        return entries
    answers = sum(len(_answers_in(entry.effects)) for entry in middle)
    return [*entries[:BEGINNING], _gap(middle, f"with {counted(answers, 'answer')}"), *entries[-END:]]


def _gap(entries: list[Entry], remark: str) -> Entry:
    return Entry(entries[0].first, entries[-1].last, [], f"(steps left out, {remark})", [], "", [], {}, [])


def _with_delays(scenes: list[Scene]) -> Iterator[Scene]:
    """Add a wait wherever time passes while a message is under way, and no timer shows that."""
    now = 0
    for place, scene in enumerate(scenes):
        at = scene.step.at
        coming = (later.step.packet for later in islice(scenes, place, None) if later.step.packet)
        if at > now + MS and scene.step.kind not in (FIRE, WAIT) and any(packet.sent_at <= now for packet in coming):
            yield Scene(Step(0, WAIT, "", at - 1, amount=at - now), "", at - 1)
        yield scene
        now = scene.until


def _fate_of_saves(restart: Step) -> str:
    """What a power loss keeps and loses. Where one name was saved several times, the disk may keep an older value."""
    names = [*map(name_on_disk, restart.unsynced)]
    kept, lost = ([*dict.fromkeys(part)] for part in (names[: restart.amount], names[restart.amount :]))
    losses = listed([f"the last {name}" if name in kept else name for name in lost])
    kept = [name for name in kept if name not in lost]
    return f"of its unsynced saves, it {f'keeps {listed(kept)} and ' if kept else ''}LOSES {losses}"


def _type_of(send: Send) -> str:
    assert isinstance(send.message, Message), "Servers and services send nothing else."
    return send.message.type_name


def _is_a_time(value: Any) -> bool:
    return isinstance(value, float) or (isinstance(value, dict) and any(map(_is_a_time, value.values())))


def _lost(entries: Sequence[Entry]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for kind, targets in (pair for entry in entries for pair in entry.lost.items()):
        found[kind] = [*dict.fromkeys((*found.get(kind, ()), *targets))]
    return found

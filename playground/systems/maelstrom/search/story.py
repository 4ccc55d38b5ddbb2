"""Tells a failing run: a line for each step, and then the facts that contradict each other.

Steps that are alike share a line. If the story is still long, each quiet exchange becomes one line with its net effect:
a timer or a request, and the messages that it sets off, none of which is late or a copy.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain, groupby
from typing import Any

from algorithms.machine import Append, Effect, Erase, Event, Received, Save, Send, Started, Trim
from algorithms.maelstrom.protocol import WORKLOADS, Message
from playground.checks.histories.history import Operation
from playground.checks.verdict import Finding
from playground.io.wording import listed
from playground.session.language import write_duration
from playground.systems.maelstrom.guests.python_class import ClassGuest
from playground.systems.maelstrom.search.cluster import ASK, CALM, DELIVER, FIRE, RESTART, STALL, WAIT, Cluster, Step
from playground.systems.maelstrom.search.values import Writer, changes, short, transaction
from playground.systems.maelstrom.settings import SERVICES_NODE
from playground.systems.maelstrom.workloads import json_of

LENIENCE = 5_000
"""Microseconds by which a timer may be late without being called so."""


@dataclass
class Scene:
    """One turn, or a step without one. `before` and `after` are the server's attributes."""

    step: Step
    node: str
    to_itself: Message | None = None
    before: dict[str, Any] = field(default_factory=dict)
    after: dict[str, Any] = field(default_factory=dict)
    saved: list[str] = field(default_factory=list)
    """The names on the disk that it has written."""
    sent: list[Send] = field(default_factory=list)
    """What has left the server. A message behind a stalled disk has not."""
    overdue: list[str] = field(default_factory=list)
    """The server's timers that should have run out by now."""
    is_stalled: bool = False


class Narrator:
    """Watches a run once more, and notes for each turn what the server got and what that changed.

    Give `observe` to a cluster. `shows_keys` says whether the run's requests have several keys.
    """

    def __init__(self, workload: str, shows_keys: bool) -> None:
        self.writer = Writer(WORKLOADS[workload], shows_keys)
        self._scenes: dict[int, list[Scene]] = {}
        """By the time of their step."""
        self.attributes: dict[str, dict[str, Any]] = {}
        """By server: as they are now."""

    def observe(self, cluster: Cluster, node: str, event: Event, effects: Sequence[Effect]) -> None:
        if isinstance(event, Started) and not cluster.steps:
            self.attributes[node] = self._look(cluster, node)
        if not cluster.steps:
            return
        step = cluster.steps[-1]
        scenes = self._scenes.setdefault(step.at, [])
        scenes.append(scene := Scene(step, node))
        if node == SERVICES_NODE:
            scene.sent = [each for each in effects if type(each) is Send]
            return
        if isinstance(event, Received) and event.source == node and isinstance(event.message, Message):
            scene.to_itself = event.message
        host, scene.before = cluster.hosts[node], self.attributes[node]
        scene.after = self.attributes[node] = self._look(cluster, node) or scene.before
        scene.overdue = [name for name, each in host.timers.items() if each.latest < cluster.now - LENIENCE]
        scene.is_stalled, is_fenced = host.is_stalled, host.is_fenced
        for each in effects:
            if isinstance(each, Save | Erase | Append | Trim):
                scene.saved.append(each.cell if isinstance(each, Save | Erase) else each.journal)
                is_fenced |= each.sync and host.is_stalled
            elif type(each) is Send and not is_fenced:
                scene.sent.append(each)

    def _look(self, cluster: Cluster, node: str) -> dict[str, Any]:
        guest = cluster.hosts[node].server.guest
        return self.writer.attributes(guest.subject()) if isinstance(guest, ClassGuest) else {}

    def scenes(self, steps: Sequence[Step]) -> list[Scene]:
        return [scene for step in steps for scene in self._scenes.get(step.at) or [Scene(step, step.node)]]


WIDTH = 100
ENOUGH = 22
"""Folding stops when the steps take so many lines."""
MARGIN = " " * 8
MOST_FACTS = 8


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

    def lines(self) -> Iterator[str]:
        head = f"{listed(self.nodes)} {self.what}".strip()
        if self.sources:
            head = f"{listed(self.nodes)} get{'s' * (len(self.nodes) == 1)} {self.what} from {listed(self.sources)}"
        lost = ", ".join(f"{kind} to {' '.join(targets)}" for kind, targets in self.lost.items())
        parts = [*self.effects, *([f"LOST: {lost}"] if lost else [])]
        number = str(self.first) if self.first == self.last else f"{self.first}-{self.last}"
        clauses = [f"{head}{self.mark and f' {self.mark}'}{':' * bool(parts)}", *(f"{each}," for each in parts[:-1])]
        return wrapped(f"{number:>6}  ", [*clauses, *parts[-1:]])


def wrapped(opening: str, clauses: Sequence[str]) -> Iterator[str]:
    """Lines break between clauses, and within one only if it is too long for a line."""
    indent = f"{MARGIN}    "
    pieces = (word for each in clauses for word in (each.split(" ") if len(each) > WIDTH - len(indent) else (each,)))
    line = ""
    for piece in pieces:
        if line and len(line) + 1 + len(piece) > WIDTH:
            yield line
            line, opening = "", indent
        line = f"{line} {piece}" if line else f"{opening}{piece}"[:WIDTH]
    yield line


class Story:
    """The story of a run that the narrator has watched."""

    def __init__(self, cluster: Cluster, narrator: Narrator, finding: Finding) -> None:
        self._cluster, self._writer, self._finding = cluster, narrator.writer, finding
        self._attributes = narrator.attributes
        self._calm = next((each for each in cluster.steps if each.kind == CALM), None)
        steps = [each for each in cluster.steps if self._calm is None or each.at <= self._calm.at]
        self._scenes = narrator.scenes(steps)
        self._operations = cluster.clients.history.operations
        self._asks = {each.at: each for each in cluster.steps if each.kind == ASK}
        self._shows_saves = any(each.kind == RESTART for each in steps)
        self._shows_time = any(_is_a_time(value) for each in self._scenes for value in each.after.values())

    def __len__(self) -> int:
        return len(self._scenes)

    def lines(self, folds: bool) -> list[str]:
        """Each has 100 columns at most."""
        entries = self._joined([self._entry(number, each) for number, each in enumerate(self._scenes, 1)])
        if folds:
            entries = self._folded(entries)
        return [*(line for each in entries for line in each.lines()), *self._ending()]

    def _number(self, at: int | None) -> int:
        """That of the first scene of the step at this time. All that follows the end of the faults is one step."""
        found = (number for number, each in enumerate(self._scenes, 1) if at is not None and each.step.at >= at)
        return next(found, len(self._scenes))

    # ------------------------------------------------------------ single steps

    def _entry(self, number: int, scene: Scene) -> Entry:
        step, entry = scene.step, Entry(number, number, [scene.node], "", [], "", self._effects(scene), {})
        if scene.to_itself is not None:
            entry.what, entry.sources = self._message(scene.to_itself), ["itself"]
        elif step.packet is not None:
            message = step.packet.message
            entry.nodes, entry.what = [message.dest or scene.node], self._message(message)
            entry.sources = [message.src if step.packet.source == SERVICES_NODE else step.packet.source]
            entry.mark = self._mark(number, step)
        elif step.kind == ASK:
            entry.what, entry.sources = self._request(step), [step.client]
        else:
            entry.what = self._happening(scene)
        if self._shows_time and step.kind in (FIRE, ASK, RESTART) and scene.to_itself is None:
            entry.mark = f"at {step.at / 1e6:.4g} s"
        for kind, target in self._never_delivered(number, scene):
            entry.lost.setdefault(kind, []).append(target)
        entry.lost = {
            kind: ["all"] if len({*each}) == len(self._cluster.names) - 1 > 1 else each
            for kind, each in entry.lost.items()
        }
        return entry

    def _happening(self, scene: Scene) -> str:
        step = scene.step
        if step.kind == RESTART:
            kept = f"all but {step.amount} of " if step.amount else ""
            return f"loses power, with {kept}its unsynced saves, and RESTARTS" if step.loses_writes else "RESTARTS"
        return {
            FIRE: f"times out ({step.timer})",
            STALL: "has a disk that STALLS: nothing that it sends after its next save leaves",
            WAIT: f"{write_duration(step.amount)} pass",
            CALM: f"All faults end, and the servers get {write_duration(self._cluster.plan.settle)} to converge",
        }[step.kind]

    def _message(self, message: Message) -> str:
        forwarded = self._writer.request(message.body) if message.src in self._cluster.clients.callers else ""
        return f"{message.src}'s {forwarded}" if forwarded and not message.dest else self._writer.message(message.body)

    def _request(self, step: Step) -> str:
        assert step.call is not None, "A client has made it."
        return self._writer.request(step.call.body(self._cluster.plan.settings.workload))

    def _mark(self, number: int, step: Step) -> str:
        """A message is late if another has overtaken it, or a timeout, a request or a restart came meanwhile."""
        packet = step.packet
        assert packet is not None, "It is a delivery."
        between = [each.step for each in self._scenes[: number - 1] if each.step.at > packet.sent_at]
        sent = f"step {self._number(packet.sent_at)}" if packet.sent_at else "the start"
        if any(each.packet is packet for each in between):
            return f"AGAIN (a copy from {sent})"
        link = self._cluster.links[packet.source, packet.target]
        is_overtaken = any(each.packet in link[packet.place :] for each in between)
        is_late = is_overtaken or any(each.kind in (FIRE, WAIT, RESTART, ASK) for each in between)
        return f"LATE (from {sent})" if is_late else ""

    def _effects(self, scene: Scene) -> list[str]:
        found = changes(scene.before, scene.after, with_old=scene.step.kind == RESTART)
        if scene.saved and self._shows_saves:
            found.append(f"saves {' and '.join(dict.fromkeys(scene.saved))}{' (not synced)' * scene.is_stalled}")
        for each in scene.sent:
            if each.target in self._cluster.clients.callers and each.target != SERVICES_NODE:
                answered = (one for one in self._operations if one.ended_at == scene.step.at)
                found += [f"ANSWERS {one.client}: {_result(one)}" for one in answered if one.client == each.target]
        return list(dict.fromkeys(found))

    def _never_delivered(self, number: int, scene: Scene) -> Iterator[tuple[str, str]]:
        """The type and target of each lost message. What the last steps send is merely still under way."""
        later = [each.step for each in self._scenes[number:]]
        if not any(each.kind != DELIVER for each in later):
            return
        for send in scene.sent:
            link = self._cluster.links.get((scene.node, send.target), ())
            packet = next(
                (each for each in link if each.message is send.message and each.sent_at == scene.step.at), None
            )
            if packet is not None and not packet.deliveries and SERVICES_NODE not in (packet.source, packet.target):
                yield packet.message.type_name, send.target

    # ------------------------------------------------------------ folding

    def _joined(self, entries: list[Entry]) -> list[Entry]:
        """Several servers get the same message and do the same, or one gets the same from several."""
        found: list[Entry] = []
        for each in entries:
            last = found[-1] if found else None
            if last is None or not each.sources or (last.what, last.mark) != (each.what, each.mark):
                found.append(each)
            elif last.sources == each.sources and last.effects == each.effects and each.nodes[0] not in last.nodes:
                found[-1] = replace(last, last=each.last, nodes=last.nodes + each.nodes, lost=_lost((last, each)))
            elif last.nodes == each.nodes and each.sources[0] not in last.sources and not self._answers(last):
                effects = self._net(last.first, each.last)[self._scenes[each.last - 1].node]
                sources = last.sources + each.sources
                found[-1] = replace(last, last=each.last, sources=sources, effects=effects, lost=_lost((last, each)))
            else:
                found.append(each)
        return found

    def _answers(self, entry: Entry) -> bool:
        return any(each.startswith("ANSWERS") for each in entry.effects)

    def _net(self, first: int, last: int) -> dict[str, list[str]]:
        """By server: what these scenes together have done."""
        scenes, found = self._scenes[first - 1 : last], {}
        for node in dict.fromkeys(each.node for each in scenes):
            own = [each for each in scenes if each.node == node]
            whole = replace(own[-1], before=own[0].before, saved=[name for each in own for name in each.saved], sent=[])
            answers = (text for each in own for text in self._effects(each) if text.startswith("ANSWERS"))
            found[node] = [*self._effects(whole), *answers]
        return found

    def _folded(self, entries: list[Entry]) -> list[Entry]:
        """Early exchanges are folded first: they set the stage, and the harm is done later."""
        found: list[Entry] = []
        if sum(len([*each.lines()]) for each in entries) <= ENOUGH:
            return entries
        exchanges = self._exchanges([each for each in entries if not self._is_idle(each)] or entries)
        for place, exchange in enumerate(exchanges):
            is_long = sum(len([*each.lines()]) for each in chain(found, *exchanges[place:])) > ENOUGH
            can_fold = len(exchange) > 2 and exchange[-1] is not entries[-1]
            found += [self._fold(exchange)] if is_long and can_fold else exchange
        return [
            replace(each, first=last + 1)
            for each, last in zip(found, (0, *(each.last for each in found)), strict=False)
        ]

    def _is_idle(self, entry: Entry) -> bool:
        """A timer that does nothing only has to run out because a later one does. It joins the next line."""
        scene = self._scenes[entry.first - 1]
        return scene.step.kind == FIRE and not (entry.effects or scene.sent or entry.last == len(self._scenes))

    def _exchanges(self, entries: list[Entry]) -> list[list[Entry]]:
        found: list[list[Entry]] = []
        for each in entries:
            scene = self._scenes[each.first - 1]
            origin = self._scenes[found[-1][0].first - 1].step if found else None
            packet = scene.step.packet
            follows = origin is not None and (scene.to_itself or (packet is not None and packet.sent_at >= origin.at))
            if follows and origin and origin.kind in (FIRE, ASK) and not (each.mark and packet):
                found[-1].append(each)
            else:
                found.append([each])
        return found

    def _fold(self, exchange: list[Entry]) -> Entry:
        first, last = exchange[0], exchange[-1]
        net, actor = self._net(first.first, last.last), first.nodes[0]
        others = [name for name in dict.fromkeys(name for each in exchange for name in each.nodes) if name != actor]
        kinds = dict.fromkeys(each.what.partition("(")[0] for each in exchange[1:])
        how = f"and is elected after talking to {listed(others)}" if "role=leader" in net[actor] and others else ""
        how = how or f"and talks to {listed(others or ['itself'])} ({', '.join(kinds)})"
        effects = net.pop(actor)
        are_voters = "role=leader" in effects and all({*each} <= {*effects} for each in net.values())
        for same, nodes in groupby((name for name in net if net[name] and not are_voters), key=net.__getitem__):
            effects += [f"on {listed(list(nodes))}: {same[0]}", *same[1:]]
        mark = f"{first.mark} {how}".strip()
        return replace(first, last=last.last, mark=mark, effects=effects, lost={})

    # ------------------------------------------------------------ the ending

    def _ending(self) -> Iterator[str]:
        finding, last = self._finding, len(self._scenes)
        sentence, *calls = finding.sentence.split("\n")
        facts = [f"Step {self._last_number(each.at)}: {each.text}." for each in reversed(finding.leads)]
        proof = [each for each in finding.evidence if isinstance(each, Operation)]
        facts += [self._fact(each) for each in proof[-MOST_FACTS:]]
        if not facts and finding.nodes:
            sentence = f"{f'Step {last}' if last else 'At the start'}: {finding.nodes[0]} {sentence}"
        for each in (*facts, *self._overdue(), f"✗ {_without_lines(sentence)}"):
            yield from wrapped("  ", each.split(" "))
        yield from (each if len(each) <= WIDTH else f"{each[: WIDTH - 1]}…" for each in calls)

    def _last_number(self, at: int) -> int:
        return sum(each.step.at <= at for each in self._scenes)

    def _fact(self, operation: Operation) -> str:
        """The checker may have its own copy of the operation, so it is found by its time."""
        step = self._asks[operation.invoked_at or 0]
        whole = next(each for each in self._operations if each.invoked_at == step.at)
        began, asked = self._number(step.at), f"{step.client}'s {self._request(step)} at {step.node}"
        if whole.ended_at is None:
            return f"Step {began}: {asked} begins, and is never answered."
        ended = self._last_number(whole.ended_at)
        fact = (
            f"Step{f' {began}' if began == ended else f's {began} to {ended}'}: {asked} is answered: {_result(whole)}."
        )
        if self._calm is not None and step.at > self._calm.at:
            fact += f" {step.node} then has {', '.join(changes({}, self._attributes[step.node])) or 'no attributes'}."
        return fact

    def _overdue(self) -> Iterator[str]:
        """A server that answers while one of its timers is overdue may have relied on that timer."""
        ends = [each.ended_at for each in self._finding.evidence if isinstance(each, Operation)]
        for number, scene in enumerate(self._scenes, 1):
            if scene.step.kind == ASK and scene.step.at in ends and scene.overdue and scene.to_itself is None:
                timers = f"timer{'s' * (len(scene.overdue) > 1)} {listed(scene.overdue)}"
                yield f"Step {number}: {scene.node}'s {timers} had not fired yet. Timers may be late, as after a pause."


def _is_a_time(value: Any) -> bool:
    return isinstance(value, float) or (isinstance(value, dict) and any(map(_is_a_time, value.values())))


def _lost(entries: Sequence[Entry]) -> dict[str, list[str]]:
    found: dict[str, list[str]] = {}
    for kind, targets in (pair for each in entries for pair in each.lost.items()):
        found[kind] = [*dict.fromkeys((*found.get(kind, ()), *targets))]
    return found


def _result(operation: Operation) -> str:
    if operation.outcome in ("fail", "info"):
        return str(dict(operation.details).get("error", "error")).partition(":")[0]
    value = json_of(operation.result)
    if operation.outcome == "refused":
        return "refused"
    if operation.f == "txn":
        return transaction(value)
    if operation.f in ("send", "poll"):
        return f"offset {value[0][2][0]}" if operation.f == "send" else short(value[0][1])
    return "no value" if value is None and operation.f == "get" else "ok" if value is None else short(value)


def _without_lines(sentence: str) -> str:
    """Checkers of histories name operations by their lines in a file, and there is none."""
    return re.sub(r" (by|at|on) line \d+", "", sentence)

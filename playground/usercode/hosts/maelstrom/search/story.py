"""Tells a failing run, as lines or as plain data: its steps, and then the facts that contradict each other."""

from collections.abc import Iterator
from itertools import compress

from playground.experiments import FailureDescription, ToldStep
from playground.usercode.hosts.maelstrom.search.aftermath import Aftermath
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.conclusion import Conclusion
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.entries import MARGIN, WIDTH, quoted, with_traceback, wrapped
from playground.usercode.hosts.maelstrom.search.folding import Folding, joined
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.needs import Needs
from playground.usercode.hosts.maelstrom.search.steps import (
    DELIVER,
    MEMBERS,
    RESTART,
    STALL,
)
from playground.usercode.hosts.maelstrom.search.trace import Trace, type_of
from playground.usercode.hosts.maelstrom.search.values import as_json, changes
from playground.usercode.hosts.program import BEGINNING as TRACEBACK
from playground.usercode.hosts.program import outside_libraries


class Story:
    """The story of a run that the narrator has watched."""

    def __init__(
        self, cluster: Cluster, narrator: Narrator, broken: Broken, aftermath: Aftermath, needs: Needs | None
    ) -> None:
        self._boots = narrator.boots
        self._broken = broken
        self._needs = needs
        self._trace = Trace(cluster, narrator, broken.check, aftermath, needs)
        self._conclusion = Conclusion(self._trace, narrator, broken)

    def lines(self, folds: bool) -> list[str]:
        """The story in lines of at most `WIDTH` columns. If it `folds`, a long one is shortened."""
        trace = self._trace
        conclusion = self._conclusion
        entries = Folding(trace, self._broken, conclusion.named).entries() if folds else joined(trace)
        found = []
        for node, boot in self._boots.items():
            if boot.printed and not (folds and entries):
                found += [f"{MARGIN}{node} starts", *quoted(boot.printed, folds)]
        for entry in entries:
            has_crashed = entry.last == len(trace.scenes) and TRACEBACK in entry.printed
            found += entry.lines()
            found += with_traceback(entry.printed) if folds and has_crashed else quoted(entry.printed, folds)
        for sentence in (*(fact.text for fact in conclusion.facts), f"✗ {conclusion.sentence}"):
            found += wrapped("  ", sentence.split(" "))
        return [*found, *(call if len(call) <= WIDTH else f"{call[: WIDTH - 1]}…" for call in conclusion.calls)]

    def told(self) -> FailureDescription:
        cluster = self._trace.cluster
        return FailureDescription(
            check=self._broken.check,
            node=cluster.plan.settings.node,
            servers=cluster.names,
            start={node: as_json(boot.after) for node, boot in self._boots.items()},
            start_timers={node: boot.timers for node, boot in self._boots.items()},
            steps=tuple(self._told_steps()),
            facts=tuple(self._conclusion.facts),
            conclusion=self._conclusion.sentence,
            calls=tuple(self._conclusion.calls),
            needs=self._needs.sentence if self._needs else "",
        )

    def _told_steps(self) -> Iterator[ToldStep]:
        trace = self._trace
        faults = trace.needed_faults()
        latest = dict(self._boots)
        for scene, entry in zip(trace.scenes, trace.entries, strict=True):
            step = scene.step
            packet = None if scene.to_itself else scene.step.packet
            if step.kind not in (STALL, MEMBERS):  # These steps have no turn, so their scenes have no attributes.
                latest[scene.node] = scene
            state = latest[scene.node]
            if scene.to_itself:
                source = scene.node
                sent_in = entry.first - 1
            elif packet:
                source = packet.source
                sent_in = trace.number(packet.sent_at)
            else:
                source = step.client
                sent_in = 0
            message = scene.to_itself or (packet and packet.message)
            request_or_timer = step.call.request if step.call else step.timer
            lost = [*trace.never_delivered(entry.first, scene)] if trace.may_need("loses") else []
            fates = ["lost" if send in lost else "" for send in scene.sent]
            sent = tuple((send.target, type_of(send), fate) for send, fate in zip(scene.sent, fates, strict=True))
            yield ToldStep(
                number=entry.first,
                at=step.at,
                kind=DELIVER if scene.to_itself else step.kind,
                node=scene.node,
                text=" ".join(entry.clauses()),
                source=source,
                message_type=message.type_name if message else request_or_timer,
                what=entry.what,
                mark=trace.mark(entry.first, packet) if packet else "",
                sent_in=sent_in,
                changes=tuple(changes(scene.before, scene.after, with_old=step.kind == RESTART)),
                printed=tuple(compress(scene.printed, outside_libraries(scene.printed))),
                sent=sent,
                attributes=as_json(state.after),
                timers=state.timers,
                role=state.status.role,
                term=state.status.term,
                fault=faults.get(entry.first, ""),
            )

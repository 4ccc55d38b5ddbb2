"""The end of a trace: the facts that contradict each other, and the sentence that follows from them."""

import re
from collections.abc import Iterator, Sequence

from algorithms.machine import counted
from playground.checks import Lead, Operation
from playground.experiments import Fact
from playground.record import LIVENESS
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom.search.clients import READ
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.steps import (
    ASK,
)
from playground.usercode.hosts.maelstrom.search.trace import Trace
from playground.usercode.hosts.maelstrom.search.values import changes
from playground.usercode.hosts.maelstrom.search.waiting import Standstill

MOST_FACTS = 8


class Conclusion:
    """The `facts`, the last `sentence`, and the `calls` of a traceback. They refer to the steps in `named`."""

    def __init__(self, trace: Trace, narrator: Narrator, broken: Broken) -> None:
        self._trace = trace
        self._narrator = narrator
        self._finding = broken.finding
        self._operations = trace.cluster.clients.history.operations
        self._asks = {step.at: step for step in trace.cluster.steps if step.kind == ASK}
        self.named = {len(trace.scenes)}
        self.facts = self._waits(broken.cause) if broken.check == LIVENESS else self._contradiction()
        self.named.update(number for fact in self.facts for number in (fact.first_step, fact.last_step))
        self.sentence, *self.calls = broken.finding.sentence.split("\n")
        if not self.facts and broken.finding.nodes:
            self.sentence = f"{self._moment_of_failure()}: {broken.finding.nodes[0]} {self.sentence}"

    def _moment_of_failure(self) -> str:
        if self._trace.is_left_out(self._finding.at):
            return "Later"
        return f"Step {len(self._trace.scenes)}" if self._trace.scenes else "At the start"

    def _waits(self, request: str) -> list[Fact]:
        last = len(self._trace.scenes)
        standstill = Standstill(self._trace.cluster, self._narrator, self._finding.at or 0, request, self._when)
        return [Fact(text, last, last, node) for node, text in standstill.waits()]

    def _when(self, at: int) -> str:
        if self._trace.is_left_out(at):
            return "after the faults"
        number = self._trace.number(at)
        self.named.add(number)
        return f"in step {number}" if number else "at the start"

    def _contradiction(self) -> list[Fact]:
        proof = self._finding.operations(MOST_FACTS)
        facts = [*map(self._lead, reversed(self._finding.leads))]
        if more := sum(isinstance(part, Operation) for part in self._finding.evidence) - len(proof):
            last = len(self._trace.scenes)
            facts.append(
                Fact(f"The counterexample has {counted(more, 'request')} in addition to the following.", last, last, "")
            )
        return [*facts, *map(self._fact, (*self._refused_and_seen(proof), *proof)), *self._overdue()]

    def _lead(self, lead: Lead) -> Fact:
        number = self._trace.last_number(lead.at)
        if self._trace.is_left_out(lead.at):
            when = "After the faults"
        else:
            when = f"Step {number}" if number else "At the start"
        return Fact(f"{when}: {lead.text}.", number, number, lead.node)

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

    def _fact(self, operation: Operation) -> Fact:
        """What became of an operation of the proof. The checker may have copied it, so it is found by its time."""
        step = self._asks[operation.invoked_at or 0]
        whole = next(candidate for candidate in self._operations if candidate.invoked_at == step.at)
        began = self._trace.number(step.at)
        asked = f'{step.client} sent "{self._trace.request(step)}" to {step.node}'
        if whole.ended_at is None:
            when = "After the faults" if self._trace.is_left_out(step.at) else f"Step {began}"
            return Fact(f"{when}: {asked} but never received a response.", began, began, step.node)
        ended = self._trace.last_number(whole.ended_at)
        steps = f"Step {began}" if began == ended else f"Steps {began}-{ended}"
        if self._trace.is_left_out(whole.ended_at):
            steps = "At the end" if self._trace.is_left_out(step.at) else f"From step {began} on"
        text = f"{steps}: {asked}, which returned {self._trace.result(whole)}."
        if whole.outcome == "fail":
            text += " This error guarantees that the request never takes effect."
        if self._trace.calm is not None and step.at > self._trace.calm.at:
            attributes = changes({}, self._narrator.latest[step.node].after)
            text += f" Final state of {step.node}: {', '.join(attributes)}." if attributes else ""
        return Fact(text, began, ended, step.node)

    def _overdue(self) -> Iterator[Fact]:
        """The timers that were overdue when a server answered. It may have relied on them."""
        ends = [part.ended_at for part in self._finding.evidence if isinstance(part, Operation)]
        for number, scene in enumerate(self._trace.scenes, 1):
            if scene.step.kind == ASK and scene.step.at in ends and scene.overdue and scene.to_itself is None:
                noun = "timers" if len(scene.overdue) > 1 else "timer"
                timers = f"{noun} {join_with_and(scene.overdue)}"
                text = f"Step {number}: {scene.node}'s {timers} had not fired yet."
                text += " Timers can fire late, for example after a pause."
                yield Fact(text, number, number, scene.node)

"""A shortened trace keeps its causes: the faults that the failure needs, and the steps that its sentences name."""

from __future__ import annotations

from functools import partial

import pytest
from helpers.own_nodes import scenario
from helpers.shown_steps import shown_steps, unseen

from algorithms.units import SECOND
from playground.checks.histories.history import Operation
from playground.checks.verdict import Finding
from playground.usercode.hosts.maelstrom.search.aftermath import Aftermath
from playground.usercode.hosts.maelstrom.search.clients import WRITE, Request
from playground.usercode.hosts.maelstrom.search.cluster import Cluster
from playground.usercode.hosts.maelstrom.search.endings import Broken
from playground.usercode.hosts.maelstrom.search.guests import BareGuest, SharedCode
from playground.usercode.hosts.maelstrom.search.narrator import Narrator
from playground.usercode.hosts.maelstrom.search.needs import WORDS, Needs
from playground.usercode.hosts.maelstrom.search.plan import Setting
from playground.usercode.hosts.maelstrom.search.searching import plan_for
from playground.usercode.hosts.maelstrom.search.story import Story

PINGS = """
from playground import Node

class Pings(Node):
    workload = "unique-ids"

    def on_start(self):
        self.term = self.load("term", 0)
        self.set_timer("nap", 0.1)
        self.set_timer("lead", 60)

    def on_generate(self, request):
        self.term += 1
        self.save("term", self.term)
        self.reply(request, id=[self.name, self.term])
        for peer in self.peers:
            self.send(peer, "ping")

    def on_ping(self, message):
        self.send(message["src"], "pong")

    def on_pong(self, message):
        self.term += 1

    def on_timer(self, name):
        if name == "lead":
            self.role, self.term = "leader", 1
"""


class Run:
    """Three servers, whose steps a test chooses. It ends when two of them lead one term."""

    def __init__(self, source=PINGS):
        plan = plan_for(scenario("unique-ids", source), (), "partition+network+pause+crash", ())
        guest = partial(BareGuest, SharedCode("node.py", source))
        self.narrator = Narrator({}, shows_keys=False)
        self.cluster = Cluster(plan, Setting(("n0", "n1", "n2"), "{}", 1), guest, self.narrator.observe)
        self.cluster.start()

    def deliver(self, source, target, place=-1):
        assert self.cluster.deliver(self.cluster.links[source, target][place])

    def exchange(self, peers=("n1", "n2")):
        """A request, with a ping and a pong for each of the peers."""
        self.cluster.ask("n0", Request(WRITE, 0, 0))
        for peer in peers:
            self.deliver("n0", peer)
            self.deliver(peer, "n0")

    def lead(self, node):
        assert self.cluster.fire(node, "nap")
        assert self.cluster.fire(node, "lead")

    def story(self, broken, fault):
        needs = Needs((fault,), f"This needs {WORDS[fault]}.")
        return Story(self.cluster, self.narrator, broken, Aftermath(self.cluster, self.narrator, broken), needs)


def overtake(run):
    run.exchange(["n2"])
    run.exchange()
    run.deliver("n0", "n1", -2)


FAULTS = {
    "restarts": lambda run: run.cluster.restart("n2"),
    "copies": lambda run: run.deliver("n2", "n0"),
    "loses": lambda run: run.exchange(["n1"]),
    "reorders": overtake,
    "pauses": lambda run: run.cluster.fire("n2", "nap", late=SECOND),
}


@pytest.mark.parametrize("exchanges", [6, 45], ids=["folded", "without its middle"])
@pytest.mark.parametrize("fault", FAULTS)
def test_a_fault_and_a_named_step_amid_many_others_are_shown(fault, exchanges):
    run = Run()
    for _ in range(12):
        run.exchange()
    FAULTS[fault](run)
    for _ in range(4):
        run.exchange()
    run.lead("n1")
    for _ in range(exchanges):
        run.exchange()
    with pytest.raises(Broken) as raised:
        run.lead("n0")
    story = run.story(raised.value, fault)
    text = "\n".join(story.lines(folds=True))
    told = story.told()
    assert unseen(text, told) == []
    assert {step.number for step in told.steps if step.fault} <= shown_steps(text, told)
    assert ("overdue on n0, n1 and n2" in " ".join(text.split())) == (fault == "pauses")
    assert len(shown_steps(text, told)) < len(told.steps) / 2
    assert ("steps omitted, with" in text) == (exchanges > 6)


def test_a_message_is_lost_even_at_the_very_end_if_a_later_one_has_passed_it():
    source = PINGS.replace('self.send(peer, "ping")', 'self.send(peer, "ping"); self.send(peer, "fatal")')
    source += "\n    def on_fatal(self, message): raise ValueError\n"
    run = Run(source)
    run.cluster.ask("n0", Request(WRITE, 0, 0))
    with pytest.raises(Broken) as raised:
        run.deliver("n0", "n1")
    assert "LOST: ping to n1" in " ".join(run.story(raised.value, "loses").lines(folds=True))


def test_a_shortened_proof_has_the_operation_that_the_finding_is_about():
    proof = [Operation(end, "get", 0, None, "ok", end, began=0, ended=end, ended_at=end) for end in range(1, 20)]
    for culprit in proof:
        kept = Finding("", culprit.ended_at, evidence=tuple(proof)).operations(8)
        assert (culprit in kept, len(kept), kept) == (True, 8, sorted(kept, key=proof.index))

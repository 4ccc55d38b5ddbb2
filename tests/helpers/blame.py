"""Tests what a report blames, by running again without it. It reads the sentences, as a user does."""

import re
from random import Random
from typing import NamedTuple

from msgspec.structs import replace

from playground.health.backlog import NEVER_READ, READ_TWICE
from playground.language import faults_of, parse
from playground.record.words.sentences import of_lag, of_misread
from playground.runner.run import Run

MUCH_SMALLER = 0.25
SERVERS = ("n1", "n2", "n3", "n4", "n5")
OF_LINKS = re.compile(r"links? |split|cut off|cannot (reach|hear|talk)")
OF_MANY = re.compile(r"\d+ more|split|(\d+|all) links|no (server|node|broker|voter) (is running|runs)|every server")


class Harm(NamedTuple):
    """What one sentence tells of. `size` gives its amount in a run."""

    sentence: str
    size: object


def harms_of(run):
    """The sentences on each service's consumers. `true_reports` tests the causes of outages."""
    for service, figures in run.figures().items():
        for sentence in of_lag(service, figures):
            yield Harm(sentence, _figure(service, "unread_for"))
        for kind in (NEVER_READ, READ_TWICE):
            yield from (Harm(sentence, _figure(service, kind)) for sentence in of_misread(service, figures, kind))


def _figure(service, name):
    return lambda run: getattr(run.figures(service)[service], name) or 0


def is_blamed(command, sentence):
    """Whether the sentence names a node that the command acts on, in words that fit that kind of fault."""
    if command.is_request:
        return False
    cause = sentence.split(": ", 2)[-1]
    named = set(re.findall(r"\b[a-z]+\d+\b", cause))
    for fault in faults_of(parse(command.text)):
        if hasattr(fault, "groups") or hasattr(fault, "source"):
            ends = {fault.source, fault.target} if hasattr(fault, "source") else named
            if OF_LINKS.search(cause) and (OF_MANY.search(cause) or ends & named):
                return True
        elif hasattr(fault, "node") and (fault.node in named or re.search(r"\d+ more|no \w+ (is running|runs)", cause)):
            return True
    return False


def without(recording, sentence):
    """The run without the commands that the sentence blames; None if it blames none."""
    kept = tuple(command for command in recording.interventions if not is_blamed(command, sentence))
    if kept == recording.interventions:
        return None
    return Run.of(replace(recording, interventions=kept)).play()


def random_script(seed):
    """One service, and up to three faults on named nodes that last until the end."""
    rng = Random(seed)
    service = ("broker", "raft", "ring")[seed % 3]
    nodes = rng.sample(SERVERS, len(SERVERS))
    lines = [f'set services=["{service}"]', *["set ring.sloppy_quorum=false"] * (service == "ring")]
    for _ in range(rng.randint(1, 3)):
        node = nodes.pop()
        faults = [
            f"kill {node}",
            f"kill {node}",
            f"pause {node}",
            f"isolate {node}",
            f"cut {node} {nodes[0]}",
            f"slow-node {node} 50ms",
            f"disk {node} slow 300ms",
            f"disk {node} full",
            f"lose {node} -- * 50%",
            f"slow {node} -- * 300ms",
            f"skew {node} +5s",
        ]
        lines += [rng.choice(faults), f"wait {rng.choice((0, 300, 1200))}ms"]
    return "\n".join((*lines, "wait 3s\n"))


WEAK = {
    "ring": (
        ["", "ring.conflicts=last_write_wins"],
        ["partition n1 n2 | n3 n4 n5", "kill n1 n2 n3", "skew app1 -2s", "kill n2 n4 for 1s"],
    ),
    "broker": (
        [
            "broker.client.acks=1",
            "broker.unclean_leader_election_enable=true",
            "broker.client.enable_idempotence=false",
        ],
        ["isolate n1 for 1500ms", "isolate n4 for 1500ms", "lose n2 -- * 30% for 1s", "kill n3"],
    ),
    "raft": (["raft.reads=local", "raft.client.sessions=false"], ["isolate leader for 1s", "lose * -- * 20% for 1s"]),
}
"""By service: settings that give up a guarantee, and faults that can show it."""


def random_weak_script(seed):
    """One service with one or two weak settings, and two faults."""
    rng = Random(seed)
    service = list(WEAK)[seed % len(WEAK)]
    settings, faults = WEAK[service]
    chosen = [f"set {setting}" for setting in rng.sample(settings, rng.randint(1, 2)) if setting]
    return "\n".join((f'set services=["{service}"]', *chosen, *rng.sample(faults, 2), "wait 1s\n"))

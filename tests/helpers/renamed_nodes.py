"""Plays one run under two sets of node names, and compares what `why` and `trace` say about it.

Names seed the random streams, so renaming alone would give another run. The run with
ordinary names therefore draws its random numbers and hashes as if it had the other names. Each pair of names has one
length and one place in the alphabet, so the sizes of messages, the order of ties and the layout are the same too.
"""

import re
from contextlib import contextmanager
from hashlib import blake2b
from random import Random
from unittest.mock import patch

from algorithms.ring import swim
from helpers.cheap_runs import bare
from helpers.drawn_scripts import INSTANT, LASTING
from nodes import random_streams
from playground.cli.handlers.causes import FORMATS, SEQUENCE_FORMATS, _reactions, as_json, traced
from playground.cluster.event_log.log import EventLog
from playground.debugger.sequence.arranging import arranged
from playground.debugger.sequence.formats import as_text
from playground.debugger.sequence.reasons import of_answer
from playground.debugger.why import Diagram
from playground.debugger.why.graph import Graph
from playground.debugger.why.why import explain_subject, of_line
from playground.runner.run import Run
from playground.scripts.files.scenario import read_scenario

SERVERS = {"Q": "a", "leadeq1": "leader1", "n7": "no", "t7e": "the", "t8": "to"}
CLIENTS = {"iq": "in", "iz": "is"}
WORDS = SERVERS | CLIENTS
"""For each ordinary name, a word of our sentences. A digit in a client's name would choose its first server."""
ORDINARY = re.compile(rf"(?<![A-Za-z0-9])({'|'.join(WORDS)})(?![A-Za-z0-9])")
MOST_QUESTIONS = 8


def in_words(text):
    """The text with the words in place of the ordinary names."""
    return ORDINARY.sub(lambda name: WORDS[name[0]], text)


class RenamingHash:
    """A hash of texts in which the ordinary names count as the words."""

    def __init__(self, data, digest_size):
        self._data = data
        self._size = digest_size

    def copy(self):
        return RenamingHash(self._data, self._size)

    def update(self, data):
        self._data += data

    def digest(self):
        return blake2b(in_words(self._data.decode()).encode(), digest_size=self._size).digest()


@contextmanager
def drawing_as_words():
    """Give the ordinary names the random streams of the words, and their order in the ring's probes."""
    state_of = random_streams._state_of

    def renamed_state(key):
        return state_of(tuple(in_words(str(part)) for part in key))

    with patch.object(random_streams, "_state_of", renamed_state), patch.object(swim, "blake2b", RenamingHash):
        yield


def drawn_scenario(system, seed, use=""):
    """A scenario of one system with ordinary names, and two or three faults."""
    chance = Random(f"{system} {seed}")
    steps = ["wait 600ms"]
    for form in (chance.choice(("kill {a}", "isolate {a}")), *chance.sample((*LASTING, *INSTANT), 2)):
        a, b, c = chance.sample(list(SERVERS), 3)
        fault = form.format(a=a, b=b, c=c, service=system, client=chance.choice(list(CLIENTS)))
        if form in LASTING and chance.random() < 0.5:
            fault += " for 900ms"
        steps += [fault, "wait 800ms"]
    return scenario_with(system, steps, seed, use)


def scenario_with(system, steps, seed=1, use=""):
    """The source of a scenario with these steps, in which the clients keep the system busy."""
    clients = [*CLIENTS, "services"] if system == "maelstrom" else list(CLIENTS)
    steps = [*REQUESTS.get(system, ()), *steps]
    lines = ['title = "Renamed"', f"seed = {seed}", "steps = '''", *steps, "'''"]
    if use:
        lines.append(f'use = "{use}"')
    lines += ["[cluster]", f"nodes = {list(SERVERS)}", f"clients = {clients}", f'services = ["{system}"]']
    lines += [f"[cluster.{system}]", f'kind = "{system}"', SETTINGS.get(system, "")]
    if system not in (*REQUESTS, "maelstrom"):
        lines += [f"[workload.{system}]", "rate = 5"]
    return "\n".join(lines)


TOKENS = [f"{name}={place}0 {place + 5}0" for place, name in enumerate(SERVERS)]
SETTINGS = {
    "ring": f"virtual_nodes = 2\ninitial_tokens = {TOKENS}",
    "broker": 'broker_session_timeout = "700ms"\nbroker_heartbeat_interval = "100ms"\ninitial_topics = ["orders"]',
    "maelstrom": 'workload = "election"',
    "redis_server": "failover = true",
}
REQUESTS = {
    "synod": ["at 700ms propose red on iq", "at 1500ms propose blue on iz", "at 2300ms learn on iq"],
    "redis_server": ['every 400ms for 2s redis_server: call "INCR k" on iq'],
}
"""For the systems that have no workload."""


def outputs(source):
    """What `why` says about a server, a client and the run's events, and what `trace` draws, by title."""
    scenario = read_scenario(source, "renamed", "renamed")
    log = EventLog(scenario.spec.services)
    run = Run(bare(scenario), observers=(log,))
    run.play()
    recording = run.recording_before_settling
    graph = Graph.of(recording)
    found = {"turns": " ".join(f"{point.at}:{point.node}" for point in graph.points)}
    answers = {
        f"why {node}": explain_subject(recording, node, graph=graph) for node in (graph.nodes[0], graph.nodes[-1])
    }
    for line in _questions(log.lines):
        answers[f"why line {line.number}"] = of_line(graph, line)
    for title, answer in answers.items():
        found[title] = as_json(answer).replace("},", "},\n")
        if answer.reasons:
            found[f"{title}, drawn"] = as_text([arranged(*of_answer(answer, is_short=True))])
    # `traced` would play the run again for each format.
    for form, write in FORMATS.items():
        found[f"trace {form}"] = write(Diagram(graph, 0, recording.until, "", ""))
    diagrams = _reactions(recording, [service.name for service in scenario.spec.services], has_end=False)
    assert diagrams
    for form, write in SEQUENCE_FORMATS.items():
        found[f"trace {form}"] = write(diagrams, "")
    return found


def _questions(lines):
    """The last line of each kind, since the last ones have the most faults behind them."""
    latest = {line.words.rule: line for line in lines if line.service and line.words}
    return list(latest.values())[-MOST_QUESTIONS:]


def reaction(source):
    """Only the diagram of the reaction to the faults, which takes much less time than all `outputs`."""
    run = Run(bare(read_scenario(source, "renamed", "renamed"))).play()
    return {"trace text": traced(run.recording_before_settling, "text", None, None, "")}


def both_outputs(source, outputs=outputs):
    """The `outputs` with ordinary names, renamed afterwards, and those of the run whose nodes are named by words."""
    with drawing_as_words():
        ordinary = outputs(source)
    return {in_words(title): in_words(text) for title, text in ordinary.items()}, outputs(in_words(source))

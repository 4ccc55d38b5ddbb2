"""Adds a line that would work to the error about a line of a chaos script, from what the console knows.

The cluster has not started, so a suggestion is only checked against the grammar and the cluster's names.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from functools import reduce

from playground.io.errors import BadInput
from playground.io.problems import Problem, problem_of
from playground.runs.console.advice import LONGEST, as_hinted, intent_of, parts_of, tidied
from playground.runs.console.intents import KEY
from playground.runs.console.situation import Situation
from playground.runs.impossible import asks_nothing
from playground.session.language import Names, parse_step
from playground.session.language.table import STEPS, language
from playground.session.session import Session
from playground.session.spec import Spec

EXAMPLES = (
    (
        r"(expect|assert|check|verify|ensure)\b",
        ("expect leader(raft)", "expect health(ring) == ok", "expect outage(raft) < 1s"),
    ),
    (r"wait \D|until|await", ("wait until leader(raft) within 5s", "wait until health() == ok within 10s")),
    (r"repeat|loop|for\b", ("every 2s for 10s kill random then restart it after 1s",)),
)
"""By how a line begins. Other lines get the examples of their verb, or else `FIRST_LINES`."""
FIRST_LINES = ("kill leader", "wait 2s", "partition n1 n2 | n3 n4 n5")
MOST_EXAMPLES = 3

BARE_WORDS = {
    r"\b(?:an? |one |the )?(?:new )?(?:leader|election)(?: exists| elected)?(?![\w(])": "leader(raft)",
    r"\bno leader\(": "not leader(",
    r"\b(?:healthy|stable|recovery|rebalance)(?![\w(])": "health() == ok",
    r"\b(outage|availability)(?![\w(])": r"\1()",
    r"\b(lost|stale)[_-](writes|reads)(?![\w(])": r"\1-\2()",
    r"^wait (?:for|until) (?!.*\bwithin\b)(.*)": r"wait until \1 within 10s",
}
"""What a word without its question most likely means in a condition. The patterns are applied in turn."""


def advise(text: str, mistake: BadInput, spec: Spec, names: Names) -> str:
    """The message of `mistake`, with what the line may mean or else with examples."""

    def works(line: str) -> bool:
        with suppress(BadInput):
            return not asks_nothing(parse_step(line, names=names), names)
        return False

    refusal = problem_of(mistake)
    line, problem = text.partition(" #")[0].strip(), refusal.place + refusal.fact
    if len(line) > LONGEST:
        return str(mistake)
    if line.startswith(("//", ";", "--")):
        return f"{problem}; a comment begins with #"
    if setting := re.fullmatch(r"(?:set )?(nodes|\w+\.[\w.]+)[\s=:]+(\S+)", line):
        return f'{problem}; a setting stands above the steps, as in "set {setting[1]}={setting[2]}"'
    situation = Situation(Session(spec, 1), names.services[0], (*spec.nodes, *spec.clients), names.services)
    if meant := next(filter(works, _meanings(situation, line, refusal)), None):
        return f"{problem}; did you mean: {meant}"
    examples = [*filter(works, _examples(line.lower()))] or [*filter(works, FIRST_LINES)]
    return f"{problem}; lines that work: " + ", ".join(f'"{each}"' for each in examples[:MOST_EXAMPLES])


def _meanings(situation: Situation, line: str, problem: Problem) -> Iterator[str]:
    yield as_hinted(line, problem)
    yield (line := tidied(situation, line))
    if re.match(r"(expect|assert|check|wait) ", line):
        yield reduce(lambda text, pattern: re.sub(pattern, BARE_WORDS[pattern], text), BARE_WORDS, line)
    intent = intent_of(situation, line)
    for _, offer in intent.offers if intent else ():
        for parts in parts_of(situation, line):
            with suppress(KeyError):
                yield offer.format_map(parts).replace(f"{KEY}grow", "add node").replace("go +", "wait ")


def _examples(line: str) -> tuple[str, ...]:
    of_verb = tuple(each.example for each in (*language().commands, *STEPS) if each.verb == line.partition(" ")[0])
    return next((examples for start, examples in EXAMPLES if re.match(start, line)), of_verb)

"""Says why a test of a lab has failed, and gives a hint that fits that failure.

Comments in a test's steps apply to the steps after them, up to the next empty line. `# fails: TEXT` says what has not
happened if one of these is the first to fail, and `# hint: TEXT` names the rule. Both may have `{NAME}` for the node of
a `let`. In a test with such comments, the other steps only prepare the cluster, and their failure gets no hint.

A test's story tells of the mistake that it aims at, but other mistakes fail it too. So the story comes with the
lab's hint for the check that has failed.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import NamedTuple

from algorithms.machine import counted
from algorithms.units import MS
from playground.checks import CheckResult
from playground.config import hosting
from playground.io import visible
from playground.language import write_condition
from playground.model import Claim, WaitUntil, asks
from playground.record import EXERCISED, LIVENESS, STEPS
from playground.runner import Run
from playground.scripts.conditions import Inquiry, format_answer, named
from playground.scripts.files import Scenario
from playground.scripts.steps import StepRequest
from playground.text import join_with_and

COMMENT = re.compile(r"\s*#(?: (fails|hint):)?(.*)")
MISCONDUCT = ("no-crash", "protocol", "assertions")
"""The checks whose own words lead to the mistake, whatever the test is about."""
UNANSWERED = (LIVENESS, EXERCISED, "availability")
"""The checks that fail if requests get no answer. They share the lab's hint for `liveness`."""
GLANCE = 2 * MS
"""The time between two looks at the servers' roles."""


class Feedback(NamedTuple):
    """`complaint` begins with the name of a check."""

    complaint: str
    hint: str
    check: str


class _Missed(NamedTuple):
    """What a failed step has waited for in vain, and whether that was any answer at all."""

    text: str
    is_unanswered: bool = False


def feedback(
    running: Run, failed: Sequence[CheckResult], safety: Collection[str], source: str, hints: Mapping[str, str]
) -> Feedback:
    """About the most telling of the checks that have not passed.

    `source` is the text of the test's file, and `hints` are those of its part.
    """

    def rank(check: CheckResult) -> tuple[bool, ...]:
        kinds = MISCONDUCT, safety, (STEPS,)
        return check.verdict != "fail", *(check.name not in kind for kind in kinds), check.name in (LIVENESS, EXERCISED)

    check = min(failed, key=rank)
    comments = _comments(source)
    story = " ".join(running.scenario.story.split())
    complaint = check.printable
    claim = next((claim for claim in running.script.checked_claims() if not claim.held), None)
    own = _with_names(comments.get(claim.line, {}), running) if claim else {}
    # A story is mostly about a wrong answer, so it comes second if there was no answer.
    if_unanswered = f"{hints.get(LIVENESS, '')} {'' if comments else story}"
    if check.name in MISCONDUCT:
        hint = ""
    elif check.name == STEPS and claim is not None:
        missed = _Missed(own["fails"]) if own.get("fails") else _what_was_awaited(running, claim)
        complaint = missed.text
        hint = own.get("hint", "")
        if not comments:
            hint = if_unanswered if missed.is_unanswered else story
    elif check.name in safety:
        # A failed step has most likely met the same mistake, and knows better which rule it is.
        hint = own.get("hint", f"{story} {hints.get(check.name, '')}")
        complaint = _violation(running, check)
    elif check.name in UNANSWERED:
        hint = if_unanswered
    else:
        hint = story if check.name == "targets" or not comments else ""
    return Feedback(f"{check.name}: {complaint}", hint.strip(), check.name)


def _violation(running: Run, check: CheckResult) -> str:
    """The first finding in words. That of a store of keys needs no drawing of the history."""
    if not check.findings:
        return check.printable
    needs_drawing = hosting().workload_of(running.scenario.spec) != "lin-kv"
    return "\n".join((check.findings[0].in_words, *(check.printable.split("\n")[1:] if needs_drawing else ())))


def _comments(source: str) -> dict[int, dict[str, str]]:
    """By the number of a line: the texts for `fails` and `hint`. A comment without a key continues the one before."""
    found: dict[int, dict[str, str]] = {}
    texts = dict[str, str]()
    key = ""
    for number, line in enumerate(source.splitlines(), 1):
        if not line.strip():
            texts = {}
            key = ""
        elif not (comment := COMMENT.fullmatch(line)):
            key = ""
            found |= {number: texts} if texts else {}
        elif comment[1]:
            key = comment[1]
            texts = texts | {key: comment[2].strip()}
        elif key:
            texts = texts | {key: f"{texts[key]} {comment[2].strip()}"}
    return found


def _with_names(texts: dict[str, str], running: Run) -> dict[str, str]:
    for name, nodes in named(dict(running.script.names)).items():
        texts = {key: text.replace(f"{{{name}}}", join_with_and(nodes)) for key, text in texts.items()}
    return {key: visible(text) for key, text in texts.items()}


def _what_was_awaited(running: Run, claim: Claim) -> _Missed:
    """A failed wait for a leader or for an answer in words, and any other step as it is written."""
    test = running.scenario
    step = next((line.step for line in test.lines if line.number == claim.line), None)
    if isinstance(step, WaitUntil):
        span = f"{step.within / 1e6:g} s"
        if asks(step.condition, ("leader",)) and (why := _why_nobody_leads(test, claim.at - step.within, claim.at)):
            return _Missed(f"no leader was elected within {span}. {why}")
        asked = [request for request in running.script.asked if request.at <= claim.at - step.within]
        if asks(step.condition, ("answer",)) and asked:
            answer = _answer_to(asked[-1], test, claim.at)
            return answer._replace(text=f"{answer.text}; the test waited {span} for {write_condition(step.condition)}")
    return _Missed(f"{test.where}, line {claim.line}: {claim.text} ({claim.detail})")


def _answer_to(asked: StepRequest, test: Scenario, at: int) -> _Missed:
    with Run.guarded(test) as again:
        again.play_to(at - 1)
        answer, reason = (Inquiry(again.session).answer(question, []) for question in ("answer", "reason"))
        is_open = again.session.answers.outcome(asked.request_id) is None
    request = asked.text.partition(": ")[2].replace('"', "")
    words = re.fullmatch(r"rpc (\S+) (.*?)(?: on \S+)?", request)
    server, what = words.groups() if words else ("the server", request)
    if answer == "failed":
        return _Missed(f'{server} refused "{what}" ({format_answer(reason)})')
    if reason or is_open:
        return _Missed(f'{server} did not answer "{what}"', is_unanswered=True)
    return _Missed(f'{server} answered "{what}" with {format_answer(answer)}')


def _why_nobody_leads(test: Scenario, begin: int, end: int) -> str:
    """What the servers that could have won did in this time (us). Empty if there are none, or if one of them leads."""
    campaigns = defaultdict[str, set[object]](set)
    with Run.guarded(test) as again:
        for now in range(begin, end, GLANCE):
            again.play_to(now)
            inquiry = Inquiry(again.session)
            for node in test.spec.nodes:
                if inquiry.answer("role", [node]) == "candidate":
                    campaigns[node].add(inquiry.answer("term", [node]))
        able = list(_with_a_majority(inquiry, test.spec.nodes))
        if any(inquiry.answer("role", [node]) == "leader" for node in able):
            return ""
    idle = [node for node in able if not campaigns[node]]
    sentences = []
    if idle:
        reach, have = ("reaches", "has") if len(idle) == 1 else ("reach", "have")
        sentences.append(
            f"{join_with_and(idle)} {reach} a majority, but {have} not stood for {(end - begin) / 1e6:g} s."
        )
    tried = [f"{node} in {counted(len(campaigns[node]), 'term')}" for node in able if campaigns[node]]
    return " ".join(sentences + ([f"These stood, and did not win: {join_with_and(tried)}."] if tried else []))


def _with_a_majority(inquiry: Inquiry, servers: Sequence[str]) -> Iterator[str]:
    running = [node for node in servers if inquiry.answer("up", [node]) and not inquiry.answer("paused", [node])]
    for node in running:
        peers = (peer for peer in running if peer != node and inquiry.answer("linked", [node, peer]))
        if 2 * (1 + sum(bool(inquiry.answer("linked", [peer, node])) for peer in peers)) > len(servers):
            yield node

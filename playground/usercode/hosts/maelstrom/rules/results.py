"""The users' rules as checks and as evidence."""

from collections.abc import Iterator

from msgspec.structs import replace

from algorithms.maelstrom.protocol import OWN
from playground.checks import CheckResult, Evidence, Finding, Findings, Remark, Seen
from playground.io import visible
from playground.usercode.hosts.maelstrom.rules.declared import ASSERTIONS, Declared, Statement
from playground.usercode.hosts.maelstrom.rules.referee import Referee
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings

RULE = "rule"
"""The kind of `Seen` for a rule that was true."""
HOLDS = {"always": "holds after every step", "in_the_end": "holds at the end", "sometimes": "holds sometimes"}
UNCHECKED = Remark(
    "unchecked", "no correctness properties are defined", "give the workload a model, or state a rule with @always"
)


def results_of(referee: Referee, findings: Findings, end: int | None) -> Iterator[CheckResult]:
    """A result for each of `Declared.checks`. `end` is the time, if the run is over."""
    if referee.declared.has_assertions:
        yield findings.result(ASSERTIONS, "every assert in the class holds")
    unmet = {violation.check: violation for violation in referee.unmet()} if end is not None else {}
    for rule in referee.declared.rules:
        meaning = visible(rule.meaning.removesuffix("."))
        if meaning.partition(" ")[0].istitle():  # Reports put it inside a sentence.
            meaning = meaning[0].lower() + meaning[1:]
        promise = meaning or f"{rule.title} {HOLDS[rule.when]}"
        result = findings.result(rule.check, promise)
        if violation := unmet.get(rule.check):
            finding = Finding(violation.sentence, end, which=violation.attribute, exception=violation.exception)
            result = CheckResult(rule.check, "fail", finding.sentence, (finding,), promise=promise)
        elif result.verdict == "pass" and (not referee.held[rule.check] or (rule.when == "in_the_end" and end is None)):
            result = replace(result, detail=f"{rule.title} was never observed to hold", saw_nothing=True)
        yield result


def of_rules(settings: MaelstromSettings, referee: Referee) -> Evidence:
    is_unchecked = settings.workload == OWN and not _checks_anything(referee.declared)
    doubts = (UNCHECKED,) if is_unchecked else ()
    return Evidence(seen=seen_by(referee), doubts=doubts)


def seen_by(referee: Referee) -> tuple[Seen, ...]:
    """Every rule must have been true at least once. One that forgets its `return` never is."""
    return tuple(_seen(rule, referee.held[rule.check]) for rule in referee.declared.rules)


def _seen(rule: Statement, times: int) -> Seen:
    advice = "check that it returns True or False, and that the servers reach the state that it describes"
    return Seen(RULE, rule.check, times, if_never=Remark("never-true", f"{rule.title} was never true", advice))


def _checks_anything(declared: Declared) -> bool:
    return declared.has_model or bool(declared.checks)

"""What the variables of a dry run allow us to check.

A pass names each check that has nothing to look at. What looks wrong, and may only be misread, forbids a pass.
"""

from collections.abc import Sequence
from itertools import combinations

from playground.checks import Finding, Remark
from playground.io import BadInput, brief
from playground.text import join_with_and
from playground.usercode.hosts.variables.names import APPLIED, AUTO, CANDIDATE, COMMIT, ESSENTIAL, NOWHERE, read_hints
from playground.usercode.hosts.variables.safety import GUARANTEES, SAME_COMMITS, Counting, Logs, Step
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import ProgramObservations

EXAMPLE = "--variables Server,term=NAME,role=NAME,leader=VALUE"
FLAG = "--variables NAME"
UNELECTED = Remark(
    "no-leader", "without faults, no server ever became leader", "check that elections start and votes are counted"
)


def with_variables(plan: Plan, seen: ProgramObservations) -> Plan:
    """Raises BadInput if the user has named a holder or rules, and no variable was found."""
    promises = plan.setup.promises
    name = promises.get("variables", AUTO)
    if not seen.steps:
        if not seen.has_failed and (promises.get("rules") or name not in (AUTO, NOWHERE)):
            holder = read_hints(name).holder
            where = "" if holder == AUTO else f' called "{brief(holder)}"'
            what = "the variables that the rules read" if promises.get("rules") else "Raft's term, role and vote"
            raise BadInput(
                f"no single object, module or global dict{where} has {what}; specify "
                f"the object and its variables, as in {EXAMPLE}"
            )
        return _without_variables(plan, seen)
    plan = plan.demanding(variables=name)
    steps = seen.consensus_steps
    has_consensus = plan.setup.is_cluster and len({step.node for step in steps}) > 1
    if not has_consensus and not promises.get("rules"):
        return _without_variables(plan, seen)
    reading = (steps or seen.steps)[-1].reading
    meanings = [APPLIED if meaning == COMMIT and COMMIT not in reading.meanings else meaning for meaning in ESSENTIAL]
    names = [reading.meanings[meaning] for meaning in meanings if meaning in reading.meanings] or [*reading.variables()]
    what = f"the test reads {brief(join_with_and(names), 200)} from {reading.holder}"
    reason = "the servers have Raft's variables" if has_consensus else "the rules refer to variables"
    checks = ("one-leader", "always", *GUARANTEES)
    flag = f"{FLAG}, or --variables {NOWHERE}"
    plan = plan.choosing(
        Choice("variables", reason, what, flag, is_announced=True, suspect_in="no-fault", checks=checks)
    )
    return _checking_consensus(plan, seen) if has_consensus else plan


def _without_variables(plan: Plan, seen: ProgramObservations) -> Plan:
    """Say why a cluster with elections gets none of Raft's checks."""
    if not plan.setup.is_cluster or not (seen.has_elections or seen.leader):
        return plan
    is_wanted = plan.setup.promises.get("variables") != NOWHERE
    reason = "no Raft variables were found" if is_wanted else "no variables are read"
    return plan.choosing(Choice("variables", reason, "votes and logs are not checked", EXAMPLE, narrows=True))


def _checking_consensus(plan: Plan, seen: ProgramObservations) -> Plan:
    steps = seen.consensus_steps
    if reason := _doubt_about_terms(seen):
        if _has_one_term(steps) and any(step.reading.role == CANDIDATE for step in steps):
            fact = f"without faults, a server wins an election while its term stays {steps[-1].reading.term}"
            advice = (
                "check that a candidate increments its term; if the test reads "
                "the wrong variable, add --variables term=NAME"
            )
            plan = plan.remarking(Remark("one-term", fact, advice), forbids_a_pass=True)
        return plan.choosing(
            Choice("consensus", reason, "Raft's guarantees are not checked on them", FLAG, narrows=True)
        )
    plan = plan.demanding(consensus=True)
    if seen.has_roles and seen.first_election is None and seen.first_talk is not None:
        return plan.remarking(UNELECTED, forbids_a_pass=seen.first_success is None)
    if not seen.has_roles and seen.leader is None:
        reason = "no variable identifies the leader"
        flag = "--variables role=NAME,leader=VALUE"
        plan = plan.choosing(Choice("role", reason, "leaders are not checked", flag, narrows=True))
    with_logs = [step for step in steps if step.reading.log is not None and step.reading.commit is not None]
    if not with_logs:
        reason = "no log with a commit index was found"
        flag = "--client FILE, or --applied PATTERN"
    elif not any(map(_commits, with_logs)):
        reason = "nothing was committed without faults"
        flag = "--write TEMPLATE"
    elif not (counting := _counting(with_logs)):
        reason = "the commit index is inconsistent with the log length"
        flag = "--applied PATTERN"
    elif finding := _early_violation(with_logs, counting):
        if not plan.setup.promises.get("applied") and SAME_COMMITS not in plan.setup.allow:
            plan = plan.remarking(_doubt_about_logs(finding), forbids_a_pass=True)
        reason = "the servers' committed entries look different even without faults"
        flag = "--applied PATTERN"
    else:
        return plan.demanding(commit_index=counting)
    return plan.choosing(Choice("logs", reason, "the logs are not checked", flag, narrows=True))


def _doubt_about_terms(seen: ProgramObservations) -> str:
    elected = [step for step in seen.consensus_steps if step.is_elected]
    if elected and _has_one_term(seen.consensus_steps):
        return "a server becomes leader although the term variable never changes"
    links = {frozenset((node, source)) for node, life in seen.lives for source in life.heard}
    servers = {step.node for step in seen.consensus_steps}
    for one, other in combinations({step.node for step in elected}, 2):
        groups = [{peer for peer in servers if {leader, peer} in links} | {leader} for leader in (one, other)]
        if groups[0].isdisjoint(groups[1]) and min(map(len, groups)) > 1:
            return "the servers form several groups"
    return ""


def _has_one_term(steps: Sequence[Step]) -> bool:
    return len({step.reading.term for step in steps}) == 1


def _commits(step: Step) -> bool:
    return step.before.commit is not None and (step.reading.commit or 0) > step.before.commit


def _counting(steps: Sequence[Step]) -> Counting:
    """The commit index is a position only if it always stays below the length of the log.

    Only a server's first reading counts, and that of the first server to commit an entry: followers may run ahead of
    their logs. To take a position for a length is safe, and merely leaves the last committed entry unchecked.
    """
    logs = Logs("length")
    gaps = []
    highest = None
    for step in steps:
        list(logs.take(step))
        commit = step.reading.commit or 0
        if not logs.may_be_cut and not step.reading.is_midway and (highest is None or commit > highest):
            gaps.append(len(step.reading.log or ()) - commit)
            highest = commit
    least = min(gaps, default=-1)
    return "position" if least > 0 else "length" if least == 0 else ""


def _early_violation(steps: Sequence[Step], counting: Counting) -> Finding | None:
    """How the logs disagree under their first leader. That is a bug, or one entry in two forms that we cannot match."""
    logs = Logs(counting)
    elections = 0
    for step in steps:
        elections += step.is_elected
        if elections < 2 and (violation := next(logs.take(step), None)):
            return violation[1]
    return None


def _doubt_about_logs(finding: Finding) -> Remark:
    entries = " and ".join(f"{lead.node} {lead.text}" for lead in reversed(finding.leads))
    fact = f"without faults, {finding.sentence}{f': {entries}' if entries else ''}"
    advice = f"if only the entry format differs, compare entries with --applied PATTERN, or add --allow {SAME_COMMITS}"
    return Remark("logs-differ", fact, advice)

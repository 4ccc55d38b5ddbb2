"""What the variables of a dry run allow us to check. A check that is in doubt is skipped, and a pass says so."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import combinations

from playground.checks.evidence import Remark
from playground.io.errors import BadInput
from playground.io.escaping import brief
from playground.io.wording import listed
from playground.own_code.plan import Choice, Plan
from playground.own_code.programs.observations import ProgramObservations
from playground.systems.variables.names import APPLIED, AUTO, COMMIT, ESSENTIAL, NOWHERE, read_hints
from playground.systems.variables.safety import GUARANTEES, Counting, Logs, Step

EXAMPLE = "--variables Server,term=NAME,role=NAME,leader=VALUE"
FLAG = "--variables NAME"
UNELECTED = Remark(
    "no-leader", "without faults, no server ever became leader", "see that an election starts, and that votes count"
)


def with_variables(plan: Plan, seen: ProgramObservations) -> Plan:
    """Raises BadInput if the user has named a holder or rules, and no variable was found."""
    promises = plan.setup.promises
    name = promises.get("variables", AUTO)
    if not seen.steps:
        if not seen.has_crashed and (promises.get("rules") or name not in (AUTO, NOWHERE)):
            holder = read_hints(name).holder
            where = "" if holder == AUTO else f' called "{brief(holder)}"'
            what = "the variables that the rules read" if promises.get("rules") else "Raft's term, role and vote"
            raise BadInput(
                f"no single object, module or global dict{where} has {what}; name it and them, as in {EXAMPLE}"
            )
        return plan
    plan, steps = plan.demanding(variables=name), seen.consensus_steps
    has_consensus = plan.setup.is_cluster and len({step.node for step in steps}) > 1
    if not has_consensus and not promises.get("rules"):
        return plan
    reading = (steps or seen.steps)[-1].reading
    meanings = [APPLIED if meaning == COMMIT and COMMIT not in reading.meanings else meaning for meaning in ESSENTIAL]
    names = [reading.meanings[meaning] for meaning in meanings if meaning in reading.meanings] or [*reading.variables()]
    what = f"we read {brief(listed(names), 200)} in {reading.holder}"
    reason = "the servers have Raft's variables" if has_consensus else "the rules name variables"
    checks, flag = ("one-leader", "always", *GUARANTEES), f"{FLAG}, or --variables {NOWHERE}"
    plan = plan.choosing(
        Choice("variables", reason, what, flag, is_announced=True, suspect_in="no-fault", checks=checks)
    )
    return _checking_consensus(plan, seen) if has_consensus else plan


def _checking_consensus(plan: Plan, seen: ProgramObservations) -> Plan:
    steps = seen.consensus_steps
    if doubt := _doubt_about_terms(seen):
        return plan.choosing(
            Choice("consensus", doubt, "Raft's guarantees are not checked on them", FLAG, narrows=True)
        )
    plan = plan.demanding(consensus=True)
    if seen.has_roles and seen.first_election is None and seen.first_talk is not None:
        return plan.remarking(UNELECTED, forbids_a_pass=seen.first_success is None)
    if not seen.has_roles and seen.leader is None:
        reason, flag = "no variable says who leads", "--variables role=NAME,leader=VALUE"
        plan = plan.choosing(Choice("role", reason, "leaders are not checked", flag, narrows=True))
    with_logs = [step for step in steps if step.reading.log is not None and step.reading.commit is not None]
    if not with_logs:
        reason, flag = "no log with a commit index was found", "--client FILE, or --applied PATTERN"
    elif not any(map(_commits, with_logs)):
        reason, flag = "nothing was committed without faults", "--write TEMPLATE"
    elif not (counting := _counting(with_logs)):
        reason, flag = "the commit index does not fit the length of the log", "--applied PATTERN"
    elif _differ(with_logs, counting):
        reason, flag = "the servers' committed entries look different even without faults", "--applied PATTERN"
    else:
        return plan.demanding(commit_index=counting)
    return plan.choosing(Choice("logs", reason, "the logs are not checked", flag, narrows=True))


def _doubt_about_terms(seen: ProgramObservations) -> str:
    elected = [step for step in seen.consensus_steps if step.is_elected]
    if elected and len({step.reading.term for step in seen.consensus_steps}) == 1:
        return "a server leads although the term in the variables never changes"
    links = {frozenset((node, source)) for node, life in seen.lives for source in life.heard}
    servers = {step.node for step in seen.consensus_steps}
    for one, other in combinations({step.node for step in elected}, 2):
        groups = [{peer for peer in servers if {leader, peer} in links} | {leader} for leader in (one, other)]
        if groups[0].isdisjoint(groups[1]) and min(map(len, groups)) > 1:
            return "the servers form several groups"
    return ""


def _commits(step: Step) -> bool:
    return step.before.commit is not None and (step.reading.commit or 0) > step.before.commit


def _counting(steps: Sequence[Step]) -> Counting:
    """The commit index is a position only if it always stays below the length of the log.

    Only a server's first reading counts, and that of the first server to commit an entry: followers may run ahead of
    their logs. To take a position for a length is safe, and merely leaves the last committed entry unchecked.
    """
    logs, gaps, highest = Logs("length"), [], None
    for step in steps:
        list(logs.take(step))
        commit = step.reading.commit or 0
        if not logs.is_compacted and not step.reading.is_midway and (highest is None or commit > highest):
            gaps.append(len(step.reading.log or ()) - commit)
            highest = commit
    least = min(gaps, default=-1)
    return "position" if least > 0 else "length" if least == 0 else ""


def _differ(steps: Sequence[Step], counting: Counting) -> bool:
    """Whether the logs disagree under their first leader. That is more likely our misreading than a bug."""
    logs, elections = Logs(counting), 0
    for step in steps:
        elections += step.is_elected
        if elections < 2 and list(logs.take(step)):
            return True
    return False

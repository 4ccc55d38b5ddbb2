"""The plan for records and jobs: which line of output proves that one is done.

An error, a warning or a traceback is no such proof. Without proof, faults could lose nothing that we would miss, so the
verdict is undecided, and says how to go on.
"""

import re
from collections.abc import Collection

from msgspec.structs import replace

from playground.checks import Evidence, Remark, Seen
from playground.io import as_argument, brief
from playground.record import EXERCISED
from playground.text import join_with_and
from playground.usercode.hosts.program import (
    ALWAYS,
    AT_LEAST_ONCE,
    DURABLE_OUTPUT,
    PROMISE,
    RECORDS_PROCESSED,
    complaint_in,
    mentions,
)
from playground.usercode.hosts.program.calls import ERROR, INFO
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import PATTERNS, NodeIo, ProgramObservations
from playground.usercode.testing.programs.patterns import FEWEST, NAME, NAMING, Verb, job_verbs, processed_pattern
from playground.usercode.testing.programs.rejections import (
    Complaints,
    complaints_about_input,
    crash_on_input,
    harmless_names,
    rejection_of_input,
)
from playground.usercode.testing.programs.setup import RECORDS
from playground.usercode.testing.programs.transcript import Printed

OF_RECORDS = ("at-least-once", "at-most-once", "in-order")
REJECTED = "rejected"
"""The kind of doubt that no line is proof of work."""
OTHERWISE = "otherwise"
"""The kind of the remark with the less likely way on."""
ONLY_IDS = "only-ids"
"""The topic of the choice to compare only the ids of records."""
REAL_RECORD = """--record '{"id": "{id}", "FIELD": "VALUE"}'"""
GIVE_A_RECORD = f"provide a realistic record, with {{id}} in a field that the program prints: {REAL_RECORD}"
PROCESSED = "--processed PATTERN"
BOTH_PATTERNS = "--acknowledged PATTERN --processed PATTERN"


def is_unproven(plan: Plan) -> bool:
    """Whether the dry run has shown that the programs do not get their work done."""
    return any(doubt.kind == REJECTED for doubt in plan.evidence.doubts)


def unnoticed_loss(reason: str, flag: str) -> Choice:
    return Choice("records", reason, "lost records cannot be detected", flag, narrows=True)


def _read_from_output(reason: str, what: str, flag: str) -> Choice:
    return Choice("records", reason, what, flag, is_announced=True, suspect_in="no-fault", checks=OF_RECORDS)


def _guessing(plan: Plan, seen: ProgramObservations, **patterns: str) -> Plan:
    return plan.demanding(**patterns, guessed=tuple(patterns), harmless=harmless_names(plan.setup, seen))


def _unproven(plan: Plan, seen: ProgramObservations, fact: str, advice: str) -> Plan:
    """The runs are made all the same if the user has forbidden a line, which may be that very error."""
    plan = plan.remarking(Remark(REJECTED, fact, advice, ends_with_command=True), forbids_a_pass=True)
    return replace(plan, is_futile=not seen.states(plan.setup, "never", "always"))


# ---------------------------------------------------------------- records that we produce


def checking_input(plan: Plan, seen: ProgramObservations) -> Plan:
    """The input must be processed, if it can be seen when it is."""
    setup = plan.setup
    example = setup.record.replace("{id}", "record-1")
    noun = "topic" if len(setup.input) == 1 else "topics"
    what = f"the test produces {RECORDS} records such as {example} to the {join_with_and(setup.input)} {noun}"
    flag = f"--input TOPIC, or {REAL_RECORD}"
    plan = plan.choosing(
        Choice("input", "the programs need input", what, flag, is_announced=True, suspect_in="no-fault")
    )
    if crash := crash_on_input(setup, seen):
        fact = f"the generated records appear to have the wrong format: {crash}"
        return replace(_unproven(plan, seen, fact, GIVE_A_RECORD), is_futile=True)
    if seen.states(setup, "processed") and "processed" not in seen.silent_patterns(setup):
        return plan.demanding(input=setup.input)
    complaints = complaints_about_input(setup, seen)
    if not seen.has_failed and (complaint := rejection_of_input(setup, seen, complaints)):
        return _doubting_input(plan, seen, complaints, complaint)
    if seen.states(setup, "processed"):
        return plan.demanding(input=setup.input)
    clean = [line for line in seen.lines if line.by_program and not complaints.grade(line)]
    rejected = complaints.rejected
    accepted = [line for line in clean if rejected.isdisjoint(re.findall(NAME, line.text))]
    if (found := processed_pattern(accepted, setup.record) or processed_pattern(clean, setup.record)) is None:
        return plan.choosing(unnoticed_loss("the output never mentions a record id", PROCESSED))
    pattern, example = found
    what = f'a record counts as processed when a program prints a line such as "{brief(example, 100)}"'
    plan = plan.choosing(_read_from_output("the output contains the record ids", what, PROCESSED))
    return _guessing(plan, seen, processed=pattern).demanding(input=setup.input)


def _doubting_input(plan: Plan, seen: ProgramObservations, complaints: Complaints, first: Printed) -> Plan:
    """Some programs log their successes as warnings, or have a harmless error beside each. They need a way on too."""
    setup = plan.setup
    quote = complaints.quote(first)
    if setup.promises.get("processed"):
        fact = f"no output matches --processed, and the records appear to be rejected: {quote}"
        return _unproven(plan, seen, fact, GIVE_A_RECORD)
    naming = [line for line in seen.lines if line.by_program and re.search(NAME, line.text)]
    sounds_bad = any(complaint_in(line.text, INFO, complaints.harmless) == ERROR for line in complaints.all)
    found = processed_pattern(naming, setup.record) if first in naming and not sounds_bad else None
    if found:
        way_on = f"if that line reports success, add --processed {as_argument(found[0])}"
    elif naming:
        way_on = f"if the records are in fact processed, match the line that reports success with {PROCESSED}"
    else:
        way_on = f"if the records are in fact processed, print each record's id and match that line with {PROCESSED}"
    if found and first.level != ERROR:
        plan = _unproven(plan, seen, f"a warning does not prove that a record was processed: {quote}", way_on)
        return plan.remarking(Remark(OTHERWISE, f"otherwise {GIVE_A_RECORD}", ends_with_command=True))
    plan = _unproven(plan, seen, f"the records appear to be rejected: {quote}", GIVE_A_RECORD)
    return plan.remarking(Remark(OTHERWISE, way_on, ends_with_command=True))


# ---------------------------------------------------------------- jobs that the programs send


def checking_jobs(plan: Plan, seen: ProgramObservations) -> Plan:
    """Every job must be done, unless the user has said anything about records."""
    if seen.states(plan.setup, "acknowledged", "processed"):
        return plan
    harmless = harmless_names(plan.setup, seen)
    printed = [line for line in seen.lines if line.by_program]
    clean = list[Printed]()
    failed = set[str]()
    for line in printed:
        if complaint_in(line.text, line.level, harmless):
            failed.update(re.findall(r"[\w-]+", line.text), line.text.split())
        else:
            clean.append(line)
    proven = job_verbs(clean, seen.ended, failed)
    if (verbs := proven or job_verbs(printed, seen.ended)) is None:
        reason = 'the programs print no lines like "sent ID" and "shipped ID"'
        return plan.choosing(unnoticed_loss(reason, BOTH_PATTERNS))
    sent, done = verbs
    if quote := _failure_of_jobs(seen, seen.ended, sent, harmless):
        return _unproven_jobs(plan, seen, verbs, quote)
    if proven is None:
        example = next((verb.example for verb in verbs if all(line.text != verb.example for line in clean)), "")
        return _unproven_jobs(plan, seen, verbs, f'a program printed "{brief(example or done.example, 160)}"')
    return _tracking_jobs(plan, seen, verbs)


def checking_endless_jobs(plan: Plan, seen: ProgramObservations) -> Plan | None:
    """Return the plan that checks the jobs of senders that keep running, or None if the dry run shows no such jobs."""
    if seen.states(plan.setup, "acknowledged", "processed") or seen.has_failed or AT_LEAST_ONCE in plan.setup.allow:
        return None
    harmless = harmless_names(plan.setup, seen)
    clean = [line for line in seen.lines if line.by_program and not complaint_in(line.text, line.level, harmless)]
    verbs = endless_job_verbs(clean, seen)
    if verbs is None or _failure_of_jobs(seen, seen.senders, verbs[0], harmless):
        return None
    return _tracking_jobs(plan, seen, verbs)


def _tracking_jobs(plan: Plan, seen: ProgramObservations, verbs: tuple[Verb, Verb]) -> Plan:
    sent, done = verbs
    what = (
        f'a job counts as accepted after output such as "{brief(sent.example, 100)}", '
        f'and as completed after "{brief(done.example, 100)}"'
    )
    plan = plan.choosing(_read_from_output("the sender and the worker print the same job ids", what, BOTH_PATTERNS))
    return _guessing(plan, seen, acknowledged=sent.pattern, processed=done.pattern)


def _failure_of_jobs(seen: ProgramObservations, senders: Collection[str], sent: Verb, harmless: tuple[str, ...]) -> str:
    """A clause that quotes the workers, if they complain of nearly every job."""
    of_senders = (line.text for line in seen.lines if line.node in senders)
    jobs = {job for text in of_senders for job in re.findall(sent.pattern, text)}
    name = rf"(?<![\w-])(?:{'|'.join(map(re.escape, sorted(jobs)))})(?![\w-])"
    complaints = Complaints((line for line in seen.lines if line.node not in senders), name, harmless)
    first = complaints.against_nearly_all(jobs)
    return complaints.quote(first) if first else ""


def _unproven_jobs(plan: Plan, seen: ProgramObservations, verbs: tuple[Verb, Verb], quote: str) -> Plan:
    sent, done = verbs
    sounds_bad = any(complaint_in(text, INFO) == ERROR for text in (quote, sent.example, done.example))
    flags = f"--acknowledged {as_argument(sent.pattern)} --processed {as_argument(done.pattern)}"
    fact = f"an error or a warning does not prove that a job was completed: {quote}"
    advice = f"check that the jobs succeed without faults; if they do, add {BOTH_PATTERNS if sounds_bad else flags}"
    return _unproven(plan, seen, fact, advice)


# ---------------------------------------------------------------- what the ids do not show


def stating_id_comparison(plan: Plan) -> Plan:
    """Report that the checks for lost records compare only ids, unless the user's rules check more."""
    checks = {*plan.checks} - {*plan.setup.allow}
    places = {AT_LEAST_ONCE: "the printed output", DURABLE_OUTPUT: "the output files"}
    searched = [place for check, place in places.items() if check in checks]
    if not searched or ALWAYS in checks:
        return plan
    reason = f"only record ids were looked up in {join_with_and(searched)}"
    what = "a missing or wrong effect, such as a balance, is not detected"
    flag = "assert an invariant in the program, or match a line that reports a violation with --never PATTERN"
    return plan.choosing(Choice(ONLY_IDS, reason, what, flag, narrows=True))


# ---------------------------------------------------------------- no work at all


def doubting_empty_reads(plan: Plan, seen: ProgramObservations) -> Plan:
    """Forbid a pass if the programs have only waited for work. The runs are still made, since faults may crash them."""
    setup = plan.setup
    states_work = seen.states(setup, *PATTERNS, "leader", "progress", "eventually", "sometimes", "ends")
    is_asked = setup.input or setup.client or setup.writes or any(life.heard for _, life in seen.lives)
    if states_work or is_asked or EXERCISED in setup.allow or not (request := _fruitless_request(seen)):
        return plan
    fact = f"no work arrived: every {request} returned nothing"
    advice = (
        "add a program that sends work, as in playground test WORKER.py SENDER.py. "
        f"If no input is needed, add --allow {EXERCISED}"
    )
    return plan.remarking(Remark("unfed", fact, advice, ends_with_command=True), forbids_a_pass=True)


def doubting_starved_consumers(plan: Plan, seen: ProgramObservations) -> Plan:
    """Forbid a pass if a consumer has got no record, since none of its work has been tested."""
    setup = plan.setup
    if EXERCISED in setup.allow or setup.promises.get("ends"):
        return plan
    if seen.starved:
        node = seen.starved[0]
        fact = f"without faults, {node} received no records from {join_with_and(sorted(seen.read_topics(node)))}"
    elif setup.input and seen.lacks_records:
        fact = f"without faults, no program received a record from {join_with_and(setup.input)}"
    else:
        return plan
    if unread := sorted(seen.written_topics() - seen.read_topics()):
        fact += f", and no program reads {join_with_and(unread)}"
    advice = (
        "check that records reach the topic, and specify the input topic with --input "
        f"TOPIC. If no records are expected, add --allow {EXERCISED}"
    )
    return plan.remarking(Remark("unfed", fact, advice, ends_with_command=True), forbids_a_pass=True)


def demanding_work(plan: Plan) -> Plan:
    """Forbid a pass unless some run processes a record, if records are checked. A crash may have ended the dry run."""
    record_checks: set[str] = set(OF_RECORDS)
    if not plan.setup.promises.get("silent_output"):  # A silent consumer never reports a record as processed.
        record_checks.add(DURABLE_OUTPUT)
    if {*plan.checks}.isdisjoint(record_checks - {*plan.setup.allow}) or plan.setup.promises.get("processed"):
        return plan  # A pattern makes that demand itself.
    never = Remark(
        "unprocessed",
        "no record was ever processed",
        f"match the line that reports a processed record with {PROCESSED}",
    )
    needed = Seen(PROMISE, RECORDS_PROCESSED, 0, if_never=never)
    return replace(plan, evidence=plan.evidence.plus(Evidence(seen=(needed,))))


def _fruitless_request(seen: ProgramObservations) -> str:
    """The kind of request with which the programs have waited in vain; empty if they have had work."""
    if any(intake.has_job for intake in seen.intakes):
        return ""
    polls = [intake.poll for intake in seen.intakes if intake.poll]
    if polls and not {*seen.programs} <= {*seen.ended}:
        return polls[0]  # An idle worker may well write heartbeats.
    if any(intake.has_data for intake in seen.intakes):
        return ""
    reads = [intake.empty_read for intake in seen.intakes if intake.empty_read]
    return next(iter(polls + reads), "")


def endless_job_verbs(lines: list[Printed], seen: ProgramObservations) -> tuple[Verb, Verb] | None:
    """Return the words with which senders that keep running accept jobs and workers complete them, or None.

    A sender that exits has sent all of its jobs, and is easy to tell from a worker. Here, the roles come from the
    traffic: a worker is a program that has taken a job from a queue, unlike a subscriber or the reader of a cache. A
    wrong guess would fail correct code, so the traffic must also show that the sender's line follows its request.

    The jobs of the second half of the dry run may still be queued at its end. All earlier ones must be completed.
    """
    senders = seen.senders
    middle = seen.now // 2
    sent = [line for line in lines if line.node in senders]
    recent_ids = {name for line in sent if line.at > middle for _, name in NAMING.findall(line.text)}
    if recent_ids.issuperset(name for line in sent for _, name in NAMING.findall(line.text)):
        return None

    # A worker may print an id before its sender does, so the dry run can end between the two lines.
    last_sent_at = max(line.at for line in sent)
    complete = [line for line in lines if line.at <= last_sent_at]
    verbs = job_verbs(complete, senders, recent_ids, are_senders_running=True)
    if verbs is None or verbs[0].word.lower().endswith("ing"):  # "sending job-1" precedes the acknowledgement.
        return None

    jobs = [(line, match[1]) for line in sent if (match := re.search(verbs[0].pattern, line.text))]
    if sum(line.at <= middle and line.node not in seen.ended for line, _ in jobs) < FEWEST:
        return None
    return verbs if all(_may_acknowledge(line, job, seen.io[line.node]) for line, job in jobs) else None


def _may_acknowledge(line: Printed, job: str, io: NodeIo) -> bool:
    """Return whether the line can follow the job's storage. An id that is encoded in the requests proves nothing."""
    sent_at = (at for at, data in zip(io.sent_at, io.sent, strict=True) if mentions(data, job))
    first = next(sent_at, None)
    return first is None or first < line.at

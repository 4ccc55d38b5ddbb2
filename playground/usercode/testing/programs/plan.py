"""The plan for plain programs: what to check, and for how long. Nothing runs here.

To see that progress lasts, a run waits 15 s, or twice the longest timeout. A busy cluster of programs is watched for
less, but for at least an election timeout. That quiet ending costs more than the faults before it. So if the cluster
elects a leader, only seeds 1, 7, 13 and so on wait for it, and the others get twice as many faults, and shorter ones.
"""

import os
import re

from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.checks import Remark
from playground.io import BadInput, TooManyMessages, as_command, brief, write_duration
from playground.meters import LOOK
from playground.nemesis import LONGEST_LEASE, contended_leases
from playground.system_api import system_of
from playground.text import join_with_and
from playground.usercode.hosts.program import NO_CRASH, exception_of, separate_disks
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.command_lines import words_of
from playground.usercode.testing.programs.observations import ProgramObservations
from playground.usercode.testing.programs.outputs import checking_output
from playground.usercode.testing.programs.peers import more_to_check, with_lasting_progress
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.streaks import LOOK_FOR, MESSAGE_FLOOD
from playground.usercode.testing.programs.variables import with_variables
from playground.usercode.testing.programs.work import (
    checking_endless_jobs,
    checking_input,
    checking_jobs,
    demanding_work,
    doubting_empty_reads,
    doubting_starved_consumers,
    is_unproven,
    stating_id_comparison,
    unnoticed_loss,
)
from playground.usercode.testing.programs.writes import doubting_idleness, without_writes

NO_PROPERTIES = ("ends", "patience", "variables")
NO_PROPERTY = "properties"
"""The topic of the choice to check no results."""
TEST_FILE = re.compile(r"test_.*\.py|.*_test\.py")
"""The names of the files that pytest collects."""
SWITCHED_ON_BY = {
    "always": ("never", "always"),
    "eventually": ("eventually",),
    "ends": ("ends",),
    "progress": ("progress", "talking"),
    "at-most-once": ("exactly_once",),
    "in-order": ("in_order",),
    "one-holder": ("acquired",),
    "durable-output": ("output_files",),
}
"""By check: the settings, and the calls of `promises`, that give it something to look at."""
CLIENT = Choice(
    "client",
    "the test has a client",
    "get must return exactly what put stored, or None, and both must raise an error if they fail",
    "--allow linearizable",
    suspect_in="no-fault",
    checks=("linearizable",),
)
SUPERVISOR = Choice(
    "restart",
    "a crash could mask data errors",
    "crashed programs are restarted",
    "--no-restart",
    narrows=True,
)


def plan_programs(plan: Plan, seen: ProgramObservations) -> Plan:
    """Complete the plan under which the programs were observed. Raises BadInput for a flag that can check nothing."""
    given = plan.setup
    is_queue = _is_task_queue(plan.setup, seen)
    plan = doubting_idleness(_doubting_one_server(_with_redirections(plan, seen), seen), seen)
    for library in dict.fromkeys(name for _, life in seen.lives for name in life.stand_ins):
        reason = "the real library does its own I/O"
        what = f"the {library} library is simulated"
        plan = plan.choosing(Choice("stand-in", reason, what, "", is_announced=True))
    if not seen.talk and (apart := separate_disks(seen.lives)):
        plan = plan.remarking(apart)
    plan = plan.with_setup(has_consumers=bool(seen.consumers))
    if given.input:
        plan = checking_input(plan, seen)
    plan = _with_jobs(plan, seen)
    if plan.is_futile and is_unproven(plan):
        return plan
    if not seen.has_failed and not is_unproven(plan):
        _refuse_silent_patterns(given, seen)
        plan = _with_incomplete_properties(plan, seen)
        plan = doubting_empty_reads(plan, seen)
        plan = doubting_starved_consumers(plan, seen)
        plan = checking_output(plan, seen)
    plan = with_variables(plan, seen)
    plan = _advising_pytest(plan, seen)
    if given.client:
        plan = plan.choosing(CLIENT)
    is_stated = any(value for key, value in plan.setup.promises.items() if key not in NO_PROPERTIES)
    has_properties = seen.has_called() or is_stated or bool(given.client)
    # Most services leave a lost connection to their supervisor.
    are_services = not seen.ended and not given.is_cluster and not given.promises.get("ends")
    if has_properties and (is_queue or are_services) and given.restart is None:
        plan = plan.choosing(SUPERVISOR).with_setup(restart=True)
    plan = with_lasting_progress(_with_duration(plan, seen), seen, has_properties)
    plan = without_writes(plan, seen)
    if not has_properties and not given.names and not any(choice.narrows for choice in plan.choices):
        reason = "no properties were specified"
        what = "results are not checked"
        plan = plan.choosing(Choice(NO_PROPERTY, reason, what, more_to_check(given), narrows=True))
    plan = pausing_lock_holders(plan, seen)
    if exception_of(seen.failure) == TooManyMessages.__name__:
        plan = plan.remarking(Remark(MESSAGE_FLOOD, "a message storm ended the dry run", LOOK_FOR))
    if seen.failure and not plan.setup.restart:
        fact = f"the code failed in the dry run, but the failure could not be reproduced: {brief(seen.failure, 200)}"
        plan = plan.remarking(Remark(NO_CRASH, fact), forbids_a_pass=True)
    unclaimed = _unclaimed(seen, has_properties)
    plan = replace(plan, checks=_checks(plan.setup, seen), unclaimed=unclaimed)
    return stating_id_comparison(demanding_work(plan))


def _unclaimed(seen: ProgramObservations, has_properties: bool) -> tuple[str, ...]:
    """The checks whose names would promise a reader more than they have shown."""
    unclaimed = []
    if seen.has_crashed:  # A crash is an end, but no "termination".
        unclaimed.append("ends")
    if not has_properties:  # Only their talk is watched, and workers that wait for a lock for ever keep talking too.
        unclaimed.append("progress")
    return tuple(unclaimed)


def _checks(setup: Setup, seen: ProgramObservations) -> tuple[str, ...]:
    is_on = {check: seen.states(setup, *keys) for check, keys in SWITCHED_ON_BY.items()} | {
        "no-crash": not setup.restart,
        "linearizable": bool(setup.client),
        "at-least-once": seen.states(setup, "acknowledged", "input"),
    }
    return tuple(check for check in is_on if is_on[check])


def _advising_pytest(plan: Plan, seen: ProgramObservations) -> Plan:
    """Name pytest if files that it would collect have done nothing when they were run. The verdict is then undecided.

    Their names and their text prove nothing, since such a file may well call its own tests.
    """
    has_printed = any(line.by_program for line in seen.lines)
    has_acted = any(life.addresses or life.has_tried or life.has_saved for _, life in seen.lives)
    if has_printed or has_acted or seen.has_failed or not seen.ended:
        return plan
    scripts = [words_of(line)[0] for line in plan.setup.programs]
    tests = [script for script in scripts if TEST_FILE.fullmatch(os.path.basename(script))]
    if not tests:
        return plan
    fact = "running a test file as a script does not run its tests"
    return plan.remarking(Remark("pytest", fact, f"try: pytest {as_command(tests)}", ends_with_command=True))


def _with_redirections(plan: Plan, seen: ProgramObservations) -> Plan:
    redirected = {address: port for _, life in seen.lives for address, port in life.redirected.items()}
    for adapter in (system_of(system).load_adapter() for system in plan.setup.systems()):
        if asked := [address for address, port in redirected.items() if port == adapter.port]:
            what = f"the simulated {adapter.protocol} accepts connections at {brief(join_with_and(asked), 200)}"
            flag = "add the program that should listen there"
            plan = plan.choosing(Choice("addresses", "no program listens there", what, flag, is_announced=True))
    return plan


def _doubting_one_server(plan: Plan, seen: ProgramObservations) -> Plan:
    """Forbid a pass if several addresses lead to one service. Redlock would take them for independent servers."""
    for adapter in (system_of(system).load_adapter() for system in plan.setup.systems()):
        if not adapter.route:
            continue
        for _, life in seen.lives:
            tried = [address for address in life.addresses if not address.is_bound]
            ports = range(adapter.port, adapter.port + (plan.setup.nodes or 1))
            near = [f"{address.host}:{address.port}" for address in tried if address.port in ports]
            near += [address for address, port in life.redirected.items() if port == adapter.port]
            if len(near) > 1:
                addresses = join_with_and(near)
                fact = f"{addresses} all resolve to one {adapter.protocol}, not to {len(near)} independent instances"
                advice = "a lock across several instances cannot be tested"
                plan = plan.remarking(Remark("one-server", fact, advice), forbids_a_pass=True)
    return plan


def _with_duration(plan: Plan, seen: ProgramObservations) -> Plan:
    """The programs that have ended must end in every run, and the faults come while they work."""
    setup = plan.setup
    is_timed = setup.duration or setup.input or setup.scenario or setup.is_cluster
    if not seen.ended:
        what = f"faults are injected for {len(setup.window) / SECOND:g} s in each run"
        choice = Choice("duration", "no program exits on its own", what, "--duration TIME", is_announced=True)
        return plan if is_timed else plan.choosing(choice)
    took = max(seen.ended.values()) - setup.start
    if not seen.has_crashed:
        reason = f"the dry run finished within {took / SECOND:.1f} s"
        what = f"the test expects {join_with_and(sorted(seen.ended))} to exit in every run"
        plan = plan.choosing(Choice("ends", reason, what, "--allow eventually", is_announced=True))
    ends = [*dict.fromkeys((*setup.promises.get("ends", ()), *seen.ended))]
    plan = plan.demanding(ends=ends, run_time=write_duration(took))
    return plan if is_timed else plan.with_setup(duration=max(took - setup.warm_up - LOOK // 2, 10 * MS))


def _with_jobs(plan: Plan, seen: ProgramObservations) -> Plan:
    """Check the jobs of a task queue, whether its senders keep running or exit."""
    has_endless_sender = any(node not in seen.ended for node in seen.senders)
    if has_endless_sender and _has_one_address(plan.setup) and (with_jobs := checking_endless_jobs(plan, seen)):
        return with_jobs
    return checking_jobs(plan, seen) if _is_task_queue(plan.setup, seen) else plan


def _is_task_queue(setup: Setup, seen: ProgramObservations) -> bool:
    """Whether some programs end and others go on working, on a service that has only one address.

    While that address leads nowhere, a sender has no other server to try. Its crash would hide what happens to jobs.
    """
    has_both = set() < {*seen.ended} < {*setup.program_nodes()}
    return _has_one_address(setup) and has_both and not seen.has_crashed and not setup.promises.get("ends")


def _has_one_address(setup: Setup) -> bool:
    return any(system_of(system).load_adapter().route for system in setup.systems())


def _with_incomplete_properties(plan: Plan, seen: ProgramObservations) -> Plan:
    """Point out half a property, which checks nothing. Raises BadInput if an option needs the other half."""
    promises = plan.setup.promises
    sees_work = seen.states(plan.setup, "processed")
    sees_input = seen.states(plan.setup, "acknowledged", "input")
    for key, option in (("exactly_once", "--exactly-once"), ("in_order", "--in-order")):
        if promises.get(key) and not sees_work:
            raise BadInput(f"{option} needs to know when a record is processed; add --processed")
    if promises.get("in_order") and not sees_input:
        raise BadInput("--in-order needs to know the order in which records are sent; add --acknowledged")
    if sees_work and not sees_input and not promises.get("exactly_once"):
        plan = plan.choosing(unnoticed_loss("no records are acknowledged", "--acknowledged PATTERN"))
    if (released := promises.get("released")) and not any(re.search(released, line.text) for line in seen.lines):
        plan = plan.remarking(Remark("unmatched", "without faults, no output matched the --released pattern"))
    return plan


def _refuse_silent_patterns(setup: Setup, seen: ProgramObservations) -> None:
    """Raise BadInput for a pattern that no line matches. With a typing error, its check would pass for ever."""
    for key in seen.silent_patterns(setup):
        last = next((line.text for line in reversed(seen.lines) if line.by_program), "")
        example = f'the last line was "{brief(last, 100)}"' if last else "the programs printed nothing"
        waited = f"in {(seen.now - setup.start) / SECOND:.0f} s without faults"
        # A run uses its patience only while something is owed.
        is_awaited = setup.is_cluster or (key == "processed" and (setup.input or seen.states(setup, "acknowledged")))
        may_come = is_awaited and not {*seen.programs} <= {*seen.ended}
        longer = "; if the line appears later, add --patience 10min" if may_come else ""
        if not setup.is_cluster and (apart := separate_disks(seen.lives)):
            longer = f"; {apart.fact}; {apart.advice}"
        sentence = f'{waited}, no output matched the --{key} pattern "{brief(setup.promises[key])}"'
        raise BadInput(f"{sentence}; {example}{longer}")


def pausing_lock_holders(plan: Plan, seen: ProgramObservations) -> Plan:
    """Return the plan with pauses if programs compete for a lease, or with the reason why expiry is not tested."""
    if plan.setup.scenario:  # It has its own faults.
        return plan
    released = [table.last_released for table in seen.leases if table.last_released]
    names = contended_leases(seen.leases)
    if len(released) > 1:  # With a lock for each job, workers may compete only after a fault.
        names += released
    if any(0 < _lease_duration(seen, name) <= LONGEST_LEASE for name in names):
        return plan.with_setup(has_leases=True)
    if not released:
        return plan
    lock = f'the lock "{brief(released[0])}"'
    if _lease_duration(seen, released[0]) > LONGEST_LEASE:
        reason = f"{lock} has a lease of more than {LONGEST_LEASE // SECOND} s"
        remedy = "use a shorter lease in the test"
    else:
        reason = f"only one program uses {lock}"
        remedy = "list the program twice"
    return plan.choosing(Choice("leases", reason, "takeover after lease expiry was not tested", remedy, narrows=True))


def _lease_duration(seen: ProgramObservations, name: str) -> int:
    return max(table.requested.get(name, 0) for table in seen.leases)

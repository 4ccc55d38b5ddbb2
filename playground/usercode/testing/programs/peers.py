"""What a dry run tells of programs that form a cluster: who belongs to it, how fast it is, and what to check."""

from collections.abc import Sequence
from itertools import pairwise
from statistics import median_low

from algorithms.units import MS, SECOND
from playground.checks import Remark
from playground.io import BadInput, as_argument, brief, write_duration
from playground.nemesis import LONGEST, MIN_RECOVERY_TIMEOUT, ClientTimeouts
from playground.text import join_with_and
from playground.usercode.hosts.program.calls import ERROR
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import STEADY, ProgramObservations
from playground.usercode.testing.programs.setup import Setup
from playground.usercode.testing.programs.streaks import LOOK_FOR, MESSAGE_FLOOD

FASTEST = 100 * MS
"""The least pace. The dry run looks no more often."""
WATCHED = 2_000
"""For so many turns a busy cluster is watched after it has recovered, but for at least one election timeout."""
LONG_EVERY = 6
"""A broken election or log shows at once, so only one seed in so many needs to wait for a lack of progress."""
START = 40
"""A write that starts a process costs about as much as so many turns."""
ELECTIONS = 4
"""A cluster may need so many times as long to recover as it has needed to start."""
FIRST_EPHEMERAL = 32_768
"""A datagram to such a port is a reply."""
MOST_ADDRESSES = 3
FLOOD = 500
"""Messages a second. Heartbeats do not make so many, and the dry run may end before the first election."""


def as_cluster(plan: Plan, seen: ProgramObservations) -> Plan:
    """The plan in which the programs that listen are the servers, with the times that fit them."""
    setup = plan.setup
    if setup.scenario or seen.has_services:
        return plan
    listeners = tuple(node for node in setup.program_nodes() if node in seen.listeners)
    if not setup.servers and (len(listeners) > 1 or setup.client or setup.one_host):
        if setup.client and not listeners and not seen.has_failed:
            raise BadInput("no program listens on a port, so there is no server for --client to use")
        if listeners and setup.nodes not in (None, len(listeners)):
            raise BadInput(f"the servers are the {len(listeners)} programs that listen on a port; omit --nodes")
        plan = plan.with_setup(peers=listeners)
    if setup.one_host and (seen.talk or (setup.writes and seen.programs[1:])):
        what = (
            "the programs connect through localhost, but each runs on its "
            f"own simulated node: {join_with_and(seen.programs)}"
        )
        reason = "the programs connect to each other's ports"
        plan = plan.choosing(Choice("hosts", reason, what, "--scenario FILE", is_announced=True))
    if not plan.setup.is_cluster:
        return plan.with_setup(warm_up=SECOND) if setup.one_host else plan
    ready = max(seen.first_talk or 0, seen.first_election or 0, seen.first_success or 0)
    ready = max([ready, *(seen.opened_at[node] for node in setup.in_turn)])
    gaps = [max(_gaps(seen.talk[node])) for node in seen.programs if _is_steady(seen, node)]
    pace = min(max(ready, 2 * min(gaps)), 15 * min(gaps)) if gaps else ready or SECOND
    pace = max(FASTEST, pace // MS * MS)
    took = [(call.ended_at or 0) - (call.invoked_at or 0) for call in seen.operations if call.outcome == "ok"]
    timeout = max(SECOND, 3 * pace, 4 * median_low(took) // MS * MS) if took else setup.timeout
    return plan.with_setup(pace=pace, warm_up=ready // MS * MS + pace // 2, timeout=timeout, functions=seen.functions)


def with_leader(plan: Plan, seen: ProgramObservations) -> Plan:
    """The plan with the promise that no term has two leaders, if the programs say who leads."""
    setup = plan.setup
    if setup.promises.get("leader") or not setup.is_cluster:
        return plan
    messages = sum(life.heard.total() for _, life in seen.lives)
    is_unelected = seen.has_roles and seen.first_election is None and seen.first_success is None
    if is_unelected and messages * SECOND > FLOOD * seen.now:
        fact = f"the dry run was stopped after {messages:,} messages in {seen.now / SECOND:.1f} s"
        flood = Remark(MESSAGE_FLOOD, fact, LOOK_FOR)
        return plan.remarking(flood, forbids_a_pass=True)
    if seen.leader is None:
        if seen.has_elections and not seen.has_roles and seen.first_talk is not None:
            fact = "the programs appear to elect a leader, but no output line identifies the leader and its term"
            advice = r"""print "became leader in term 3", or add --leader 'PATTERN (\d+)'"""
            plan = plan.remarking(
                Remark("no-leader", fact, advice), forbids_a_pass=not setup.client and not setup.has_stated_property
            )
        return plan
    what = f'output such as "{brief(seen.leader.example.text, 70)}" identifies the leader'
    what += f" (--leader {as_argument(seen.leader.pattern)})"
    reason = "a program reported that it is the leader"
    flag = "--leader PATTERN"
    choice = Choice("leader", reason, what, flag, is_announced=True, suspect_in="no-fault", checks=("one-leader",))
    plan = plan.choosing(choice).demanding(leader=seen.leader.pattern)
    if seen.leader.example.level == ERROR:  # These programs log their victories as errors.
        return plan
    return plan.demanding(guessed=("leader",))


def with_lasting_progress(plan: Plan, seen: ProgramObservations, has_properties: bool) -> Plan:
    """The plan with the time for which progress must last, and with the promise that steady talk goes on.

    Watching costs time, so the clients of a service must keep talking only if they promise nothing else.
    """
    own = [
        wait.duration for _, life in seen.lives for wait in life.timeouts if wait.is_own and wait.duration <= LONGEST
    ]
    lasting = max([MIN_RECOVERY_TIMEOUT, *(2 * duration for duration in own)])
    setup = plan.setup
    if setup.is_cluster:
        busy_time = seen.now - (seen.first_talk or 0)
        turns = seen.turns + START * len(setup.commands) * (seen.now // setup.write_gap)
        lasting = max(setup.pace, min(max(lasting, 2 * setup.warm_up), WATCHED * busy_time // max(1, turns)))
        if seen.first_election is not None:
            plan = plan.demanding(long_every=LONG_EVERY)
        if (
            needed := ELECTIONS * setup.warm_up
        ) > MIN_RECOVERY_TIMEOUT:  # A program that polls its clock shows no timeouts.
            patience = write_duration(max(needed, ClientTimeouts.MAX_RECOVERY_TIMEOUT))
            plan = plan.demanding(patience=setup.promises.get("patience", patience))
    plan = plan.demanding(lasting=write_duration(lasting // MS * MS))
    endless = [node for node in setup.peers or seen.servers or seen.programs if node not in seen.ended]
    talkers = [node for node in endless if _is_steady(seen, node)]
    if seen.has_crashed or (not setup.is_cluster and (has_properties or seen.ended)):
        return plan
    if talkers and not (setup.scenario or setup.client or seen.ended):
        reason = "the programs sent messages throughout the dry run"
        what = "they must keep sending messages in every run"
        choice = Choice("talking", reason, what, "--allow progress", suspect_in="no-fault", checks=("progress",))
        plan = plan.choosing(choice).demanding(talking="all" if talkers == endless else "some")
    elif not has_properties and not seen.ended and seen.first_talk is not None and not talkers:
        last = max(times[-1] for times in seen.talk.values())
        fact = (
            f"without faults, the programs stop sending messages at {last / SECOND:.1f} s, and nothing else is checked"
        )
        plan = plan.remarking(Remark("silent", fact, f"add {more_to_check(setup)}"), forbids_a_pass=True)
    return _doubting_outsiders(plan, seen)


def more_to_check(setup: Setup) -> str:
    """The flags that state a property."""
    if setup.is_cluster:
        specific = "--client FILE, --variables NAME, --leader PATTERN"
    else:
        specific = "--acknowledged PATTERN with --processed PATTERN"
    return f"{specific}, --progress PATTERN (output that must keep appearing) or --never PATTERN"


def _doubting_outsiders(plan: Plan, seen: ProgramObservations) -> Plan:
    """Forbid a pass if nobody hears a server. Its address may be wrong, and the others may work well without it."""
    servers = plan.setup.peers or seen.servers
    links = {(source, node) for node, life in seen.lives for source in life.heard if {source, node} <= {*servers}}
    senders = {node for node, life in seen.lives if life.has_tried}
    for node in servers if links else ():
        if node not in {source for source, _ in links} and (node in senders or node not in {to for _, to in links}):
            fact = f"without faults, no other program receives a message from {node}"
            plan = plan.remarking(
                Remark("outsider", fact, "check that the programs' addresses and ports match"), forbids_a_pass=True
            )
    if not links and len(servers) > 1 and seen.talk and (missed := _unanswered(seen, servers)):
        fact = (
            f"without faults, the servers try to reach {join_with_and(missed[:MOST_ADDRESSES])} "
            "and never receive each other's messages"
        )
        plan = plan.remarking(
            Remark("outsider", fact, "check that the programs' addresses and ports match"), forbids_a_pass=True
        )
    return plan


def _unanswered(seen: ProgramObservations, servers: Sequence[str]) -> list[str]:
    """The addresses that servers have tried, other than those of their clients."""
    used = [(node, address) for node, life in seen.lives for address in life.addresses]
    of_clients = {address.port for node, address in used if address.is_bound and node not in servers}
    tried = (address for node, address in used if node in servers and not address.is_bound)
    meant = (address for address in tried if address.is_tcp or address.port < FIRST_EPHEMERAL)
    return sorted({f"{address.host}:{address.port}" for address in meant if address.port not in of_clients})


def _gaps(times: list[int]) -> list[int]:
    return [later - earlier for earlier, later in pairwise(times)]


def _is_steady(seen: ProgramObservations, node: str) -> bool:
    """Whether the program was heard often, and its present silence is at most twice its longest recent one."""
    times = seen.talk.get(node, [])
    return len(times) >= STEADY and seen.now - times[-1] <= 2 * max(_gaps(times[len(times) // 2 :]))

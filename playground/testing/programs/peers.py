"""What a rehearsal tells of programs that form a cluster: who belongs to it, how fast it is, and what to check."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from statistics import median_low

from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.checks.evidence import Remark
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief
from playground.io.wording import listed
from playground.runs.chaos.timeouts import LEAST_PATIENCE, LONGEST, ClientTimeouts
from playground.session.language import write_duration
from playground.testing.programs.conclusions import Conclusions
from playground.testing.programs.setup import Setup
from playground.testing.programs.trial_run import STEADY, Rehearsal

FASTEST = 100 * MS
"""The least pace. The rehearsal looks no more often."""
WATCHED = 2_000
"""For so many turns a busy cluster is watched after it has recovered, but for at least one election timeout."""
ELECTIONS = 4
"""A cluster may need so many times as long to recover as it has needed to start."""
FIRST_EPHEMERAL = 32_768
"""A datagram to such a port is a reply."""
MOST_ADDRESSES = 3


def as_cluster(setup: Setup, run: Rehearsal, said: Conclusions) -> Setup:
    """The setup in which the programs that listen are the servers, with the times that fit them."""
    if setup.scenario or run.has_services:
        return setup
    listeners = tuple(node for node in setup.program_nodes() if node in run.listeners)
    if not setup.servers and (len(listeners) > 1 or setup.client or setup.one_host):
        if setup.client and not listeners and not run.has_crashed:
            raise BadInput("no program listens at a port, so there is no server for --client to use")
        if listeners and setup.nodes not in (None, len(listeners)):
            raise BadInput(f"the servers are the {len(listeners)} programs that listen at a port; leave out --nodes")
        setup = replace(setup, peers=listeners)
    if setup.one_host and run.talk:
        said.tell(f"They meet at localhost, but each has a machine of its own: {listed(run.programs)}.")
    if not setup.is_cluster:
        return replace(setup, warm_up=SECOND) if setup.one_host else setup
    ready = max(run.first_talk or 0, run.leader.example.at if run.leader else 0, run.first_success or 0)
    gaps = [max(_gaps(run.talk[node])) for node in run.programs if _is_steady(run, node)]
    pace = min(max(ready, 2 * min(gaps)), 15 * min(gaps)) if gaps else ready or SECOND
    pace = max(FASTEST, pace // MS * MS)
    took = [(call.ended_at or 0) - (call.invoked_at or 0) for call in run.operations if call.outcome == "ok"]
    timeout = max(SECOND, 3 * pace, 4 * median_low(took) // MS * MS) if took else setup.timeout
    return replace(setup, pace=pace, warm_up=ready // MS * MS + pace // 2, timeout=timeout, functions=run.functions())


def with_leader(setup: Setup, run: Rehearsal, said: Conclusions) -> Setup:
    """The setup with the promise that no term has two leaders, if the programs say who leads."""
    if setup.promises.get("leader") or not setup.is_cluster:
        return setup
    if run.leader is None:
        if run.has_elections and run.first_talk is not None:
            fact = "the programs seem to elect a leader, but no line says who leads which term"
            advice = r"""print "became leader in term 3", or add --leader 'PATTERN (\d+)'"""
            said.notice(Remark("no-leader", fact, advice), forbids_a_pass=not setup.client and not setup.states_more)
        return setup
    option, example = f"--leader {as_argument(run.leader.pattern)}", brief(run.leader.example.text, 70)
    said.tell(f'A line like "{example}" names a leader: {option}')
    said.guess("that a program leads a term when it prints such a line", "give --leader", "one-leader")
    return replace(setup, promises={**setup.promises, "leader": run.leader.pattern})


def with_lasting_progress(setup: Setup, run: Rehearsal, said: Conclusions, has_promises: bool) -> Setup:
    """The setup with the time for which progress must last, and with the promise that steady talk goes on.

    Watching costs time, so the clients of a service must keep talking only if they promise nothing else.
    """
    own = [wait.duration for _, life in run.lives for wait in life.timeouts if wait.is_own and wait.duration <= LONGEST]
    lasting = max([LEAST_PATIENCE, *(2 * duration for duration in own)])
    promises = dict(setup.promises)
    if setup.is_cluster:
        busy_time = run.now - (run.first_talk or 0)
        lasting = max(setup.pace, min(max(lasting, 2 * setup.warm_up), WATCHED * busy_time // max(1, run.turns)))
        if (needed := ELECTIONS * setup.warm_up) > LEAST_PATIENCE:  # A program that polls its clock shows no timeouts.
            promises.setdefault("patience", write_duration(max(needed, ClientTimeouts.MOST_PATIENCE)))
    promises["lasting"] = write_duration(lasting // MS * MS)
    endless = [node for node in setup.peers or run.servers or run.programs if node not in run.ended]
    talkers = [node for node in endless if _is_steady(run, node)]
    if run.has_crashed or (not setup.is_cluster and (has_promises or run.ended)):
        return replace(setup, promises=promises)
    if talkers and not (setup.scenario or setup.client or run.ended):
        promises["talking"] = "all" if talkers == endless else "some"
        said.guess("that the programs never stop talking", "add --allow progress", "progress")
    elif not has_promises and not run.ended and run.first_talk is not None and not talkers:
        last = max(times[-1] for times in run.talk.values())
        fact = f"without faults the programs fall silent at {last / SECOND:.1f} s, and nothing else is checked"
        said.notice(Remark("silent", fact, _more_to_check(setup)), forbids_a_pass=True)
    _notice_outsiders(setup, run, said)
    return replace(setup, promises=promises)


def notice_few_checks(setup: Setup, said: Conclusions) -> None:
    """Say how little is checked of programs that promise nothing."""
    also = " or fall silent" if setup.promises.get("talking") else ""
    fact = f"no result was checked, only that the programs do not crash{also}"
    said.notice(Remark("no-promise", fact, _more_to_check(setup)))


def _more_to_check(setup: Setup) -> str:
    return f"add {'--client, --leader' if setup.is_cluster else '--processed, --progress'} or --never"


def _notice_outsiders(setup: Setup, run: Rehearsal, said: Conclusions) -> None:
    """Forbid a pass if nobody hears a server. Its address may be wrong, and the others may work well without it."""
    servers = setup.peers or run.servers
    links = {(source, node) for node, life in run.lives for source in life.heard if {source, node} <= {*servers}}
    senders = {node for node, life in run.lives if life.has_tried}
    for node in servers if links else ():
        if node not in {source for source, _ in links} and (node in senders or node not in {to for _, to in links}):
            fact = f"without faults, no other program ever hears {node}"
            said.notice(Remark("outsider", fact, "compare their addresses and ports"), forbids_a_pass=True)
    if not links and len(servers) > 1 and run.talk and (missed := _unanswered(run, servers)):
        fact = f"without faults, the servers try to reach {listed(missed[:MOST_ADDRESSES])}, and never hear each other"
        said.notice(Remark("outsider", fact, "compare their addresses and ports"), forbids_a_pass=True)


def _unanswered(run: Rehearsal, servers: Sequence[str]) -> list[str]:
    """The addresses that servers have tried, other than those of their clients."""
    used = [(node, address) for node, life in run.lives for address in life.addresses]
    of_clients = {address.port for node, address in used if address.is_bound and node not in servers}
    tried = (address for node, address in used if node in servers and not address.is_bound)
    meant = (address for address in tried if address.is_tcp or address.port < FIRST_EPHEMERAL)
    return sorted({f"{address.host}:{address.port}" for address in meant if address.port not in of_clients})


def _gaps(times: list[int]) -> list[int]:
    return [later - earlier for earlier, later in pairwise(times)]


def _is_steady(run: Rehearsal, node: str) -> bool:
    """Whether the program was heard often, and its present silence is at most twice its longest recent one."""
    times = run.talk.get(node, [])
    return len(times) >= STEADY and run.now - times[-1] <= 2 * max(_gaps(times[len(times) // 2 :]))

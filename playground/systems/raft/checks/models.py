"""Small worlds of Raft for exhaustive search."""

from collections.abc import Hashable
from functools import partial
from itertools import permutations
from typing import Any, NamedTuple

import msgspec

from algorithms.machine import Cell, Journal, Machine, Saved
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import (
    AppendEntries,
    AppendEntriesResponse,
    Configuration,
    Entry,
    HardState,
    RequestVoteResponse,
)
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ChangeConfiguration, NoOp
from algorithms.replicated.server import NEVER
from playground.experiments.model_checking import Envelope, Model, Situation, fingerprint_of
from playground.model import ClientSpec, PresetSpec, Spec, service_of

SERVERS = ("n1", "n2", "n3")


def on_disk(term: int, *terms: int) -> Saved:
    """A server in `term`, whose log holds no-ops of these terms."""
    log = Journal("log", 1, tuple(Entry(entry_term, NoOp()) for entry_term in terms))
    return Saved((Cell("hard_state", HardState(term)),), (log,))


class ServerTerms(NamedTuple):
    """A server, with the terms of its entries."""

    leads: bool
    term: int
    committed: tuple[int, ...]
    log: tuple[int, ...]


def standing(machine: Machine) -> Hashable:
    """What the safety properties speak of."""
    assert isinstance(machine, RaftMachine)
    state = machine.state
    terms = tuple(entry.term for entry in state.log.slice(1, state.log.last_index))
    return ServerTerms(state.role == "leader", state.current_term, terms[: state.commit_index], terms)


def state_of(machine: Machine) -> Hashable:
    """When a leader was heard matters only to the rules that ask. Nobody counts silent followers here.

    A change's `tries` grow with each copy of its request, without end, and only decide how many equal refusals it gets.
    """
    assert isinstance(machine, RaftMachine)
    unread = () if machine.state.settings.leader_stickiness else ("heard_at",)
    return fingerprint_of(machine, (*unread, "unheard", "last_batch", "settings", "tries"))


def age(machine: Machine, tick: int) -> None:
    """A leader that was heard more than an election timeout ago is as good as none."""
    assert isinstance(machine, RaftMachine)
    state = machine.state
    state.heard_at -= tick
    if not state.heard_lately():
        state.heard_at = NEVER


def broken_safety(situation: Situation) -> str:
    """Election Safety, Leader Completeness and State Machine Safety (paper, Figure 3)."""
    for (one, first), (other, second) in permutations(situation.facts.items(), 2):
        if first.leads and second.leads and first.term == second.term:
            return f"{one} and {other} both lead term {first.term}"
        for index, term in enumerate(first.committed, 1):
            committed = f"{one} has committed an entry of term {term} at index {index}"
            if second.leads and second.term > first.term and second.log[index - 1 : index] != (term,):
                return f"{committed}, and {other} leads term {second.term} without it"
            if second.committed[index - 1 : index] not in ((), (term,)):
                return f"{committed}, and {other} another one"
    return ""


def within(last_term: int, machine: Machine) -> bool:
    """Whether no election after `last_term` has begun."""
    return isinstance(machine, RaftMachine) and machine.state.current_term <= last_term


def may_fire(candidates: tuple[str, ...], node: str, timer: str) -> bool:
    """Only elections: a heartbeat would begin a new round each time, without end."""
    return timer == "election" and node in candidates


def cluster(
    title: str, settings: RaftSettings, last_term: int, servers: tuple[str, ...] = SERVERS, **own: Any
) -> Model:
    """Servers with elections up to `last_term`."""
    raft = msgspec.structs.replace(service_of("raft"), settings=settings)
    usual = {"may_fire": partial(may_fire, servers), "spec": partial(Spec, servers, services=(raft,))}
    return Model(
        title=title,
        machines={name: partial(RaftMachine, name, Configuration(servers), settings) for name in servers},
        fingerprint=state_of,
        fact=standing,
        age=age,
        violation=broken_safety,
        within=partial(within, last_term),
        **{**usual, **own},
    )


def figure_8(title: str, settings: RaftSettings, fails: str = "") -> Model:
    """The paper's Figure 8 between (b) and (c), with three servers instead of five. n1 and n3 can campaign."""
    logs = {"n1": (1, 2), "n2": (1, 2), "n3": (1, 3)}
    presets = tuple(PresetSpec(name, 3, terms) for name, terms in logs.items())
    raft = msgspec.structs.replace(service_of("raft"), settings=settings)
    return cluster(
        title,
        settings,
        5,
        saved={name: on_disk(3, *terms) for name, terms in logs.items()},
        fails=fails,
        may_fire=partial(may_fire, ("n1", "n3")),
        spec=partial(Spec, nodes=SERVERS, services=(raft,), presets=presets),
    )


def is_news(envelope: Envelope) -> bool:
    """Refusals are lost, and so is what n1 replicates. With them, four servers have too many states."""
    match envelope.message:
        case RequestVoteResponse(vote_granted=False) | AppendEntriesResponse(success=False):
            return False
        case AppendEntries(entries=entries):
            return bool(entries) and envelope.source != "n1"
    return True


def two_changes(title: str, settings: RaftSettings, fails: str = "") -> Model:
    """Of four servers, the leader n1 is asked to remove n4, and n2 to remove n1 (Ongaro on raft-dev, July 2015)."""
    servers = (*SERVERS, "n4")
    wanted = {"c1": SERVERS, "c2": ("n2", "n3", "n4")}
    clients = tuple(ClientSpec(client, LogClientSettings(stick_to=voters[0])) for client, voters in wanted.items())
    raft = msgspec.structs.replace(service_of("raft"), settings=settings, special=clients)
    votes = (f"n1 RequestVoteResponse {server}" for server in SERVERS)
    return cluster(
        title,
        settings,
        3,
        servers,
        prelude=("n1 election", "n2 RequestVote n1", "n3 RequestVote n1", *votes),
        requests=tuple(Envelope(c, voters[0], ChangeConfiguration(1, voters, c, True)) for c, voters in wanted.items()),
        commands=tuple(f"members {' '.join(voters)} --force on {client}" for client, voters in wanted.items()),
        may_fire=partial(may_fire, ("n1", "n2")),
        may_arrive=is_news,
        timeouts=3,
        spec=partial(Spec, servers, tuple(wanted), (raft,)),
        fails=fails,
    )


PLAIN = RaftSettings(pre_vote=False, check_quorum=False, leader_stickiness=False, no_op_on_election=False)
"""The algorithm of Figure 2, without the additions that need a clock."""


def models() -> dict[str, Model]:
    """Elections, and what may be committed after them."""
    any_term = msgspec.structs.replace(PLAIN, commit_only_current_term=False)
    one_by_one = msgspec.structs.replace(PLAIN, single_server_changes=True, no_op_on_election=True)
    return {
        "raft": cluster(
            "Raft with three servers, three terms and one entry per term",
            msgspec.structs.replace(PLAIN, no_op_on_election=True),
            3,
        ),
        "raft-sticky-leader": cluster(
            "Raft in discrete time, with two elections and leader stickiness",
            msgspec.structs.replace(PLAIN, leader_stickiness=True),
            2,
            tick=150_000,
            timeouts=2,
            may_fire=partial(may_fire, ("n1", "n2")),
        ),
        "raft-single-server-change": two_changes(
            "Raft with four servers and two leaders that each remove one", one_by_one
        ),
        "raft-single-server-change-at-once": two_changes(
            "Raft with two leaders that each remove a server before committing an entry in their term",
            msgspec.structs.replace(one_by_one, commit_before_change=False),
            "the majorities of two concurrent membership changes need not overlap",
        ),
        "raft-figure-8": figure_8("Figure 8 of the Raft paper with three servers", PLAIN),
        "raft-figure-8-counting-any-term": figure_8(
            "Figure 8 of the Raft paper with three servers, committing entries of any term by counting replicas",
            any_term,
            "an entry from an earlier term can be overwritten even if a majority has stored it",
        ),
    }

"""The line of a service with elections says what is true of its machines now."""

import random
import re
from collections import Counter
from contextlib import suppress

import pytest
from helpers.play import random_fault
from helpers.screen.facts import Facts
from helpers.screen.hunting import MS, spec_of
from helpers.tiers import cases

from playground.cluster.session import Session
from playground.config.variation import varied
from playground.health.election_response import election_response
from playground.health.elections import ElectionState
from playground.health.response import SHORTEST, Stage
from playground.io.errors import BadInput


def started(kind, count=5, seed=1, settings=()):
    session = Session(varied(spec_of(kind, ()), [f"nodes={count}", *settings]), seed)
    session.run_until(900 * MS)
    return session


def line_of(session):
    return election_response(session.state(session.spec.services[0].name))


def votes_of(facts, name):
    """The counts that are true. A Raft candidate's own vote may count before it is on disk."""
    state = facts.state(name)
    if facts.service == "paxos":
        return {len(state.preparation.promised)}
    others = len(facts.votes[name, state.current_term] - {name})
    return {others + 1} if state.votes.get(name) else {others, others + 1}


def most_in_reach(facts):
    return max(len(facts.reach(name, facts.voters)) for name in facts.voters)


CLAIMS = {
    r"(n\d+) leads \w+ (\d+)": lambda facts, name, term: facts.works(name) and facts.term(name) == int(term),
    r"^no leader|^electing|^no majority|^no quorum": lambda facts: facts.is_leaderless,
    r"(n\d+)(?: has|:) (\d+) of (\d+)": lambda facts, name, votes, voters: (
        int(voters) == len(facts.voters) and (facts.service == "keeper" or int(votes) in votes_of(facts, name))
    ),
    r"(\d+) of (\d+) available": lambda facts, some, voters: (
        (int(some), int(voters)) == (most_in_reach(facts), len(facts.voters))
    ),
    r"(\d+) required": lambda facts, needed: int(needed) == len(facts.voters) // 2 + 1,
    r"(n\d+) leads .*, with (\d+) of": lambda facts, name, some: int(some) == len(facts.reach(name, facts.voters)),
    r"(n\d+) leads .*, without (n\d+)": lambda facts, name, other: not facts.talk(name, other),
}


def play(kind, count, seed):
    """Check each wording under drawn faults. Returns how often each claim was made."""
    session = started(kind, count, seed)
    facts = Facts(session, kind)
    chance = random.Random(f"{kind} {count} {seed}")
    made = Counter()
    for round_number in range(6):
        servers = (chance.sample(facts.servers, count) * 5)[: max(5, count)]
        with suppress(BadInput):  # The fault may not be possible now.
            fault = random_fault(chance, kind, tuple(servers), session.spec.clients, False)
            session.do(fault if round_number else "kill leader")
        end = session.world.now + 450 * MS
        while session.world.now < end:
            line = line_of(session)
            assert len(line.wordings[-1]) <= SHORTEST, line
            assert line.stage is not Stage.DONE or not facts.is_leaderless, line
            for wording in line.wordings:
                assert re.fullmatch(r"[a-z].*[^.]", wording), "A phrase has no capital and no full stop."
                for pattern, holds in CLAIMS.items():
                    if found := re.search(pattern, wording):
                        made[pattern] += 1
                        assert holds(facts, *found.groups()), f"untrue: {wording}"
            session.run_until(session.world.now + (2 if line.stage is Stage.WORKING else 50) * MS)
        if round_number % 3 == 2:
            session.do("calm")
    return made


@pytest.mark.parametrize(
    ("kind", "count", "seed"),
    cases(
        slow=[("raft", 1, 1), ("raft", 4, 1), ("raft", 9, 1), ("paxos", 5, 1), ("keeper", 3, 1)],
        long=[(kind, count, 2) for kind in ("raft", "paxos", "keeper") for count in range(1, 10)],
    ),
)
def test_each_wording_is_true_under_drawn_faults(kind, count, seed):
    assert play(kind, count, seed)


@pytest.mark.slow
def test_a_line_that_counts_servers_out_of_reach_is_noticed(monkeypatch):
    monkeypatch.setattr(ElectionState, "reached", lambda state, name: list(state.everyone)[1:])
    with pytest.raises(AssertionError, match="untrue"):
        play("raft", 5, 1)


def test_an_election_goes_from_the_lost_leader_over_the_votes_to_the_new_term():
    session = started("raft")
    old = session.leader("raft")
    assert (line_of(session).stage, line_of(session).wordings) == (Stage.DONE, (f"{old} leads term 1",))
    session.do(f"kill {old}")
    said = []
    while (line := line_of(session)).stage is Stage.WORKING:
        said.append(line.wordings[0])
        session.run_until(session.world.next_at())
    new = session.leader("raft")
    assert said[0] == f"leader {old} is down"
    assert f"electing: {new} has 2 of 5 votes in term 2 (3 required)" in said
    assert (line.stage, line.wordings[0]) == (Stage.DONE, f"{new} leads term 2, without {old}")
    session.do(f"restart {old}")
    session.run_until(session.world.now + 500 * MS)
    assert line_of(session).wordings == (f"{new} leads term 2",), "The line keeps no history."


@pytest.mark.parametrize("kind", ["raft", "paxos", "keeper"])
def test_without_a_majority_the_line_counts_who_can_talk(kind):
    session = started(kind)
    session.do("kill n1 n2 n3")
    line = line_of(session)
    voters = "acceptors" if kind == "paxos" else "voters"
    assert (line.stage, line.wordings[0]) == (Stage.STUCK, f"no leader: 2 of 5 {voters} available, 3 required")


def test_a_server_without_a_vote_is_named():
    line = line_of(started("raft", settings=['raft.members=["n1", "n2", "n3", "n4"]']))
    assert line.wordings[0].endswith("; n5 has no vote")
    assert line.stage is Stage.DONE

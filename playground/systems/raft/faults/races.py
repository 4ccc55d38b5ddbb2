"""Raft's own races, for the profile `rounds`. Each stages a hard moment of the protocol, and lets clients see its end.

A server that has applied a wrong entry harms nobody while it follows. So most races let it lead before clients read.
"""

from collections.abc import Callable
from functools import partial

from algorithms import kv
from algorithms.raft.settings import RaftSettings
from algorithms.raft.state import State
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ClientCommand
from playground.model import Named, ServiceSpec
from playground.nemesis import MOMENT, ROUND_TRIP, Lines, Names, Outcome, Race, Sides, Stage, minority_of
from playground.systems.raft.faults.staging import RIVALS, RaftStage
from playground.systems.replicated import Transfer

# Names under which the injector knows faults of links.
LOST = "lost messages"
LATE = "late messages of a race"

LONG_TAIL = 8
"""More entries than a new leader usually appends before it has served two requests."""
MANY_ROUNDS = 12
"""More heartbeat rounds than a new leader usually begins before it is cut off and has been asked for some reads."""
MOST_WRITES = 24
"""What a race may spend on making the leader take a snapshot."""

Story = Callable[[RaftStage, Names], Lines]
"""It takes the voters, as `RaftStage.begin` returns them."""


def races(stage: Stage, service: ServiceSpec) -> list[Race]:
    """The races that the scenario permits, and that can happen under the service's settings."""
    settings = service.settings
    clients = stage.picker.cut_clients
    verbs = ("kill", "cut", "partition", "hold")
    if not isinstance(settings, RaftSettings) or len(clients) < 2 or stage.injector.permits(*verbs) != verbs:
        return []
    owns = (service.client_settings(client) for client in clients[:2])
    if settings.reads == "local" or not all(
        isinstance(config, LogClientSettings) and config.sessions for config in owns
    ):
        return []  # The races' own requests would not be linearizable.
    # A retried request can change the leader after the last write. Without a no-op, the new one never applies it.
    changes = "members" in stage.picker.own_kinds() and settings.no_op_on_election
    takes_snapshots = 0 < settings.snapshot_after <= MOST_WRITES - settings.keep_entries
    weights: dict[Story, int] = {
        _figure_8: 2 if settings.max_batch <= LONG_TAIL else 0,
        _return_with_a_long_log: 1,
        _campaign_in_a_decided_term: 1 + settings.pre_vote,
        _deliver_old_votes: 1,
        _deliver_old_heartbeats: 2 if settings.reads != "log" else 0,
        _cut_off_the_joint_entry: 2 if changes else 0,
        _rejoin_by_snapshot: 4 if changes and takes_snapshots else 0,
        _let_two_voters_drift_apart: 5 if changes and settings.pre_vote else 0,
    }
    raft = RaftStage(stage, service.name, settings)
    return [partial(_play, raft, story) for story, weight in weights.items() for _ in range(weight)]


def _play(raft: RaftStage, story: Story) -> Lines:
    if voters := raft.begin():
        yield from story(raft, voters)


# ---------------------------------------------------------------- entries that are overwritten


def _figure_8(raft: RaftStage, voters: Names) -> Lines:
    """A leader brings an entry of its earlier term to a majority, and a rival with a newer entry overwrites it.

    The old entries fill a batch, or the no-op of the new term would travel with them.
    """
    injector = raft.injector
    (one, _, _) = raft.sides(voters)
    if not (yield from _strand_writes(raft, one, voters, raft.settings.max_batch)):
        return
    _, middle, other = _sides_without(raft, one, voters)
    if not (yield from raft.elect(other[0], (*other, *middle))):
        return
    yield from injector.partition((*one, *middle), other)
    yield from injector.begin("kill", other)
    if not (yield from raft.elect(one[0], (*one, *middle))):
        return
    before = raft.log_end(middle[0])
    yield from raft.wait_until(middle[0], lambda _: raft.log_end(middle[0]) != before, 4 * ROUND_TRIP)
    yield from injector.cut(LOST, one, middle)
    yield from injector.wait(ROUND_TRIP)
    yield from injector.end((LOST,))
    yield from injector.partition(one, (*middle, *other))
    if (yield from raft.elect(other[0], (*other, *middle))) and (yield from raft.write()):
        yield from raft.read()
        yield from _let_it_lead(raft, one[0], voters)


def _return_with_a_long_log(raft: RaftStage, voters: Names) -> Lines:
    """A deposed leader has the longest log. It hears one heartbeat of its successor, and campaigns before a repair."""
    injector = raft.injector
    (one, _, _) = raft.sides(voters)
    if not (yield from _strand_writes(raft, one, voters, LONG_TAIL)):
        return
    _, middle, other = _sides_without(raft, one, voters)
    if not (yield from raft.elect(other[0], (*other, *middle))) or not (yield from raft.write()):
        return
    yield from raft.read()
    yield from injector.end(one)
    yield from injector.partition((one[0], *middle, *other), (*one[1:], raft.old_client))
    yield from raft.wait_until(one[0], lambda it: it.leader, raft.timeout)
    yield from injector.partition((*one, *middle), other)
    yield from raft.nominate(one[0], (*one, *middle))
    if (yield from raft.wait_until(one[0], lambda it: it.leading, 2 * ROUND_TRIP)):
        yield from injector.begin("kill", other)
        yield from raft.read()
    else:
        yield from _let_it_lead(raft, one[0], voters)


def _strand_writes(raft: RaftStage, one: Names, voters: Names, count: int) -> Outcome:
    """The leader's minority alone gets these writes, and goes down. Their client cannot retry them elsewhere."""
    injector = raft.injector
    others = tuple(voter for voter in voters if voter not in one)
    yield from raft.send(raft.old_client, kv.Append(raft.key, "old "))
    if not (yield from raft.wait_until(one[0], partial(_has_appended, raft.key), raft.timeout)):
        return False
    goal = raft.log_end(one[0])[1] + count - 1
    yield from injector.partition(one, others)
    yield from raft.fill_the_log(count - 1)
    yield from raft.wait_until(one[0], lambda it: it.log.last_index >= goal, 2 * ROUND_TRIP)
    yield from injector.cut(raft.old_client, (raft.old_client,), raft.picker.present())
    yield from injector.begin("kill", one)
    return True


def _has_appended(key: str, state: State) -> bool:
    last = state.log.entries[-1].payload if state.log.entries else None
    return isinstance(last, ClientCommand) and last.command.key == key


def _sides_without(raft: RaftStage, one: Names, voters: Names) -> Sides:
    """The first of the other minority can win an election without `one`."""
    others = raft.ranked(tuple(voter for voter in voters if voter not in one))
    return Sides(one, others[len(one) :], others[: len(one)])


def _let_it_lead(raft: RaftStage, server: str, voters: Names) -> Lines:
    """The server catches up, and is elected without a restart. Then a client reads."""

    def has_caught_up(state: State) -> bool:
        return bool(state.leader) and raft.log_end(server) == max(map(raft.log_end, voters))

    yield from raft.injector.end()
    is_ready = yield from raft.wait_until(server, has_caught_up, 3 * raft.timeout)
    if is_ready and (raft.leads(server) or (yield from raft.elect(server, voters))):
        yield from raft.read()


# ---------------------------------------------------------------- late messages


def _campaign_in_a_decided_term(raft: RaftStage, voters: Names) -> Lines:
    """A voter times out, hears from the winner after all, and restarts. A latecomer asks it about the same term."""
    injector = raft.injector
    (one, middle, other) = raft.sides(voters)
    yield from injector.partition((*one, *middle), other)
    if not (yield from raft.elect(one[0], (*one, *middle))):
        return
    yield from injector.cut(LOST, one[:1], middle, message="AppendEntries")  # The voter must not get the no-op.
    yield from injector.end((LOST,))
    yield from injector.hold(LATE, one[:1], middle)
    yield from raft.send(raft.old_client, kv.Append(raft.key, "old "))
    if raft.settings.pre_vote:  # Otherwise its timeout would end the term.
        yield from raft.wait_until(middle[0], lambda it: it.role != "follower", raft.timeout)
    else:
        yield from injector.wait(ROUND_TRIP // 2)
    yield from injector.end((LATE,))
    yield from injector.wait(MOMENT)
    yield from injector.partition(one, (*middle, *other))
    yield from injector.cut(raft.old_client, (raft.old_client,), raft.picker.present())
    yield from injector.begin("kill", one)
    if (yield from raft.elect(other[0], (*other, *middle))) and (yield from raft.write()):
        yield from raft.read()
        yield from _let_it_lead(raft, one[0], voters)


def _deliver_old_votes(raft: RaftStage, voters: Names) -> Lines:
    """A candidate gets its votes only in its next campaign, after the others have elected a leader and moved on."""
    injector = raft.injector
    late = voters[0]
    others = voters[1:]
    yield from raft.nominate(late, voters)
    if not (yield from raft.wait_until(late, lambda it: it.role == "candidate", raft.timeout)):
        return
    for voter in others:
        yield from injector.hold(f"{LATE} {voter}", (voter,), (late,), "RequestVoteResponse")
    if raft.settings.pre_vote:  # The next campaign needs pre-votes, which nobody would give after a write.
        yield from raft.wait_for_a_timeout(late)
    yield from injector.wait(ROUND_TRIP)
    yield from injector.end((RIVALS,))
    yield from injector.cut(LOST, (late,), others)
    for message in ("RequestVote", "AppendEntries", "InstallSnapshot"):
        yield from injector.cut(LOST, others, (late,), message=message)
    if not (yield from raft.elect(others[0], others)) or not (yield from raft.write()):
        return
    yield from injector.begin("restart", others[:1])
    yield from injector.end((LOST, *(f"{LATE} {voter}" for voter in others[: minority_of(voters)])))
    yield from injector.wait(MOMENT)
    yield from injector.end()
    yield from raft.read()


def _deliver_old_heartbeats(raft: RaftStage, voters: Names) -> Lines:
    """A leader is elected again, and its heartbeats of the earlier term arrive. Then it is deposed unawares."""
    injector = raft.injector
    leader = voters[0]
    interval = raft.settings.heartbeat_interval
    yield from raft.wait_until(leader, lambda it: it.leading and it.leading.round > MANY_ROUNDS, MANY_ROUNDS * interval)
    yield from injector.hold(LATE, voters[:1], voters[1:], "AppendEntries")
    yield from raft.wait_for_a_timeout(leader)
    if not (yield from raft.elect(leader, voters)):
        return
    yield from injector.end((LATE,))
    yield from raft.wait_until(leader, lambda it: it.leading and it.commit_index >= it.leading.settled, raft.timeout)
    yield from injector.begin("pause", voters[:1])  # Otherwise it would often notice that it has lost its majority.
    yield from _go_on_without(raft, leader, raft.ranked(voters[1:]))


def _go_on_without(raft: RaftStage, leader: str, others: Names) -> Lines:
    """The first of the others tries to take over and write. Then a client reads from the old leader."""
    yield from raft.stage.split((leader,), others)
    if (yield from raft.elect(others[0], others)) and (yield from raft.write()):
        # A client that knows no leader sends each request to another server.
        yield from raft.send(raft.old_client, *[kv.Get(raft.key)] * len(raft.picker.servers))
        yield from raft.injector.end((leader,))
        yield from raft.injector.wait(ROUND_TRIP)


# ---------------------------------------------------------------- changes of the voters


def _cut_off_the_joint_entry(raft: RaftStage, voters: Names) -> Lines:
    """The leader wants to go on alone. It commits an earlier entry while nobody else has the joint configuration."""
    injector = raft.injector
    leader = voters[0]
    others = voters[1:]
    yield from injector.hold(LATE, others, (leader,))
    yield from raft.fill_the_log(1)
    yield from injector.wait(2 * ROUND_TRIP)
    yield from raft.ask_for_voters((leader,))
    yield from injector.cut(LOST, (leader,), others)
    yield from raft.wait_until(leader, lambda it: it.configuration.voters == (leader,), ROUND_TRIP)
    yield from injector.end((LATE,))
    yield from injector.wait(MOMENT)
    yield from _go_on_without(raft, leader, raft.ranked(others))
    yield from injector.end()
    # The client retries its request, which must not come after the next one.
    yield from raft.wait_for_voters(leader, (leader,), 4 * raft.timeout)
    yield from _restore(raft, voters)


def _rejoin_by_snapshot(raft: RaftStage, voters: Names) -> Lines:
    """A server learns only from a snapshot that it was removed. Then it is left with the other former voters."""
    injector = raft.injector
    settings = raft.settings
    (leader, *others) = voters
    yield from raft.ask_for_voters((leader,))
    yield from raft.wait_until(leader, lambda it: it.configuration.voters == (leader,), raft.timeout)
    away = others[0]
    end = raft.log_end(leader)[1]
    yield from injector.begin("kill", (away,))
    if (yield from raft.wait_for_voters(leader, (leader,), raft.timeout)):
        yield from injector.begin("kill", others[1:])
        yield from raft.fill_the_log(settings.snapshot_after + settings.keep_entries)
        yield from raft.wait_until(leader, lambda it: it.log.base_index > end, raft.timeout)
        yield from injector.end((away,))
        yield from raft.ask_for_voters(voters)
        if (yield from raft.wait_until(away, lambda it: it.snapshot_index > end, raft.timeout)):
            yield from _go_on_without(raft, leader, tuple(others))
    yield from _restore(raft, voters)


def _let_two_voters_drift_apart(raft: RaftStage, voters: Names) -> Lines:
    """Two voters need each other's pre-votes, whichever is in the older term. No third server can help them out."""
    leader, partner = voters[:2]
    yield from raft.ask_for_voters((leader,))
    if (yield from raft.wait_for_voters(leader, (leader,), raft.timeout)):
        is_pair = yield from _leave_a_new_voter_behind(raft, leader, partner)
        if is_pair and "transfer" in raft.picker.own_kinds():
            yield from _hand_over_too_late(raft, leader, partner)
    yield from _restore(raft, voters)


def _leave_a_new_voter_behind(raft: RaftStage, leader: str, partner: str) -> Outcome:
    """The partner misses its promotion and a campaign. It takes itself for a learner, so it never asks for the term."""
    injector = raft.injector
    yield from raft.ask_for_voters((leader, partner))
    yield from raft.wait_until(leader, lambda it: partner in it.configuration.voters, 2 * raft.timeout)
    yield from injector.cut(LOST, (leader,), (partner,))
    yield from injector.begin("restart", (leader,))
    yield from injector.end((LOST,))
    yield from raft.wait_until(leader, lambda it: it.role == "candidate", 2 * raft.timeout)
    yield from injector.cut(LOST, (leader,), (partner,))
    yield from injector.wait(ROUND_TRIP)
    yield from injector.end((LOST,))
    return (yield from raft.wait_for_voters(leader, (leader, partner), 2 * raft.timeout))


def _hand_over_too_late(raft: RaftStage, leader: str, partner: str) -> Lines:
    """TimeoutNow arrives after the transfer was given up. The partner has the newer term, the leader the longer log."""
    injector = raft.injector
    yield from injector.hold(LATE, (leader,), (partner,), "TimeoutNow")
    yield from raft.send(raft.old_client, Transfer(Named(partner)))
    yield from raft.wait_until(leader, lambda it: it.leading and it.leading.transfer, raft.timeout)
    yield from raft.wait_until(leader, lambda it: not it.leading or not it.leading.transfer, raft.timeout)
    yield from injector.cut(LOST, (leader,), (partner,), message="AppendEntries")
    yield from raft.fill_the_log(1)
    yield from raft.wait_until(leader, lambda _: raft.log_end(leader) > raft.log_end(partner), raft.timeout)
    yield from injector.cut(LOST, (partner,), (leader,))
    yield from injector.end((LATE,))
    yield from injector.wait(ROUND_TRIP)
    yield from injector.begin("restart", (leader,))


def _restore(raft: RaftStage, voters: Names) -> Lines:
    yield from raft.injector.end()
    yield from raft.ask_for_voters(voters)
    yield from raft.wait_for_voters(voters[0], voters, 3 * raft.timeout)

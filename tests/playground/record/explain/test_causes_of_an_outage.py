"""Which cause an outage has, and for which time. Times are in ms; 100 is slow."""

import pytest
from helpers.measured import MS
from helpers.outage_histories import (
    ELECTION,
    N1_DOWN,
    NO_MAJORITY,
    OVERLOAD,
    SERVERS,
    interval,
    log_of,
    servers,
    witness_of,
)

from playground.health.causes import Cause, Reason
from playground.health.state import WHOLE
from playground.record.explain.causes import common_phases, main_cause, phases_of, phases_of_outage
from playground.record.figures import CausePhase, Outage
from playground.record.measured.diagnosis import ClientTimeout

BOTH = ("c1", "c2")
LEADER_UNREACHED = {"unreached": {"c1": ("n1",)}, "contacts": {"a": "n1"}}
ONLY_N1_REACHED = {"unreached": dict.fromkeys(BOTH, SERVERS[1:]), "present": SERVERS[1:]}
LEADER_LOST = servers("a", Cause(Reason.LEADER_LOST, N1_DOWN))
REPLACED = servers(contacts={"a": "n2"}, missing=N1_DOWN)


def reasons(looks, clients=("c1",)):
    """The phases of an outage of five seconds. The clients' timeout is one second."""
    witness = witness_of(looks, timeouts={"c1": ClientTimeout(1_000 * MS, "timeout: 1 s")})
    phases = phases_of(interval("a", 0, 5_000), witness, clients)
    return [(each.cause.reason, each.since // MS, each.until // MS) for each in phases]


def phase(cause, since, until):
    return CausePhase(cause, since * MS, until * MS)


@pytest.mark.parametrize(
    ("diagnosis", "clients", "reason"),
    [
        (servers("b"), ["c1"], None),
        (servers(), [], None),
        (servers("a", isolated=BOTH), BOTH, Reason.CLIENT_CUT_OFF),
        (servers("a", **ONLY_N1_REACHED), ["c1"], Reason.CLIENT_CUT_OFF),
        (servers("a", **ONLY_N1_REACHED), BOTH, Reason.ELECTION),
        (servers("a", **LEADER_UNREACHED), ["c1"], Reason.ELECTION),
        (servers(**LEADER_UNREACHED), ["c1"], Reason.LEADER_OUT_OF_REACH),
        (servers("a", disconnected=BOTH), BOTH, Reason.ELECTION),
        (servers(disconnected=BOTH, overloaded={"a": OVERLOAD}), BOTH, Reason.NOT_RECONNECTED),
        (servers(disconnected=("c1",)), BOTH, None),
        (servers(overloaded={"a": OVERLOAD}), BOTH, Reason.OVERLOAD),
        (servers(overloaded={WHOLE: OVERLOAD}), BOTH, Reason.OVERLOAD),
    ],
)
def test_isolation_comes_before_what_the_servers_lack_and_that_before_connections_and_queues(
    diagnosis, clients, reason
):
    assert reasons({0: diagnosis}, clients) == ([(reason, 0, 5_000)] if reason else [])


@pytest.mark.parametrize(
    ("first", "then", "later"),
    [
        (servers(isolated=["c1"]), servers(is_backing_off=True), [Reason.TCP_BACKOFF]),
        (servers(isolated=["c1"]), servers(), []),
        (servers(isolated=["c1"]), servers("a", is_backing_off=True), [Reason.ELECTION]),
        (servers("a", NO_MAJORITY), servers(is_backing_off=True), []),
    ],
)
def test_tcp_is_the_cause_only_after_a_cut_and_while_nothing_else_is(first, then, later):
    assert [reason for reason, _, _ in reasons({0: first, 500: then})[1:]] == later


@pytest.mark.parametrize(
    ("looks", "since"),
    [
        pytest.param({0: LEADER_LOST, 999: REPLACED}, 999, id="it is replaced in time"),
        pytest.param({0: LEADER_LOST, 1_000: REPLACED}, None, id="the timeout has run out"),
        pytest.param({10: LEADER_LOST, 500: REPLACED}, 500, id="a request was under way"),
        pytest.param({0: LEADER_LOST, 200: servers("a"), 500: REPLACED}, 500, id="another cause lies between"),
        pytest.param({0: servers("a", contacts={"a": "n1"}), 500: REPLACED}, 500, id="it still counted as the leader"),
        pytest.param({0: servers("a", contacts={"a": "n3"}), 500: REPLACED}, None, id="a follower is missing"),
        pytest.param({0: LEADER_LOST, 500: REPLACED._replace(refusing=("n1",))}, None, id="it refuses"),
        pytest.param({0: LEADER_LOST, 500: servers(missing=N1_DOWN)}, None, id="clients need no leader"),
    ],
)
def test_clients_wait_for_a_silent_old_leader_until_a_second_after_their_timeout(looks, since):
    waits = [times for reason, *times in reasons(looks) if reason is Reason.CLIENT_TIMEOUT]
    assert waits == ([[since, 2_000]] if since else [])


def test_a_phase_goes_on_until_a_pause_or_another_cause():
    looks = {0: servers("a"), 100: servers("ab"), 200: servers(), 300: servers("a"), 400: servers("a", NO_MAJORITY)}
    assert reasons(looks) == [(Reason.ELECTION, 0, 200), (Reason.ELECTION, 300, 400), (Reason.NO_MAJORITY, 400, 5_000)]


@pytest.mark.parametrize(("length", "main"), [(1_000, ELECTION), (1_001, None)])
def test_the_main_cause_is_the_longest_in_all_if_a_fifth_of_the_outage_has_causes(length, main):
    phases = [phase(ELECTION, 0, 60), phase(NO_MAJORITY, 60, 140), phase(ELECTION, 140, 200)]
    assert main_cause(phases, length * MS) == main


def test_at_each_time_shards_have_the_cause_of_most_of_them():
    own = [[phase(NO_MAJORITY, 0, 300)], [phase(ELECTION, 0, 100)], [phase(ELECTION, 0, 100)]]
    assert common_phases(own) == (phase(ELECTION, 0, 100), phase(NO_MAJORITY, 100, 300))


@pytest.mark.parametrize(("only", "cause"), [("", ELECTION), ("writes", ELECTION), ("reads", NO_MAJORITY)])
def test_an_outage_has_the_cause_of_its_writes_unless_only_reads_are_down(only, cause):
    log = log_of(looks={0: servers("a", down_for_reads={"a": NO_MAJORITY})})
    assert phases_of_outage(Outage(0, 500 * MS, only=only), log) == (phase(cause, 0, 500),)

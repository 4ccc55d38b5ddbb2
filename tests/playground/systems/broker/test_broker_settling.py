"""When brokers have settled, and what is reported until then."""

from __future__ import annotations

from playground.cluster.session import Session
from playground.system_api.inspection import Section
from playground.systems.broker.lookup import groups
from playground.systems.broker.narration.ledger import BrokerLedger
from playground.systems.broker.narration.report import BrokerFacts, section_of
from playground.systems.broker.state.settling import BrokerSettling, unrest

SECOND = 1_000_000


def done(session: Session, *lines: str, seconds: float = 1) -> None:
    for line in lines:
        session.do(line)
        session.run_until(session.world.now + int(seconds * SECOND))


def settled(session: Session) -> str:
    """The final sentence; checks every 50 ms for at most ten seconds."""
    settling, found, end = BrokerSettling(session, "broker"), None, session.world.now + 10 * SECOND
    while found is None and session.world.now < end:
        session.run_until(session.world.now + 50_000)
        found = settling.look()
    return found or settling.why_not()


def section(session: Session) -> Section | None:
    ledger = session.ledgers["broker"]
    assert isinstance(ledger, BrokerLedger)
    return section_of(session.world, "broker", ledger)


FINE = "every partition had a leader, all replicas were in sync, and everything was read"


def test_an_undisturbed_cluster_is_settled(brokers: Session) -> None:
    assert unrest(brokers.world, "broker") == ""
    assert settled(brokers) == FINE


def test_brokers_settle_only_after_the_last_one_is_back(brokers: Session) -> None:
    done(brokers, "kill n5", seconds=2)
    assert settled(brokers) == "n5 is fenced"
    done(brokers, "restart n5")
    assert settled(brokers) == FINE


def test_a_rebalancing_group_is_not_settled(brokers: Session) -> None:
    done(brokers, "group g add c1 orders", seconds=0.1)
    assert unrest(brokers.world, "broker") == "group g is PreparingRebalance"
    assert settled(brokers) == FINE


def test_a_group_that_leaves_a_partition_without_an_owner_is_not_settled(brokers: Session) -> None:
    done(brokers, "group g add c1 orders")
    (member,) = groups(brokers.world, "broker")["g"].members.values()
    *kept, dropped = member.assignment
    member.assignment = tuple(kept)
    settling = BrokerSettling(brokers, "broker")
    assert (settling.look(), settling.why_not()) == (
        None,
        f"no member of group g owns {dropped.topic}/{dropped.partition}",
    )


def test_a_consumer_with_unread_records_is_not_settled(brokers: Session) -> None:
    done(brokers, "group g add c1 orders")
    brokers.do("pause c1")
    done(brokers, "produce orders k v on c2")
    assert "has not read all of orders/" in settled(brokers)


def test_a_cluster_that_is_down_says_so(brokers: Session) -> None:
    done(brokers, "kill all")
    assert unrest(brokers.world, "broker") == "no broker is up"
    assert section(brokers) is None


def test_a_report_lists_topics_and_groups(brokers: Session) -> None:
    done(brokers, "produce orders k v --partition 0", "group g add c1 orders")
    found = section(brokers)
    assert found is not None
    assert isinstance(found.facts, BrokerFacts)
    (topic,), (group,) = found.facts.topics, found.facts.groups
    assert (topic.partitions, topic.replicas, topic.offline, topic.under_replicated, topic.records) == (2, 3, 0, 0, 1)
    assert (group.state, group.generation, group.members) == ("Stable", 1, 1)
    assert 'group "g" ends in generation 1 (Stable), with 1 member and' in found.lines[-1]
    assert ";" not in found.lines[-1]  # Nothing went unread.


def test_a_report_includes_the_time_without_a_leader(brokers: Session) -> None:
    done(brokers, "topic create one --replicas 1", "kill partition-leader(one/0)", seconds=3)
    before = section(brokers)
    brokers.do("restart all")
    brokers.run_until(brokers.world.now + 3 * SECOND)
    after = section(brokers)
    assert before is not None
    assert after is not None
    assert isinstance(before.facts, BrokerFacts)
    assert isinstance(after.facts, BrokerFacts)
    (_, one), (_, then) = before.facts.topics, after.facts.topics
    assert (one.offline, then.offline) == (1, 0)
    assert one.offline_time == 3 * SECOND < then.offline_time < 6 * SECOND
    assert (one.leader_changes, then.leader_changes) == (0, 0)


def test_a_reassignment_to_a_dead_broker_says_whom_it_waits_for(brokers: Session) -> None:
    replicas = brokers.state("broker").partitions[0].replicas
    outsider = next(name for name in brokers.spec.nodes if name not in replicas)
    done(brokers, f"kill {outsider}", f"reassign orders/0 {outsider} {replicas[0]} {replicas[1]}", seconds=2)
    waits = f"the reassignment of orders/0 is waiting for {outsider}, which is down"
    assert brokers.state("broker").blocked_moves() == (f"{waits}; restart {outsider}, or: reassign orders/0 cancel",)
    done(brokers, "reassign orders/0 cancel")
    assert brokers.state("broker").blocked_moves() == ()

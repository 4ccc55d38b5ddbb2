"""Describes the topics that a script has declared, with the defaults that they inherit."""

from collections.abc import Iterator
from math import inf

from algorithms.broker.settings import BrokerSettings
from algorithms.machine import counted
from playground.model import ServiceSpec, Spec, senders, usual_rate
from playground.systems.broker.language.consumers import client_settings
from playground.systems.broker.topic_settings import TopicSettings
from playground.systems.broker.workload import BrokerWorkload, read_producers
from playground.text import listed


def describe_topics(service: ServiceSpec, spec: Spec) -> Iterator[str]:
    """Yield a description of each initial topic, as in "clicks (6 partitions, 2 replicas, min. ISR 2)"."""
    settings = service.settings
    assert isinstance(settings, BrokerSettings), f"Brokers have BrokerSettings, not {settings}."
    if not settings.topic_settings:
        return
    work = spec.work(service.name)
    topics = TopicSettings(service, work, spec.clients)
    producers = {}
    shared_topics: tuple[str, ...] = ()
    if isinstance(work, BrokerWorkload):
        producers = read_producers(work.producers)
        shared_topics = (work.topic, *work.further_topics)
    usual_clients = [client for client in senders(spec, service.name) if client not in producers]
    usual_traffic = usual_rate(spec, service.name) - sum(producer.rate for producer in producers.values())
    brokers = len(settings.brokers(spec.members(service.name)))

    for name in settings.initial_topics:
        facts = [
            counted(topics.partitions(name), "partition"),
            counted(topics.replicas(name, brokers), "replica"),
            f"min. ISR {topics.min_isr(name, brokers)}",
        ]
        if topics.acknowledges_early(name):
            facts.append(f"acks={' and '.join(sorted({producer.acks for producer in topics.producers(name)}))}")
        own = {client: producer.rate for client, producer in producers.items() if producer.topic == name}
        rate = sum(own.values())
        if name in shared_topics:
            own |= dict.fromkeys(usual_clients, 0)
            rate += usual_traffic / len(shared_topics)
        if 0 < rate < inf:
            facts.append(f"{rate:,.0f} records/s from {listed(list(own))}")
        if groups := sorted({client.group_id for client in client_settings(service) if name in client.subscribe}):
            facts.append(f"consumed by {' and '.join(groups)}")
        yield f"{name} ({', '.join(facts)})"

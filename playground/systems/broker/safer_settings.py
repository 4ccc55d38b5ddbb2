"""The smallest usual change with which brokers survive each single fault: controllers, replicas and clients."""

from collections.abc import Collection, Iterator, Mapping
from typing import Any

from msgspec.structs import replace

from algorithms.broker.commands import AlterTopic, CreateTopic
from algorithms.broker.declared_topics import DeclaredTopic, read_topics
from algorithms.broker.settings import BrokerSettings
from algorithms.machine import Record
from playground.health import Work
from playground.io import write_duration
from playground.model import ServiceSpec
from playground.system_api import Cure, Exposure, for_all_clients
from playground.systems.broker.language.consumers import client_settings
from playground.systems.broker.settings import FACTORS
from playground.systems.broker.topic_settings import TopicSettings

USUAL_FACTOR = 3
USUAL_MINIMUM = 2
"""No cure lowers min.insync.replicas further, since an acknowledged record could then have a single copy."""
UNRELIABLE_REFRESH = "An isolation can still stall a consumer."


class TooFewBrokers(Exception):
    """No number of replicas is enough on these brokers."""


class Replication:
    """The arithmetic of replicas and min.insync.replicas on some brokers."""

    def __init__(self, brokers: tuple[str, ...], exposure: Exposure) -> None:
        self._brokers = brokers
        self._exposure = exposure

    def survives(self, factor: int, minimum: int) -> bool:
        factor = min(factor, len(self._brokers))
        return factor - self._exposure.most_lost(factor, self._brokers) >= minimum

    def minimum(self, factor: int, minimum: int) -> int:
        """The min.insync.replicas for a topic that has these numbers now."""
        return minimum if self.survives(factor, minimum) else min(minimum, USUAL_MINIMUM)

    def factor(self, factor: int, minimum: int) -> int:
        """The replicas that a topic needs for this minimum. Raises TooFewBrokers."""
        if self.survives(factor, minimum):
            return factor
        for candidate in range(max(factor, USUAL_FACTOR), len(self._brokers) + 1):
            if self.survives(candidate, minimum):
                return candidate
        raise TooFewBrokers


def cure(service: ServiceSpec, exposure: Exposure) -> Cure | None:
    """None if these servers are too few or in too few zones, or if replicas are assigned, which no setting moves."""
    settings: Any = service.settings
    if any(topic.assignment for topic in read_topics(settings.topic_settings).values()):
        return None
    for controllers in (settings.controllers, 3, 5, 7):
        proposed = replace(settings, controllers=controllers)
        if controllers <= len(exposure.members) and _can_fail_over(proposed, exposure):
            try:
                return _with_enough_replicas(service, proposed, exposure)
            except TooFewBrokers:
                return None
    return None


def caveats(service: ServiceSpec, members: tuple[str, ...], stopped: Collection[Work]) -> Iterator[str]:
    """The weaknesses that need no cure to pass, or that are wider in a real cluster."""
    settings: Any = service.settings
    if settings.separate_controllers and settings.controllers < 3:
        yield (
            "While a controller is unavailable, leaders cannot fail over and brokers cannot restart. "
            "Use three controllers to prevent this."
        )
    is_on_every_broker = settings.offsets_topic_replication_factor >= len(settings.brokers(members))
    if Work.COMMITS in stopped and not is_on_every_broker:
        yield (
            "The results cover one consumer group. Other groups store their offsets on other brokers, "
            "so different faults can block them."
        )
    if any(client.acks != "all" for client in client_settings(service)):
        yield "A leader does not wait for its followers, so a crash or a shutdown can lose its last records too."
    topics = map(TopicSettings(service).own, settings.initial_topics or [""])
    if any(_risks_second_fault(topic, settings) for topic in topics):
        yield "A second fault can lose writes, unless min.insync.replicas is 2 and unclean elections are off."


def _risks_second_fault(topic: DeclaredTopic, defaults: BrokerSettings) -> bool:
    is_unclean = defaults.unclean_leader_election_enable if topic.unclean is None else topic.unclean
    return bool(is_unclean) or (topic.min_isr or defaults.min_insync_replicas) < USUAL_MINIMUM


def _can_fail_over(settings: BrokerSettings, exposure: Exposure) -> bool:
    """Writes need the controllers only to replace a broker, so a fault that takes no broker may take their majority."""
    brokers = settings.brokers(exposure.members)
    with_brokers = exposure._replace(domains=[domain for domain in exposure.domains if domain.intersection(brokers)])
    return with_brokers.keeps_majority(settings.voters(exposure.members))


def _with_enough_replicas(service: ServiceSpec, settings: BrokerSettings, exposure: Exposure) -> Cure:
    replication = Replication(settings.brokers(exposure.members), exposure)
    minimum = replication.minimum(settings.default_replication_factor, settings.min_insync_replicas)
    factors = {name: replication.factor(getattr(settings, name), minimum) for name in FACTORS}
    proposed = replace(settings, min_insync_replicas=minimum, **factors)
    # With fewer acks, an isolated leader goes on acknowledging records that its successor never gets.
    acks = for_all_clients(service, "acks", "all")
    refresh = _timely_refresh(service, settings)
    cured: dict[str, DeclaredTopic] = {}
    values = {"controllers": settings.controllers, **factors, "min_insync_replicas": minimum}
    has_more_replicas = any(factor > getattr(settings, name) for name, factor in factors.items())
    for topic in read_topics(settings.topic_settings).values():
        factor = topic.replicas or proposed.default_replication_factor
        own_minimum = replication.minimum(factor, topic.min_isr or minimum)
        needed = replication.factor(factor, min(own_minimum, factor))
        cured[topic.name] = topic._replace(replicas=needed, min_isr=own_minimum)
        if topic.min_isr:
            values[f"topic.{topic.name}.min_isr"] = own_minimum
        if needed > factor:
            values[f"topic.{topic.name}.replicas"] = needed
            has_more_replicas = True
    remarks = []
    if has_more_replicas:
        remarks.append("Existing topics need a reassignment.")
    if refresh:
        remarks.append(UNRELIABLE_REFRESH)
    return Cure(
        settings=(*(f"{service.name}.{name}={value}" for name, value in values.items()), *acks, *refresh),
        requests=dict(_own_topics(proposed, cured, replication, exposure)),
        remark=" ".join(remarks),
    )


def _timely_refresh(service: ServiceSpec, settings: BrokerSettings) -> tuple[str, ...]:
    """Return the settings with which most consumers find a new leader about as soon as it is elected.

    An isolated leader responds to fetches without an error, so only a metadata refresh makes its consumers leave it.
    They need two within a failover, since one may go to that broker itself. All of them do if a consumer is connected
    to no other broker.
    """
    interval = settings.broker_session_timeout // 2
    if all(client.metadata_max_age <= interval for client in client_settings(service)):
        return ()
    return for_all_clients(service, "metadata_max_age", write_duration(interval))


def _own_topics(
    settings: BrokerSettings, declared: Mapping[str, DeclaredTopic], replication: Replication, exposure: Exposure
) -> Iterator[tuple[Record, Record]]:
    """The requests that can give a topic numbers of its own, each with numbers that survive."""
    factors = {name: topic.replicas for name, topic in declared.items() if topic.replicas}
    for request in exposure.requests:
        if not isinstance(request, CreateTopic | AlterTopic):
            continue
        if isinstance(request, CreateTopic) and request.replicas:
            factors[request.topic] = request.replicas
        factor = factors.get(request.topic, settings.default_replication_factor)
        config = request.config
        if config.min_insync_replicas:
            config = replace(config, min_insync_replicas=replication.minimum(factor, config.min_insync_replicas))
        own_minimum = config.min_insync_replicas or declared.get(request.topic, DeclaredTopic("")).min_isr
        needed = replication.factor(factor, own_minimum or settings.min_insync_replicas)
        if isinstance(request, CreateTopic) and needed > factor:
            yield request, replace(request, replicas=needed, config=config)
        else:
            yield request, replace(request, config=config)

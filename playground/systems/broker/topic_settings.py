"""Looks up the settings that apply to one topic: its own, its producers' and its consumers', or else the defaults.

Reports must not read `acks`, the replication factor and the like from the service, because a topic or a client can
override them. For a running partition, the metadata have the current replicas and `min.insync.replicas`.
"""

from collections.abc import Sequence
from functools import cached_property

from msgspec.structs import replace

from algorithms.broker.client_settings import BrokerClientSettings
from algorithms.broker.commands import AlterTopic, CreateTopic
from algorithms.broker.declared_topics import DeclaredTopic, read_topics
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import INTERNAL
from algorithms.machine import Record
from playground.model import ServiceSpec, WorkloadSpec
from playground.systems.broker.workload import BrokerWorkload, read_producers


class TopicSettings:
    """The settings of a broker service, resolved by topic.

    `clients` are the cluster's client nodes, and `requests` those of a script, which can create and alter topics.
    """

    def __init__(
        self,
        service: ServiceSpec,
        workload: WorkloadSpec | None = None,
        clients: Sequence[str] = (),
        requests: Sequence[Record] = (),
    ) -> None:
        assert isinstance(service.settings, BrokerSettings), f"Brokers have BrokerSettings, not {service.settings}."
        self._service = service
        self._defaults = service.settings
        self._workload = workload if isinstance(workload, BrokerWorkload) else None
        self._clients = clients
        self._requests = requests

    # ------------------------------------------------------------ the topic itself

    def own(self, topic: str) -> DeclaredTopic:
        """Return the numbers that the topic has in place of the brokers' defaults, after all `requests`."""
        own = read_topics(self._defaults.topic_settings).get(topic, DeclaredTopic(topic))
        for request in self.changes(topic):
            own = own._replace(min_isr=request.config.min_insync_replicas or own.min_isr)
            own = own._replace(partitions=request.partitions or own.partitions)
            if isinstance(request, CreateTopic):
                own = own._replace(replicas=request.replicas or own.replicas)
        return own

    def changes(self, topic: str) -> list[CreateTopic | AlterTopic]:
        """List the `requests` that create or alter the topic."""
        changes = (request for request in self._requests if isinstance(request, CreateTopic | AlterTopic))
        return [change for change in changes if change.topic == topic]

    def partitions(self, topic: str) -> int:
        """Return the number of partitions."""
        return self.own(topic).partitions or self._defaults.num_partitions

    def replicas(self, topic: str, brokers: int) -> int:
        """Return the replication factor in a cluster with this many brokers."""
        return self.own(topic).replicas or min(self._defaults.default_replication_factor, brokers)

    def min_isr(self, topic: str, brokers: int) -> int:
        """Return `min.insync.replicas`, which is capped at the replication factor."""
        return min(self.own(topic).min_isr or self._defaults.min_insync_replicas, self.replicas(topic, brokers))

    # ------------------------------------------------------------ its clients

    @property
    def with_traffic(self) -> list[str]:
        """The topics to which the workload produces."""
        return list(self._producers)

    def producers(self, topic: str) -> list[BrokerClientSettings]:
        """List the settings with which the workload produces to the topic, or else those of a default client."""
        return self._producers.get(topic) or [self._of_client("")]

    def consumers(self, topic: str) -> list[BrokerClientSettings]:
        """List the settings of the clients that subscribe to the topic, or else those of a default client."""
        everyone = map(self._of_client, self._clients)
        return [client for client in everyone if topic in client.subscribe] or [self._of_client("")]

    def waits_for_replicas(self, topic: str) -> bool:
        """Return whether any write to the topic has acks=all. Writes to internal topics always do."""
        return topic in INTERNAL or any(producer.acks == "all" for producer in self.producers(topic))

    def acknowledges_early(self, topic: str) -> bool:
        """Return whether any write to the topic completes before the followers have it."""
        return topic not in INTERNAL and any(producer.acks != "all" for producer in self.producers(topic))

    @cached_property
    def _producers(self) -> dict[str, list[BrokerClientSettings]]:
        workload = self._workload
        if workload is None:
            return {}
        dedicated = read_producers(workload.producers)
        found: dict[str, list[BrokerClientSettings]] = {}
        for name in workload.clients or self._clients:
            if name in dedicated and not dedicated[name].rate:
                continue
            settings = self._of_client(name)
            if workload.acks and not settings.transactional_id:
                settings = replace(settings, acks=workload.acks)
            topics = (dedicated[name].topic,) if name in dedicated else (workload.topic, *workload.further_topics)
            for topic in topics:
                found.setdefault(topic, []).append(settings)
        return found

    def _of_client(self, name: str) -> BrokerClientSettings:
        settings = self._service.client_settings(name)
        assert isinstance(settings, BrokerClientSettings), f"A broker's client has no {settings}."
        return settings

"""The APIs that describe and alter the settings of topics and brokers."""

from collections.abc import Mapping, Sequence
from types import SimpleNamespace

from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    AlterBrokerRequest,
    DescribeClusterResponse,
    DescribeSettingsRequest,
    ExternalAlterTopicRequest,
    Request,
    Response,
)
from algorithms.broker.topics import TopicConfig, is_topic_name
from playground.io import brief, visible
from playground.protocols.kafka import broker_settings
from playground.protocols.kafka.administration import Administration, Inquiry, limited, outcome
from playground.protocols.kafka.broker_settings import ALL_BROKERS, DYNAMIC
from playground.protocols.kafka.call import BLANK, Context
from playground.protocols.kafka.codec import Fields
from playground.protocols.kafka.topic_settings import (
    AS_TEXT,
    BY_DEFAULT,
    LIST,
    SETTINGS,
    config_of,
    described,
    entry,
    must_exist,
    texts_of,
    type_of,
)
from playground.protocols.kafka.without_effect import ignored

# Types of resources.
TOPIC = 2
BROKER = 4
GROUP = 32

SET, DELETE, APPEND, SUBTRACT = range(4)
OF_GROUPS = ("consumer.heartbeat.interval.ms", "consumer.session.timeout.ms")
"""Every group has the brokers' values. They do not concern classic members."""


def is_broker(context: Context, cluster: DescribeClusterResponse, name: str) -> bool:
    """Whether the name of a resource is the id of a running broker, or stands for all brokers."""
    running = (broker for broker in cluster.brokers if broker in context.brokers.ports)
    return name == ALL_BROKERS or name in (str(context.brokers.id_of(each)) for each in running)


def config_in(cluster: DescribeClusterResponse, topic: str) -> TopicConfig | None:
    """The settings that a topic has of its own; None if there is no such topic."""
    return next((each.config for each in cluster.configured if each.topic == topic), None)


class DescribeConfigs(Inquiry):
    """The settings of topics, brokers and groups."""

    key = 32
    versions = (1, 4)

    def ask(self) -> Sequence[Request]:
        return [DescribeSettingsRequest(*BLANK)]

    def answer(self, responses: Sequence[DescribeClusterResponse]) -> Fields:
        resources = {(resource.resource_type, resource.resource_name): resource for resource in self.body.resources}
        return {
            "results": [{**vars(resource), **self._result(responses[0], resource)} for resource in resources.values()]
        }

    def _result(self, cluster: DescribeClusterResponse, resource: SimpleNamespace) -> Fields:
        name = resource.resource_name
        wanted = resource.configuration_keys
        if resource.resource_type == TOPIC:
            config = config_in(cluster, name)
            if config is None:
                error = Error.UNKNOWN_TOPIC_OR_PARTITION if is_topic_name(name) else Error.INVALID_TOPIC_EXCEPTION
                return outcome(Response(*BLANK, error))
            entries = described(config, cluster.defaults)
        elif (others := self.entries(cluster, resource.resource_type, name)) is not None:
            entries = others
        else:
            return outcome(Response(*BLANK, Error.INVALID_REQUEST, "only topics and running brokers have settings"))
        hidden: Fields = {} if self.body.include_synonyms else {"synonyms": ()}
        return {"configs": [{**config, **hidden} for config in entries if not wanted or config["name"] in wanted]}

    def entries(self, cluster: DescribeClusterResponse, kind: int, name: str) -> list[Fields] | None:
        """The settings of something other than a topic; None if it has none."""
        if kind == BROKER and is_broker(self.context, cluster, name):
            return broker_settings.described(self.context, cluster, name)
        if kind == GROUP and name:
            texts = broker_settings.simulated(cluster, "")
            return [entry(setting, {BY_DEFAULT: texts[f"group.{setting}"]}, read_only=True) for setting in OF_GROUPS]
        return None


class IncrementalAlterConfigs(Administration):
    """Sets some settings of topics and brokers, or returns them to their defaults (KIP-339)."""

    key = 44
    versions = (0, 1)

    def ask(self) -> Sequence[Request | Response]:
        return self.look_up() if limited(self.body.resources) else ()

    def decide(self, cluster: DescribeClusterResponse) -> Sequence[Request | Response]:
        return [self._alteration(cluster, resource) for resource in self.body.resources]

    def _alteration(self, cluster: DescribeClusterResponse, resource: SimpleNamespace) -> Request | Response:
        topic = resource.resource_name
        names = [config.name for config in resource.configs]
        if resource.resource_type != TOPIC:
            return self.alter_broker(cluster, resource)
        if len(dict.fromkeys(names)) < len(names):
            return AdministrationResponse(*BLANK, Error.INVALID_REQUEST, "the request names a setting twice")
        before = AS_TEXT | texts_of(cluster.defaults) | texts_of(config_in(cluster, topic) or TopicConfig())
        try:
            values = self.values(resource.configs, before)
            config = config_of(each for each in values.items() if each[1] is not None)
        except ValueError as error:
            return AdministrationResponse(*BLANK, Error.INVALID_CONFIG, str(error))
        self.ignored += ignored(values.items())
        reset = tuple(SETTINGS.get(name, name) for name, value in values.items() if value is None)
        return ExternalAlterTopicRequest(*BLANK, topic, config, reset=reset, validate_only=self.body.validate_only)

    def alter_broker(self, cluster: DescribeClusterResponse, resource: SimpleNamespace) -> Request | Response:
        """The request for the controller, or the response if it needs none."""
        name = resource.resource_name
        changed = broker_settings.set_by_clients(cluster)
        if resource.resource_type != BROKER or not is_broker(self.context, cluster, name):
            return Response(*BLANK, Error.INVALID_REQUEST, "only topics and running brokers can be altered")
        before = changed.get(name, {})
        try:
            values = self.broker_values(resource.configs, before)
            if fixed := [key for key, text in values.items() if text is not None and key not in DYNAMIC]:
                self.gap = f"a change of a broker's {visible(brief(fixed[0]))}", "set it for the topic, or at the start"
            after = broker_settings.altered(before, values)
        except ValueError as error:
            return Response(*BLANK, Error.INVALID_REQUEST, str(error))
        self.ignored += ignored(values.items())
        if self.body.validate_only:
            return Response(*BLANK)
        return AlterBrokerRequest(*BLANK, name, tuple((key, after.get(key)) for key in values))

    def broker_values(self, configs: list[SimpleNamespace], before: Mapping[str, str]) -> dict[str, str | None]:
        """As `values`, for a broker."""
        if any(config.config_operation not in (SET, DELETE) for config in configs):
            raise ValueError("the settings of a broker can only be set or deleted")
        return {config.name: (config.value or "") if config.config_operation == SET else None for config in configs}

    def values(self, configs: list[SimpleNamespace], before: Mapping[str, str]) -> dict[str, str | None]:
        """The new value of each setting that changes; None for its default. Raises ValueError."""
        return {config.name: _changed(config, before) for config in configs}

    def answer(self, responses: Sequence[Response]) -> Fields:
        results = zip(self.body.resources, responses, strict=True)
        return {"responses": [{**vars(resource), **outcome(response)} for resource, response in results]}


def _changed(change: SimpleNamespace, before: Mapping[str, str]) -> str | None:
    name = change.name
    operation = change.config_operation
    value = change.value or ""
    must_exist(name)
    if operation in (SET, DELETE):
        return value if operation == SET else None
    if operation not in (APPEND, SUBTRACT) or type_of(name, "") != LIST:
        raise ValueError(f"{name} can be set or deleted, and only a list can be appended to or subtracted from")
    old = before[name].split(",")
    named = value.replace(" ", "").split(",")
    new = dict.fromkeys((*old, *named)) if operation == APPEND else (each for each in old if each not in named)
    return ",".join(filter(None, new))


class AlterConfigs(IncrementalAlterConfigs):
    """Replaces all settings of topics or brokers: those that it does not name return to their defaults."""

    key = 33
    versions = (0, 2)

    def values(self, configs: list[SimpleNamespace], before: Mapping[str, str]) -> dict[str, str | None]:
        return dict.fromkeys(before) | {config.name: config.value for config in configs}

    broker_values = values


CALLS = DescribeConfigs, IncrementalAlterConfigs, AlterConfigs

"""The settings of topics under Kafka's names, units and bounds (LogConfig), and their translation both ways."""

import re
from collections.abc import Iterable, Mapping
from typing import Any

from algorithms.broker.replication import timestamps
from algorithms.broker.topics import KEEP_ALL, ExternalTopicConfig, TopicConfig, unused_settings
from algorithms.units import MS
from playground.protocols.kafka.batches import LATEST_TIME
from playground.protocols.kafka.codec import Fields

OF_TOPIC, OF_BROKER, OF_ALL_BROKERS, AT_START, BY_DEFAULT = range(1, 6)
"""Where a value comes from."""

# Types of values.
BOOLEAN = 1
STRING = 2
LONG = 5
DOUBLE = 6
LIST = 7

MOST_INT = (1 << 31) - 1
MOST_LONG = (1 << 63) - 1
NEVER = str(MOST_LONG)

SETTINGS = {name.replace("_time", "_ms").replace("_", "."): name for name in TopicConfig.__struct_fields__}
"""The settings that have a field in `TopicConfig`, by Kafka's names."""
AS_TEXT = {
    "compression.gzip.level": "-1",
    "compression.lz4.level": "9",
    "compression.type": "producer",
    "compression.zstd.level": "3",
    "file.delete.delay.ms": "60000",
    "flush.ms": NEVER,
    "follower.replication.throttled.replicas": "",
    "index.interval.bytes": "4096",
    "leader.replication.throttled.replicas": "",
    "local.retention.bytes": "-2",
    "local.retention.ms": "-2",
    "max.compaction.lag.ms": NEVER,
    **timestamps.DEFAULTS,
    "min.cleanable.dirty.ratio": "0.5",
    "min.compaction.lag.ms": "0",
    "preallocate": "false",
    "remote.log.copy.disable": "false",
    "remote.log.delete.on.disable": "false",
    "remote.storage.enable": "false",
    "segment.index.bytes": "10485760",
    "segment.jitter.ms": "0",
}
"""Kafka's other settings, with their defaults. They are stored, so that a program runs unchanged."""
CHOICES = {
    "compression.type": ("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
    "message.timestamp.type": ("CreateTime", "LogAppendTime"),
}
PATTERNS = {BOOLEAN: "(?i)true|false", LONG: "-?[0-9]{1,19}", DOUBLE: r"[0-9]*\.?[0-9]+([eE]-?[0-9]+)?"}
BOUNDS = {
    "compression.gzip.level": (-1, 9),
    "compression.lz4.level": (1, 17),
    "compression.zstd.level": (-131_072, 22),
    "flush.messages": (1, MOST_LONG),
    "index.interval.bytes": (0, MOST_INT),
    "local.retention.bytes": (-2, MOST_LONG),
    "local.retention.ms": (-2, MOST_LONG),
    "max.compaction.lag.ms": (1, MOST_LONG),
    "max.message.bytes": (0, MOST_INT),
    "min.insync.replicas": (1, MOST_INT),
    "retention.bytes": (-MOST_LONG - 1, MOST_LONG),
    "retention.ms": (-1, MOST_LONG),
    "segment.bytes": (1 << 20, MOST_INT),
    "segment.index.bytes": (4, MOST_INT),
    "segment.ms": (1, MOST_LONG),
}
"""The bounds of the whole numbers that may not simply be 0 or more."""
ECHOED = ("cleanup.policy", "max.message.bytes", "retention.bytes", "retention.ms")
"""Different texts of these settings have one value here, so the text is stored as well."""
THROTTLED = r"\*|([0-9]+:[0-9]+(,[0-9]+:[0-9]+)*)?"

Values = Iterable[tuple[str, str | None]]


# ---------------------------------------------------------------- from Kafka's text


def config_of(values: Values) -> TopicConfig:
    """The settings with these names and values. Raises ValueError with a sentence for the client."""
    texts = {name: _checked(name, value) for name, value in values}
    fields = {SETTINGS[name]: value_of(name, text) for name, text in texts.items() if name in SETTINGS}
    stored = tuple((name, text) for name, text in texts.items() if name in ECHOED or name not in SETTINGS)
    return ExternalTopicConfig(**fields, unused=stored) if stored else TopicConfig(**fields)


def must_exist(name: str) -> None:
    """Raise ValueError if a topic has no such setting."""
    if name not in SETTINGS and name not in AS_TEXT:
        raise ValueError(f"a topic has no setting {name}; it has {', '.join(SETTINGS)}")


def _checked(name: str, value: str | None) -> str:
    """The text as Kafka would describe it."""
    must_exist(name)
    if value is None:
        raise ValueError(f"{name} needs a value")
    text = value.strip()
    kind = type_of(name, AS_TEXT.get(name, "false" if name.endswith(".enable") else "0"))
    if kind == LONG:
        return whole_number(name, text, *BOUNDS.get(name, (0, MOST_LONG)))
    if kind == LIST:
        return _checked_list(name, ",".join(dict.fromkeys(each.strip() for each in text.split(","))))
    if kind == BOOLEAN:
        return _checked_flag(name, text.lower())
    if kind == DOUBLE and not (re.fullmatch(PATTERNS[DOUBLE], text) and float(text) <= 1):
        raise ValueError(f"{name} must be a number from 0 to 1")
    if name in CHOICES and text not in CHOICES[name]:
        raise ValueError(f"{name} must be one of {', '.join(CHOICES[name])}")
    return text


def whole_number(name: str, text: str, least: int, most: int) -> str:
    """The number without a sign or zeros that it does not need. Raises ValueError."""
    if not re.fullmatch("[-+]?[0-9]{1,19}", text) or not least <= int(text) <= most:
        raise ValueError(f"{name} must be a whole number from {least} to {most}")
    return str(int(text))


def _checked_list(name: str, text: str) -> str:
    if name == "cleanup.policy":
        if text and any(each not in ("compact", "delete") for each in text.split(",")):
            raise ValueError("cleanup.policy must be delete, compact, both or empty")
    elif not re.fullmatch(THROTTLED, text):
        raise ValueError(f"{name} must be * or a list of PARTITION:BROKER, such as 0:1,1:2")
    return text


def _checked_flag(name: str, text: str) -> str:
    if text not in ("true", "false"):
        raise ValueError(f"{name} must be true or false")
    if name == "remote.storage.enable" and text == "true":
        raise ValueError("the brokers have no tiered storage, so a topic cannot use it")
    return text


def value_of(name: str, text: str) -> Any:
    """The value of a field of `TopicConfig`, from a valid text."""
    if name == "cleanup.policy":
        return ",".join(sorted(text.split(","))) or KEEP_ALL
    if name.endswith(".enable"):
        return text == "true"
    number = min(int(text), LATEST_TIME)
    if name in ECHOED:
        number = 0 if number < 0 else max(1, number)  # For Kafka -1 means no limit, and 0 the lowest one.
    return number * MS if name.endswith(".ms") else number


# ---------------------------------------------------------------- to Kafka's text


def texts_of(config: TopicConfig) -> dict[str, str]:
    """The settings that are set, by Kafka's names. A stored text counts only while its field still agrees with it."""
    values = {name: getattr(config, field) for name, field in SETTINGS.items()}
    texts = {name: text_of(name, value) for name, value in values.items() if value is not None}
    stored = unused_settings(config).items()
    return texts | {name: text for name, text in stored if name not in values or values[name] == value_of(name, text)}


def text_of(name: str, value: int | str) -> str:
    """A value in Kafka's unit."""
    if isinstance(value, bool | str):
        return str(value).lower()
    if not value and name.startswith("retention."):
        return "-1"
    number = value // MS if name.endswith(".ms") else value
    return NEVER if number == LATEST_TIME or (not value and name in ("segment.ms", "flush.messages")) else str(number)


def type_of(name: str, text: str) -> int:
    """The type of a setting that has this value."""
    if name.endswith((".policy", ".throttled.replicas")):
        return LIST
    return next((kind for kind, pattern in PATTERNS.items() if re.fullmatch(pattern, text)), STRING)


def entry(name: str, values: Mapping[int, str], read_only: bool = False) -> Fields:
    """One setting. `values` are by source, beginning with the one that counts."""
    source, value = next(iter(values.items()))
    return {
        "name": name,
        "value": value,
        "read_only": read_only,
        "config_source": source,
        "config_type": type_of(name, AS_TEXT.get(name, value)),
        "synonyms": [{"name": name, "value": text, "source": each} for each, text in values.items()],
    }


SET_FOR_ALL_BROKERS = ("min.insync.replicas",)
"""The settings of topics whose defaults count as set for all brokers (KIP-966)."""


def described(config: TopicConfig, defaults: TopicConfig) -> list[Fields]:
    """Every setting of a topic, as DescribeConfigs and CreateTopics list them."""
    own = texts_of(config)
    entries = []
    for name, default in sorted((texts_of(defaults) | AS_TEXT).items()):
        usual = {OF_ALL_BROKERS if name in SET_FOR_ALL_BROKERS else BY_DEFAULT: default}
        entries.append(entry(name, {OF_TOPIC: own[name], **usual} if name in own else usual))
    return entries

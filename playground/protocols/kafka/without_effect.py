"""The settings of topics and brokers that clients may set, and that change nothing here. The reference lists them.

Every other setting has its effect or is refused.
"""

from collections.abc import Iterator

from playground.protocols.kafka.broker_settings import DYNAMIC
from playground.protocols.kafka.topic_settings import AS_TEXT, Values

WITHOUT_EFFECT = {
    ("compression.type", "compression.gzip.level", "compression.lz4.level", "compression.zstd.level"): (
        "A batch keeps the compression that its producer has chosen."
    ),
    ("min.cleanable.dirty.ratio",): "Every closed segment is compacted at the next check, as with a ratio of 0.",
    ("segment.jitter.ms",): "A segment is closed after exactly `segment.ms`.",
    ("file.delete.delay.ms", "index.interval.bytes", "preallocate", "segment.index.bytes"): (
        "A log has no files or indexes."
    ),
    ("flush.ms",): "Logs are not flushed on a timer, as in Kafka without `log.flush.scheduler.interval.ms`.",
    ("local.retention.bytes", "local.retention.ms", "remote.log.copy.disable", "remote.log.delete.on.disable"): (
        "There is no tiered storage; `remote.storage.enable=true` is rejected."
    ),
    (
        "leader.replication.throttled.replicas",
        "leader.replication.throttled.rate",
        "replica.alter.log.dirs.io.max.bytes.per.second",
    ): "Only the follower throttle applies, and only to reassignments that start after it is set.",
    ("background.threads", "log.cleaner.threads", "num.io.threads", "num.network.threads", "num.replica.fetchers"): (
        "A broker has no threads."
    ),
}
"""For each group of names: what happens instead."""
_DEFAULTS = {name: (AS_TEXT | DYNAMIC)[name] for names in WITHOUT_EFFECT for name in names}


def ignored(values: Values) -> tuple[str, ...]:
    """The names among these that have no effect. Tools send defaults back, which is no use of a setting."""
    return tuple(name for name, text in values if name in _DEFAULTS and text not in (None, _DEFAULTS[name]))


COLUMNS = ("settings", "what happens instead")


def rows() -> Iterator[tuple[str, str]]:
    """For the reference."""
    return ((", ".join(f"`{name}`" for name in names), instead) for names, instead in WITHOUT_EFFECT.items())

"""What the server does with each setting, and the commands that it accepts without doing anything.

CONFIG SET refuses every setting that is not here. The engine, the gateway and the reference read these tables.
"""

from collections.abc import Iterator
from typing import NamedTuple

NUMBER = r"[0-9]{1,18}"
SIZE = r"-?[0-9]{1,18}([kmg]?b?)"
YES_OR_NO = "yes|no"
POLICIES = "noeviction|volatile-ttl|(volatile|allkeys)-(lru|lfu|random)"


class Setting(NamedTuple):
    """`valid` is a pattern for its values."""

    default: str
    valid: str


DONE = {
    "notify-keyspace-events": Setting("", "(?-i:[AKEg$lshzxetdn]*)"),
    "timeout": Setting("0", NUMBER),
    "maxclients": Setting("10000", "[1-9][0-9]{0,8}"),
    "stream-node-max-entries": Setting("100", NUMBER),
    "stream-node-max-bytes": Setting("4096", NUMBER),
}
FIXED = {
    "appendonly": "yes",
    "databases": "16",
    "maxmemory": "0",
    "proto-max-bulk-len": "536870912",
    "requirepass": "",
    "tcp-keepalive": "300",
}
"""CONFIG SET takes only these values. The same holds for `OF_THE_SERVICE`."""
OF_THE_SERVICE = {
    "appendfsync": "appendfsync",
    "min-replicas-to-write": "min_replicas_to_write",
    "min-slaves-to-write": "min_replicas_to_write",
}
"""For each of them: the setting of the service that gives it its value."""
WITHOUT_EFFECT: dict[str, dict[str, Setting | None]] = {
    "Only the append-only file is written, which is also the only file that Redis would load.": {
        "SAVE": None,
        "BGSAVE": None,
        "save": Setting("", "([0-9]+ [0-9]+ ?)*"),
        "stop-writes-on-bgsave-error": Setting("yes", YES_OR_NO),
    },
    "Memory has no limit, so nothing is evicted.": {
        "CLIENT NO-EVICT": None,
        "CLIENT NO-TOUCH": None,
        "maxmemory-policy": Setting("noeviction", POLICIES),
        "maxmemory-samples": Setting("5", NUMBER),
    },
    "A command takes no time, so none is slow.": {
        "SLOWLOG": None,
        "slowlog-log-slower-than": Setting("10000", f"-?{NUMBER}"),
        "slowlog-max-len": Setting("128", NUMBER),
        "latency-monitor-threshold": Setting("0", NUMBER),
        "busy-reply-threshold": Setting("5000", NUMBER),
        "lua-time-limit": Setting("5000", NUMBER),
    },
    "A key expires exactly on time.": {"hz": Setting("10", NUMBER), "active-expire-effort": Setting("1", "[1-9]|10")},
    "Each type has one encoding.": {
        "hash-max-listpack-entries": Setting("512", SIZE),
        "hash-max-listpack-value": Setting("64", SIZE),
        "list-max-listpack-size": Setting("-2", SIZE),
        "set-max-intset-entries": Setting("512", SIZE),
        "zset-max-listpack-entries": Setting("128", SIZE),
        "zset-max-listpack-value": Setting("64", SIZE),
    },
    "Memory is freed immediately, and there is no server log.": {
        **{f"lazyfree-lazy-{cause}": Setting("no", YES_OR_NO) for cause in ("eviction", "expire", "user-del")},
        "loglevel": Setting("notice", "debug|verbose|notice|warning|nothing"),
    },
    "Any password is accepted.": {"AUTH": None},
}
"""By what happens instead. A command has None."""

_LISTED = {name: setting for group in WITHOUT_EFFECT.values() for name, setting in group.items()}
SETTABLE = DONE | {name: setting for name, setting in _LISTED.items() if setting}


def settings_in(words: list[bytes]) -> dict[str, str]:
    """What a request wants to set; nothing unless it is CONFIG SET."""
    if [word.upper() for word in words[:2]] != [b"CONFIG", b"SET"]:
        return {}
    texts = [word.decode("latin-1") for word in words[2:]]
    return {name.lower(): value for name, value in zip(texts[::2], texts[1::2], strict=False)}


def without_effect(words: list[bytes]) -> Iterator[str]:
    """The listed command or settings that a request uses. To set a default is no use of a setting."""
    start = [word[:20].upper().decode("latin-1") for word in words[:2]]
    yield from (name for name in dict.fromkeys((start[0], " ".join(start))) if name in _LISTED)
    for name, value in settings_in(words).items():
        if (setting := _LISTED.get(name)) and value != setting.default:
            yield name


COLUMNS = ("commands and settings", "behaviour in the playground")


def rows() -> Iterator[tuple[str, str]]:
    """For the reference."""
    groups = {
        "`CONFIG SET` changes them until the next restart.": [*DONE],
        "`CONFIG SET` rejects any change. Use the corresponding `redis_server` setting instead.": [*OF_THE_SERVICE],
        "`CONFIG SET` rejects any change.": [*FIXED],
        **{f"No effect. {instead}": [*names] for instead, names in WITHOUT_EFFECT.items()},
    }
    return ((", ".join(f"`{name}`" for name in names), what) for what, names in groups.items())

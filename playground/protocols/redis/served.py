"""The reference's table of Redis commands."""

from collections.abc import Iterator

from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.facts import CONFIGURATION, OWN_COMMANDS, SECTIONS

COLUMNS = ("command", "carried out as", "difference from Redis 7.0")

READ = "a read"
SWAP = "a read and a compare-and-set"
LISTING = "a listing, then a read of each key"
NOT_ATOMIC = "It is not atomic across keys."
NOT_ON_RING = "The ring refuses it."
PARAMETERS = ", ".join(f"`{each.decode()}`" for each in CONFIGURATION)

NOTES = {
    "GET STRLEN GETRANGE TYPE TTL PTTL EXPIRETIME PEXPIRETIME": (READ, ""),
    "MGET EXISTS TOUCH": ("a read of each key", NOT_ATOMIC),
    "SET": (f"a write; with `NX`, `XX`, `GET` or `KEEPTTL` {SWAP}", "The ring refuses `NX`, `XX` and `GET`."),
    "SETEX PSETEX": ("a write", ""),
    "MSET": ("a write of each key", NOT_ATOMIC),
    "DEL UNLINK": (f"{SWAP} for each key", NOT_ATOMIC),
    "APPEND INCR DECR INCRBY DECRBY GETSET GETDEL SETNX EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST": (SWAP, NOT_ON_RING),
    "GETEX": (f"{READ}; with an option {SWAP}", "The ring refuses the options."),
    "SCAN KEYS": (LISTING, f"{NOT_ATOMIC} A key that only silent servers have is missed."),
    "DBSIZE": (LISTING, "As `KEYS`. It never counts an expired key, which Redis does until it has deleted it."),
    "FLUSHDB FLUSHALL": ("a listing, then `DEL`", f"{NOT_ATOMIC} `ASYNC` waits, too."),
    "PING ECHO RESET QUIT": ("", ""),
    "HELLO": ("", "`AUTH` accepts any password for the user `default`, as Redis does without one."),
    "SELECT": ("", "There is only database 0."),
    "CLIENT": (
        "",
        "Only `ID`, `GETNAME`, `SETNAME` (200 bytes at most) and `SETINFO`.",
    ),
    "TIME": ("", "It is the clock by which keys expire."),
    "ROLE": ("", "Every port is a master without replicas."),
    "INFO": ("", f"Only a few fields of {', '.join(SECTIONS)}. Other sections are refused."),
    "CONFIG": ("", f"Only `GET` of {PARAMETERS}. Other parameters are refused."),
    "COMMAND": ("", "Only `COUNT`, `LIST`, and `DOCS` without a name, which is empty."),
}


def rows() -> Iterator[tuple[str, str, str]]:
    """The commands that are served, with those that share their notes in one row."""
    noted = [name.encode() for names in NOTES for name in names.split()]
    if sorted(noted) != sorted((*COMMANDS, *OWN_COMMANDS)):
        raise LookupError("The notes are not those of the served commands.")
    for names, (how, difference) in NOTES.items():
        yield ", ".join(f"`{name}`" for name in names.split()), how or "a local reply", difference

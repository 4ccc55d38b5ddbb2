"""The reference's table of Redis commands."""

from collections.abc import Iterator

from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.facts import CONFIGURATION, OWN_COMMANDS, SECTIONS

COLUMNS = ("command", "executed as", "difference from Redis 7.0")

READ = "a read"
SWAP = "a read and a compare-and-set"
LISTING = "a listing, then a read of each key"
NOT_ATOMIC = "Not atomic across keys."
NOT_ON_RING = "Not supported on the ring."
PARAMETERS = ", ".join(f"`{each.decode()}`" for each in CONFIGURATION)

NOTES = {
    "GET STRLEN GETRANGE TYPE TTL PTTL EXPIRETIME PEXPIRETIME": (READ, ""),
    "MGET EXISTS TOUCH": ("a read of each key", NOT_ATOMIC),
    "SET": (f"a write; with `NX`, `XX`, `GET` or `KEEPTTL` {SWAP}", "The ring rejects `NX`, `XX` and `GET`."),
    "SETEX PSETEX": ("a write", ""),
    "MSET": ("a write of each key", NOT_ATOMIC),
    "DEL UNLINK": (f"{SWAP} for each key", NOT_ATOMIC),
    "APPEND INCR DECR INCRBY DECRBY GETSET GETDEL SETNX EXPIRE PEXPIRE EXPIREAT PEXPIREAT PERSIST": (SWAP, NOT_ON_RING),
    "GETEX": (f"{READ}; with an option {SWAP}", "The ring rejects the options."),
    "SCAN KEYS": (LISTING, f"{NOT_ATOMIC} Keys that are only on unresponsive servers are omitted."),
    "DBSIZE": (LISTING, "Same as `KEYS`. Expired keys are not counted; Redis counts them until it deletes them."),
    "FLUSHDB FLUSHALL": ("a listing, then `DEL`", f"{NOT_ATOMIC} It blocks even with `ASYNC`."),
    "PING ECHO RESET QUIT": ("", ""),
    "HELLO": ("", "`AUTH` accepts any password for the user `default`, like Redis with no password set."),
    "SELECT": ("", "There is only database 0."),
    "CLIENT": (
        "",
        "Only `ID`, `GETNAME`, `SETNAME` (200 bytes at most) and `SETINFO`.",
    ),
    "TIME": ("", "Returns the clock that is used for key expiry."),
    "ROLE": ("", "Every server reports that it is a master without replicas."),
    "INFO": ("", f"Only a few fields of {', '.join(SECTIONS)}. Other sections are rejected."),
    "CONFIG": ("", f"Only `GET` of {PARAMETERS}. Other parameters are rejected."),
    "COMMAND": ("", "Only `COUNT`, `LIST`, and `DOCS` without a command name, which returns an empty reply."),
}


def rows() -> Iterator[tuple[str, str, str]]:
    """The commands that are served, with those that share their notes in one row."""
    noted = [name.encode() for names in NOTES for name in names.split()]
    if sorted(noted) != sorted((*COMMANDS, *OWN_COMMANDS)):
        raise LookupError("The notes are not those of the served commands.")
    for names, (how, difference) in NOTES.items():
        yield ", ".join(f"`{name}`" for name in names.split()), how or "a local reply", difference

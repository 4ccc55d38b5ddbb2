"""What a server says about itself: INFO, CONFIG GET and COMMAND.

Where Redis would have an answer and the playground has none, the reply is an error. An empty one would be believed.
"""

from playground.protocols.redis import patterns
from playground.protocols.redis.commands import COMMANDS
from playground.protocols.redis.plans import quoted
from playground.protocols.redis.resp import LONGEST_VALUE, Refusal, Reply

VERSION = b"7.0.0"
"""The version of Redis whose commands these are. Clients choose theirs by it."""

OWN_COMMANDS = (
    b"PING", b"ECHO", b"HELLO", b"SELECT", b"CLIENT", b"RESET", b"QUIT", b"TIME", b"ROLE", b"INFO", b"CONFIG",
    b"COMMAND",
)  # fmt: skip
"""The commands that need no store."""

CONFIGURATION = {
    b"save": b"", b"appendonly": b"yes", b"databases": b"1",
    b"maxmemory": b"0", b"maxmemory-policy": b"noeviction", b"timeout": b"0", b"notify-keyspace-events": b"",
    b"proto-max-bulk-len": b"%d" % LONGEST_VALUE,
}  # fmt: skip
SECTIONS = {
    "Server": (f"redis_version:{VERSION.decode()}", "redis_mode:standalone", "playground_node:{server}"),
    "Memory": ("maxmemory:0", "maxmemory_policy:noeviction"),
    "Persistence": ("loading:0",),
    "Replication": ("role:master", "connected_slaves:0"),
    "Cluster": ("cluster_enabled:0",),
}
"""Every port takes writes, so to a client each is a master."""
MOST_NAMES = 64
"""The most names of one CONFIG GET, because each may be a pattern that has to be compiled."""


def info(server: str, names: list[bytes]) -> bytes:
    """The sections with these names in capitals, or all. Raises Refusal."""
    known = {name.upper().encode(): name for name in SECTIONS}
    for name in names:
        if name not in known and name not in (b"DEFAULT", b"ALL", b"EVERYTHING"):
            sections = ", ".join(SECTIONS)
            raise Refusal(f"ERR the playground has no section {quoted(name.lower())}; INFO has {sections}")
    is_all = not names or any(name not in known for name in names)
    wanted = (name for key, name in known.items() if is_all or key in names)
    lines = (line for name in wanted for line in (f"# {name}", *SECTIONS[name], ""))
    return "\r\n".join(lines).format(server=server).encode()


def configuration(names: list[bytes]) -> Reply:
    """The parameters that match these patterns. An exact name keeps the client's spelling. Raises Refusal."""
    if not 0 < len(names) <= MOST_NAMES:
        raise Refusal("ERR wrong number of arguments for 'config|get' command")
    found: list[bytes] = []
    for pattern in (patterns.checked(name.lower()) for name in names):
        matching = [each for each in CONFIGURATION if patterns.matches(pattern, each)]
        if not matching:
            known = b", ".join(CONFIGURATION).decode()
            raise Refusal(f"ERR the playground has no parameter {quoted(pattern)}; CONFIG GET has {known}")
        found += matching
    spellings = {each.lower(): each for each in reversed(names)}
    return {spellings.get(name, name): value for name, value in CONFIGURATION.items() if name in found}


def commands(words: list[bytes]) -> Reply:
    """The reply to COMMAND with these words in capitals. Raises Refusal."""
    if words == [b"DOCS"]:
        return {}  # redis-cli asks for its hints when it starts.
    names: list[Reply] = [each.lower() for each in (*COMMANDS, *OWN_COMMANDS)]
    if words not in ([b"COUNT"], [b"LIST"]):
        raise Refusal("ERR the playground does not describe its commands; COMMAND LIST names them")
    return names if words == [b"LIST"] else len(names)

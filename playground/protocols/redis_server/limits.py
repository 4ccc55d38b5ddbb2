"""The rows of the Redis server's scripts in the table of limits."""

from playground.io import Limit, size
from playground.protocols.redis_server.process import CPU_TIME_LIMIT
from playground.protocols.redis_server.script_limits import DEEPEST, MOST_SCRIPT_MEMORY, MOST_STEPS

STOPPED = "The client gets an error, and the script's earlier writes are not rolled back."

LIMITS = (
    Limit("steps of a Lua script in Redis", f"{MOST_STEPS:,}", STOPPED),
    Limit("memory of the Lua scripts of a Redis server", size(MOST_SCRIPT_MEMORY), STOPPED),
    Limit("nesting of a value that is passed to or from a Lua script", f"{DEEPEST} levels", STOPPED),
    Limit("CPU time of one Redis command or script", f"{CPU_TIME_LIMIT:g} s", "The run ends, with exit code 2."),
)

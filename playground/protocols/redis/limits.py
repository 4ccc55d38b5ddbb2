"""The rows of Redis' protocol in the table of limits."""

from playground.io import Limit, size
from playground.protocols.redis.resp import LONGEST_REQUEST, LONGEST_VALUE

LIMITS = (
    Limit("a value from a Redis client", size(LONGEST_VALUE), "The connection is closed."),
    Limit("a request of a Redis client", size(LONGEST_REQUEST), "The connection is closed."),
)

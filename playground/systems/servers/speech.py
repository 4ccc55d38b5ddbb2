"""What the end of a connection says, in any system."""

from algorithms.connections import Disconnected
from algorithms.without_tcp import ConnectionReset
from playground.system_api import Saying, Sayings

ENDS = {
    "closed": "The connection is closed.",
    "reset": "The connection is reset.",
    "refused": "The connection is refused.",
    "timed out": "The connection has timed out.",
}
"""By cause. They are not in the first person, because the operating system reports them, also for a dead process."""

CONNECTIONS: Sayings = {
    Disconnected: Saying(lambda end: ENDS[end.cause]),
    ConnectionReset: Saying(ENDS["reset"]),
}

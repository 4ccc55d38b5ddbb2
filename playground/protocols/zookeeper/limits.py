"""The keeper's rows in the table of limits."""

from algorithms.keeper.requests import LARGEST_MULTI_READ
from playground.io import Limit, size
from playground.protocols.zookeeper.protocol import LONGEST_FRAME

LIMITS = (
    Limit("a request of a ZooKeeper client", size(LONGEST_FRAME), "The connection is closed."),
    Limit("the results of a read-only multi", size(LARGEST_MULTI_READ), "It fails with `BADARGUMENTS`."),
)

"""Nodes that people write themselves, in the protocol of Maelstrom (Kingsbury, github.com/jepsen-io/maelstrom).

Start with `node`, the class that a user extends; `examples` has one for each workload, and `protocol` the messages.
`invariants` marks the user's invariants. Nothing here knows how a node is run or checked: that is in
`playground.usercode.hosts.maelstrom`.
"""

from algorithms.maelstrom.invariants import always, in_the_end, sometimes
from algorithms.maelstrom.node import Node
from algorithms.maelstrom.protocol import Body, ErrorCode, Message

__all__ = ["Body", "ErrorCode", "Message", "Node", "always", "in_the_end", "sometimes"]

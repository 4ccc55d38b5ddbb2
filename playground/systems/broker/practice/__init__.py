"""The questions on the broker for `playground practice`.

`replication` asks about the one `partition` that some real brokers hold, and `assignment` about a consumer group.
"""

from playground.systems.broker.practice.assignment import ASSIGNMENT
from playground.systems.broker.practice.replication import WATERMARK, WRITE

KINDS = (WATERMARK, WRITE, ASSIGNMENT)

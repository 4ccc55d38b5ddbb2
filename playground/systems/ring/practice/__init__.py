"""The questions on the hash ring for `playground practice`.

`placement` asks where keys lie, and `quorums` what a read finds. Both use the real servers of `cluster`.
"""

from playground.systems.ring.practice.placement import MOVES, REPLICAS
from playground.systems.ring.practice.quorums import STALE_READ

KINDS = (REPLICAS, MOVES, STALE_READ)

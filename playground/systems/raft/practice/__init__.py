"""The questions on Raft for `playground practice`.

Start with `history`, the random past of five real servers from which every case is taken. `elections` asks about votes,
and `replication` about logs and commits.
"""

from playground.systems.raft.practice.elections import VOTE, WINNERS
from playground.systems.raft.practice.replication import APPEND, COMMIT

KINDS = (VOTE, WINNERS, APPEND, COMMIT)

"""The events of the keeper in the event log: their sorts, and its chapter of `playground events`."""

from typing import ClassVar

from algorithms.keeper import rules
from playground.cluster.event_log import GATEWAYS
from playground.model import Chapter, Sort, rules_in
from playground.system_api import ServiceNotes

KEEPER = Chapter(
    "keeper",
    rules_in(rules),
    "A coordination service like ZooKeeper, which replicates with the Zab protocol. A znode is a node in its "
    "tree of data. A zxid is the id of a transaction, written in hexadecimal: 0x1_0000000c is transaction 12 "
    "of epoch 1. An epoch is like a Raft term. A tick is the servers' unit of time. DIFF, TRUNC, SNAP and "
    "UPTODATE are the messages with which a leader brings a follower up to date.",
    {
        "applied": "0x1_00000009",
        "event": "created",
        "floor": "0x1_00000009",
        "theirs": "0x1_0000000f",
        "first": "0x1_00000009",
        "path": "/lock",
        "phase": "discovery",
        "recipe": "lock",
        "resource": "printer",
        "session": 7,
        "token": 0x1_0000000C,
        "znode": "lock-0000000003",
        "zxid": "0x1_0000000c",
        "ticks": 5,
    },
    of_clients=(
        rules.CONNECTED,
        rules.DISCONNECTED,
        rules.CLIENT_EXPIRED,
        rules.WATCH_EVENT,
        rules.LOCK,
        rules.LOCK_GUID,
        rules.LOCK_WITHOUT_GUID,
        rules.FORMER_SESSION,
        rules.LOST_WITH_SESSION,
    ),
)


class KeeperLog(ServiceNotes):
    chapters = (KEEPER, GATEWAYS)
    routine_under_load = (rules.WATCH_EVENT, rules.DATA_EVENT, rules.CHILDREN_EVENT, rules.SNAPSHOT)
    notes: ClassVar = {
        rules.ELECTED: Sort.ELECTION, rules.ESTABLISHED: Sort.LEADER, rules.TRUNCATE: Sort.MOVE,
        rules.LEARNER_SILENT: Sort.SUSPICION, rules.SESSION_EXPIRED: Sort.SUSPICION,
        rules.CLIENT_EXPIRED: Sort.SUSPICION, rules.LOCK: Sort.EPOCH,
    }  # fmt: skip
    steps_down = (rules.NO_QUORUM, rules.ROLLOVER, rules.NEWER_PROMISE, rules.NEWER_HISTORY, rules.INIT_LIMIT)

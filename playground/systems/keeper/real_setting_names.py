"""How ZooKeeper's settings are written: in zoo.cfg, as Java properties, and as the variables of its images."""

from typing import Any

from algorithms.units import MS
from playground.system_api import Changes, Notation, Spelling
from playground.systems.keeper.settings import SESSION_TICKS

UNMODELLED = """
    dataDir dataLogDir clientPort* secureClientPort* maxClientCnxns maxCnxns autopurge.* preAllocSize snapSizeLimitInKb
    forceSync fsync.warningthresholdms leaderServes cnxTimeout connectToLearnerMasterLimit tcpKeepAlive electionAlg
    quorumListenOnAllIPs standaloneEnabled reconfigEnabled dynamicConfigFile localSessions* syncEnabled skipACL
    4lw.commands.* admin.enableServer admin.serverPort metricsProvider.* sslQuorum authProvider.* serverCnxnFactory
"""
IN_MILLISECONDS = (
    "tick_time", "min_session_timeout", "max_session_timeout", "notification_timeout_shortest",
    "notification_timeout_longest", "container_interval", "client.session_timeout", "client.request_timeout",
)  # fmt: skip


def completed(changes: Changes) -> dict[str, Any]:
    """The bounds of session timeouts follow tickTime. In production, `Production.derived` sees to that."""
    if "tick_time" not in changes.real or changes.cluster.get("production"):
        return {}
    tick = changes.after("tick_time")
    return {name: ticks * tick for name, ticks in SESSION_TICKS.items() if name not in changes.values}


SPELLING = Spelling(
    prefixes=("zookeeper", "zoo"),
    synonyms={
        "jute.maxbuffer": "max_data",
        **dict.fromkeys(
            ("sessionTimeoutMs", "zookeeper.session.timeout", "zookeeper.session.timeout.ms"), "client.session_timeout"
        ),
    },
    notations=dict.fromkeys(IN_MILLISECONDS, Notation(unit=MS)),
    unmodelled=UNMODELLED,
    instead={
        "server.? server.??": "set the number of servers, as in nodes=3",
        "peerType": 'name the observers, as in keeper.observers=["n4"]',
    },
    completed=completed,
)

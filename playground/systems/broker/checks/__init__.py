"""The checks of brokers. Each one is a guarantee that Kafka gives; a violation names the node that broke it.

Start with `checker`. During a run, `replication`, `retained` and `groups` check the guarantees, while `invariants` and
`coordination` check the rules on which those rest. At the end, the `client_history` is compared with a `final_read` of
the logs. A check never reads the service's state or story, so a mistake in those cannot hide a bug.
"""

from algorithms.broker.settings import BrokerSettings
from nodes.world import World
from playground.systems.broker.checks.checker import GUARANTEES, NAMES, BrokerChecker

__all__ = ["GUARANTEES", "NAMES", "BrokerChecker", "checkers"]


def checkers(
    world: World, service: str, settings: BrokerSettings, clients: tuple[str, ...]
) -> tuple[BrokerChecker, ...]:
    """Checkers that follow `service` from now on; `clients` are the nodes that run its clients."""
    return (BrokerChecker(world, service, settings, clients),)

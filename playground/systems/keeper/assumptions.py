"""Where the keeper in `production` may differ from a user's ZooKeeper, and when that matters."""

from algorithms.keeper.settings import granted_timeout
from playground.system_api import CUTS, Assumption, ServiceFacts, data_size
from playground.text import lasting


def _waits_for_session_timeout(run: ServiceFacts) -> bool:
    """A server that is only cut off from its peers sends its clients away, and a killed one closes its connections."""
    silences = run.of_kind("pause", "power-loss")
    return bool(silences and run.is_harmed) or any(hit.clients for hit in run.of_kind("kill", "pause", *CUTS))


def _granted(run: ServiceFacts) -> int:
    return granted_timeout(run.settings, run.client.session_timeout)


ASSUMPTIONS = (
    Assumption(
        "session-timeout",
        "The negotiated session timeout is {granted}, although clients request {asked}. It is bounded by "
        "minSessionTimeout and maxSessionTimeout (2 and 20 ticks by default)",
        lambda run: _granted(run) != run.client.session_timeout,
        values=lambda run: {"granted": lasting(_granted(run)), "asked": lasting(run.client.session_timeout)},
        decides=lambda run: run.hits,
    ),
    Assumption(
        "session-timeout",
        "Assumes a session timeout of 30 s. Clients disconnect from an unresponsive server after two thirds of that",
        _waits_for_session_timeout,
        unless_stated=("client.session_timeout",),
        purpose="change the timeout",
        settings=("sessionTimeout=10000",),
    ),
    Assumption(
        "java-client",
        "Assumes ZooKeeper's Java client, which picks a server at random and, unlike Curator, does not retry requests",
        lambda run: run.is_harmed,
        decides=lambda run: run.has_failures,
    ),
    Assumption(
        "full-disk",
        "Assumes that writes block while the disk is full. A real ZooKeeper server exits instead",
        lambda run: run.hit_by("disk full"),
    ),
    data_size(lambda run: run.of_kind("add node", "disk wipe")),
)

"""The checks of the load balancer.

Start with `checker`, which follows every request and job until it ends. `guarantees` compares what balancers and
clients say with what happened. A check never reads the service's state or story, so a mistake in those cannot hide a
bug.
"""

from playground.systems.balancer.checks.checker import GUARANTEES

__all__ = ["GUARANTEES"]

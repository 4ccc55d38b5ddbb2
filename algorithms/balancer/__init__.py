"""Load balancers in front of a pool of workers.

Workers store nothing, so any of them can serve any request, and there is nothing to agree on. What remains is queueing:
which worker gets a request (`policies`), what happens when it does not answer (`balancer`), and when it refuses more
work (`worker`).

Start with `messages`, then read `balancer`. Nothing here knows a store or a consensus algorithm.
"""

from algorithms.balancer.balancer import Balancer
from algorithms.balancer.client import BalancerClient
from algorithms.balancer.settings import BalancerClientSettings, BalancerSettings
from algorithms.balancer.worker import Worker

__all__ = ["Balancer", "BalancerClient", "BalancerClientSettings", "BalancerSettings", "Worker"]

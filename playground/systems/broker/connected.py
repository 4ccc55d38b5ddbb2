"""Which machines run in a cluster whose brokers and clients have connections."""

from functools import partial

from algorithms.broker.client.without_tcp import ClientWithoutTcp
from algorithms.broker.machine import BrokerMachine
from algorithms.broker.tcp.broker import TcpBroker
from algorithms.broker.tcp.client import JavaClient, TcpClient
from algorithms.broker.tcp.phases import PERIODIC, Phases
from algorithms.broker.without_tcp import BrokerWithoutTcp
from algorithms.units import SECOND
from nodes.node import Factory
from nodes.random_streams import RandomStream
from playground.config import head_start_for
from playground.model import Spec

LATEST_PHASE = 3_600 * SECOND


def with_connections(factory: Factory, spec: Spec, seed: str) -> Factory:
    """The factory that takes the place of a plain broker's or client's."""
    assert isinstance(factory, partial), "It is what `server` or `client` has made."
    name, nodes, settings = factory.args
    is_broker = factory.func is BrokerMachine
    if is_broker and spec.production:
        return partial(TcpBroker, name, nodes, settings, _phases(spec, seed, name), seed)
    if is_broker:
        return partial(BrokerWithoutTcp, name, nodes, settings)
    if spec.production:
        # A rebalance starts the timers of all members together, so they share their phases.
        phases = _phases(spec, seed, settings.group_id or name)
        return partial(JavaClient if settings.keep_connections else TcpClient, name, nodes, settings, phases)
    return partial(ClientWithoutTcp, name, nodes, settings) if settings.keep_connections else factory


def _phases(spec: Spec, seed: str, owner: str) -> Phases:
    rng = RandomStream(seed, "phases", owner)
    boot = -spec.head_start
    return Phases({task: boot + rng.below(LATEST_PHASE) for task in PERIODIC}, until=boot + head_start_for(spec))

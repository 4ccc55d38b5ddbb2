"""A connection to a gateway without a socket, in virtual time."""

from __future__ import annotations

from msgspec.structs import replace

from algorithms.machine import Answer
from nodes.observation import Observation, Turn, Watch
from playground.cluster.digest import Digest
from playground.cluster.recording import load, save
from playground.cluster.session import Session, replay
from playground.model.sockets import SocketData, SocketEnded, SocketListens, SocketOpened, SocketReset
from playground.model.spec import Spec, service_of, with_gateways
from playground.record.run_record import RunRecord
from playground.runner.run import Run
from playground.serve.gateway import HungUp, Written
from playground.serve.ports import CHUNK, LOOPBACK
from playground.serve.server import WARM_UP

STEP = 2_000


class Dial:
    """Connects at once. The servers have the protocol's usual port and those after it."""

    def __init__(self, session: Session, service: str, server: str = "n1") -> None:
        self.session, self.service = session, service
        self.number = len(session.interventions) + 1
        self.received = bytearray()
        self.hung_up: HungUp | None = None
        session.world.add_observer(Watch(self._observe, service, session.spec.gateways))
        for port, node in enumerate(session.spec.nodes, session.system(service).load_adapter().port):
            self._feed(SocketListens(node, port))
        self._feed(SocketOpened(self.number, server, LOOPBACK))

    def _feed(self, event) -> None:
        self.session.feed(self.session.spec.gateways[0], self.service, event)

    def _observe(self, seen: Observation) -> None:
        for effect in seen.effects if isinstance(seen, Turn) else ():
            match effect:
                case Answer(_, Written(self.number, data)):
                    self.received += data
                case Answer(_, HungUp(self.number) as hung_up):
                    self.hung_up = hung_up
                    self.session.world.remove_observer(self._observe)

    def send(self, data: bytes) -> None:
        for start in range(0, len(data), CHUNK):
            self._feed(SocketData(self.number, data[start : start + CHUNK]))

    def read(self, within: int = 5_000_000) -> bytes:
        """Run until something is written or the connection ends, for `within` microseconds at most."""
        end = self.session.world.now + within
        while not self.received and self.hung_up is None and self.session.world.now < end:
            self.session.run_until(self.session.world.now + STEP)
        data, self.received = bytes(self.received), bytearray()
        return data

    def read_all(self) -> bytes:
        """Send no more, and read until the gateway ends the connection or stays silent."""
        self._feed(SocketEnded(self.number))
        return b"".join(iter(self.read, b""))

    def close(self) -> None:
        self._feed(SocketReset(self.number))


def cluster_of(*kinds: str, nodes: int = 3, **settings) -> Spec:
    """A cluster with gateways. `settings` are those of the servers."""
    services = (replace(each, settings=replace(each.settings, **settings)) for each in map(service_of, kinds))
    return with_gateways(Spec(tuple(f"n{number}" for number in range(1, nodes + 1)), services=tuple(services)))


def warmed_up(spec: Spec, seed: int = 1) -> Run:
    """A run with all its checkers, whose services have their leaders."""
    run = Run.of(spec, seed)
    run.play_to(WARM_UP)
    return run


def complaints(result: RunRecord) -> dict[str, str]:
    return {each.name: each.detail for each in result.checks if each.verdict != "pass"}


def settled(run: Run) -> dict[str, str]:
    """End the run, and return what its checks complain of."""
    list(run.settle())
    return complaints(run.result())


def replayed_digest(run: Run) -> str:
    """The digest of the run's recording, after its way through a file."""
    digest = Digest()
    replay(load(save(run.recording), "the recording"), observers=(digest.observe,))
    return digest.hexdigest()

"""`SYSTEM`: the servers are the participants of two-phase commit, and each client is a coordinator."""

from functools import partial
from typing import get_args

from algorithms import kv
from algorithms.machine import Record
from algorithms.two_phase.coordinator import Coordinator
from algorithms.two_phase.messages import Message
from algorithms.two_phase.participant import Participant
from nodes.node import Factory
from nodes.world import World
from playground.system_api import Inspection, Machines, Messaging, Requests, System

HELD = "held"


class ParticipantSettings(Record, frozen=True):
    """What makes a participant vote no."""

    taken: tuple[str, ...] = ()
    """The keys that the last server cannot book."""


class CoordinatorSettings(Record, frozen=True):
    """What turns the protocol off."""

    prepares: bool = True
    """Ask for votes first. Without that, a key may be booked at only some of the servers."""


class TwoPhaseMachines(Machines):
    settings = ParticipantSettings
    client_settings = CoordinatorSettings

    def server(self, name: str, nodes: tuple[str, ...], settings: ParticipantSettings) -> Factory:
        return partial(Participant, settings.taken if name == nodes[-1] else ())

    def client(self, name: str, nodes: tuple[str, ...], settings: CoordinatorSettings) -> Factory:
        return partial(Coordinator, name, nodes, settings.prepares)


class TwoPhaseRequests(Requests):
    verbs = ("put",)


class TwoPhaseMessaging(Messaging):
    sayings = "playground.systems.two_phase.speech"
    types = get_args(Message)


class TwoPhaseInspection(Inspection):
    def value(self, world: World, service: str, key: str, node: str | None) -> kv.Value:
        """The booked value, or `held` while the server is in doubt. Without a node, the first that has the key."""
        for name in (node,) if node else world.names:
            machine = world.machine(name, service)
            if isinstance(machine, Participant) and (found := machine.reservations.get(key)):
                return HELD if found.is_held else found.booking.value
        return None


SYSTEM = System(
    name="two_phase",
    guarantee="all servers commit or none does; they block while the coordinator is down",
    machines=TwoPhaseMachines(),
    requests=TwoPhaseRequests(),
    messaging=TwoPhaseMessaging(),
    inspection=TwoPhaseInspection(),
)

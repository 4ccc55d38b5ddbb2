"""The nodes and services that a question can be about, and what is known about them at the present moment."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Any

from playground.io import BadInput
from playground.language import no_such
from playground.model.catalogue import service_called
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.cluster import Session
    from playground.system_api import System


class Subjects:
    """Checks the names in a question about a session; about the service `meant`, if one was named."""

    def __init__(self, session: Session, meant: str = "") -> None:
        self._meant = meant
        self.session = session
        self.world = session.world
        self._kinds = {service.name: service.kind for service in session.spec.services}
        self._moment: object = None
        self._known: dict[object, Any] = {}

    def once[Result, *Arguments](self, function: Callable[[*Arguments], Result], *arguments: *Arguments) -> Result:
        """Call a function that only reads the session, or return its result from earlier in the same moment.

        A moment ends when the world advances or a command is given. Consecutive steps thus share their work.
        """
        world = self.world
        moment = world.now, world.turns, world.next_at(), len(self.session.interventions)
        if moment != self._moment:
            self._moment = moment
            self._known = {}
        call = function, arguments
        if call not in self._known:
            self._known[call] = function(*arguments)
        result: Result = self._known[call]
        return result

    def node(self, name: str) -> str:
        """`name`, if there is a node of this name. Raises BadInput."""
        if name not in self.world.nodes:
            raise BadInput(no_such("node", name, self.world.names, self.world.names))
        return name

    def services(self, named: str = "") -> tuple[str, ...]:
        """The service of this name, or all services in the order of the spec if the name is empty. Raises BadInput."""
        named = named or self._meant
        return (self.service(named),) if named else tuple(self._kinds)

    def first_of(self, services: Iterable[str]) -> str:
        """The one of these that was named, or the first if none was; empty if there is no such service."""
        return next((service for service in services if self._meant in ("", service)), "")

    def service(self, name: str) -> str:
        """The service of this name, or of this product. Raises BadInput."""
        name = self.service_called(name)
        if name not in self._kinds:
            raise BadInput(no_such("service", name, self._kinds, self._kinds))
        return name

    def is_service(self, name: str) -> bool:
        """Return whether a service has this name, or imitates this product."""
        return self.service_called(name) in self._kinds

    def service_called(self, word: str) -> str:
        """The service that a product such as `kafka` stands for. Any other word stays."""
        return service_called(word, self._kinds)

    def subject(self, name: str) -> str:
        """`name`, if it is the name of a service or a node. Raises BadInput."""
        if name not in self._kinds and name not in self.world.nodes:
            known = (*self._kinds, *self.world.names)
            raise BadInput(no_such("service or node", name, known, known))
        return name

    def system(self, service: str) -> System:
        return system_of(self._kinds[service])

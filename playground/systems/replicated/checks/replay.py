"""Rebuilds the store and the sessions of a server from its snapshot and the entries that it has applied since."""

from collections.abc import Iterable, Iterator

from algorithms.machine import Record
from algorithms.replicated.messages import ClientCommand
from algorithms.replicated.server import Server
from algorithms.replicated.state_machine import Contents, StateMachine
from playground.checks import Derived


def replayed(state: Server, snapshot: Contents | None, applied: Iterable[tuple[int, Record]]) -> Iterator[Derived]:
    """`applied` has indexes and payloads. Nothing is rebuilt for a state machine of another kind."""
    if type(state.state_machine) is not StateMachine:
        return
    spare = StateMachine(state.settings.max_sessions)
    if snapshot is not None:
        spare.restore(snapshot)
    for index, payload in applied:
        if isinstance(payload, ClientCommand):
            spare.apply(payload, index)
    yield Derived("state machine", state.state_machine.contents(), spare.contents())

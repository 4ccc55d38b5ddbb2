"""The request to stop a server, as a sentence and as a value."""

from algorithms.machine import Record, Terminate
from playground.language import Words, write_who
from playground.model import Request, Who
from playground.system_api import AtServer


class ShutDown(Record, frozen=True):
    """Stop this server after it has handed over what it leads."""

    server: Who


class Verbs(Words):
    """Builds the sentence; the method is named after its rule in the grammar."""

    def shut_down(self, node: Who) -> ShutDown:
        return ShutDown(node)


def terminate(request: ShutDown) -> AtServer:
    """The command for a resolved request, where the server understands `Terminate`."""
    return AtServer(write_who(request.server), Terminate())


REQUESTS = {
    ShutDown: Request(
        "shut down",
        lambda request: f"shut down {write_who(request.server)}",
        "server",
        lambda request, nodes: ShutDown(nodes.servers_only((nodes.named(request.server),))[0]),
        is_about_nodes=True,
    )
}

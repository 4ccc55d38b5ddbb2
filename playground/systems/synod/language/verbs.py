"""The requests to single-decree Paxos, as sentences and as values."""

from lark import Token

from algorithms import kv
from algorithms.synod.commands import Learn, Propose
from playground.language import Words, quote
from playground.model import Request, its_value


class Verbs(Words):
    """Builds the sentences; each method is named after its rule in the grammar."""

    def propose(self, value: kv.Value, server: Token | None) -> Propose:
        return Propose(kv.text_of(value), self._node(server) if server is not None else "")

    def learn(self, server: Token | None) -> Learn:
        return Learn(self._node(server) if server is not None else "")


def _at(server: str) -> str:
    return f" at {server}" if server else ""


REQUESTS = {
    Propose: Request(
        "propose", lambda request: f"propose {quote(request.value)}{_at(request.server)}", "server", answer=its_value
    ),
    Learn: Request("learn", lambda request: f"learn{_at(request.server)}", "server", answer=its_value),
}

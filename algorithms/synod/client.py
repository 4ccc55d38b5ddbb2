"""A client of single-decree Paxos: it lets servers propose values, and asks what was chosen.

A proposal that gets no answer ends as `Unknown`, because the value may still be chosen; a question ends as `Failed`.
Asking again does no harm: one value is chosen, however often it is proposed ("Paxos Made Simple", section 2.1).
"""

from __future__ import annotations

from algorithms.client import Client
from algorithms.lives import Life
from algorithms.machine import (
    Answer,
    CancelTimer,
    Failed,
    Ok,
    Outcome,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Unknown,
)
from algorithms.synod import rules
from algorithms.synod.commands import Learn, Propose
from algorithms.synod.messages import LearnRequest, ProposeRequest, SynodResponse
from algorithms.synod.settings import SynodClientSettings
from algorithms.synod.view import SynodClientView, Waiting

LIFE = "life"


class Request:
    """A request that has not ended. Its `request_id` is its sequence as well."""

    def __init__(self, request_id: int, command: Propose | Learn) -> None:
        self.request_id = request_id
        self.command = command
        self.server = ""
        self.tries = 0

    def message(self, client_id: str) -> ProposeRequest | LearnRequest:
        """The message of one try."""
        if isinstance(self.command, Propose):
            return ProposeRequest(client_id, self.request_id, self.command.value)
        return LearnRequest(client_id, self.request_id)

    def without_answer(self, waited: int) -> Outcome:
        """The outcome if no server has answered for `waited` microseconds."""
        sentence = f"{self.server} did not answer within {waited / 1_000_000:g} s"
        if isinstance(self.command, Propose):
            return Unknown(f"{sentence}; {self.command.value} may still be chosen")
        return Failed(sentence)


class SynodClient(Client):
    """One client. Any number of requests may be open at once."""

    def __init__(self, name: str, servers: tuple[str, ...], settings: SynodClientSettings) -> None:
        super().__init__(name, servers)
        self._settings = settings
        self._client_id = ""
        self._requests: dict[int, Request] = {}
        self._chosen: str | None = None

    def view(self) -> SynodClientView:
        """The open requests, and how many ended in which way."""
        waiting = tuple(
            Waiting(request.request_id, request.command, request.server, request.tries) for request in self._open()
        )
        return SynodClientView(
            self._name, self._client_id, waiting, self._chosen, self._done, self._failed, self._unknown
        )

    def _open(self) -> list[Request]:
        return list(self._requests.values())

    def _start(self, saved: Saved) -> None:
        last = saved.cell(LIFE)
        number = last.number + 1 if isinstance(last, Life) else 1
        self._client_id = f"{self._name}.{number}"
        self._effects.append(Save(LIFE, Life(number)))

    # ------------------------------------------------------------ tries

    def _begin(self, request_id: int, command: Record) -> None:
        assert isinstance(command, Propose | Learn), f"{self._name} was asked for {command}"
        request = self._requests[request_id] = Request(request_id, command)
        timeout = self._settings.request_timeout
        self._effects.append(SetTimer(f"deadline {request_id}", timeout, timeout))
        self._try(request)

    def _try(self, request: Request) -> None:
        request.server = request.command.server or self._next_server()
        request.tries = request.tries + 1
        timeout = self._settings.try_timeout
        self._effects.append(Send(request.server, request.message(self._client_id)))
        self._effects.append(SetTimer(f"next {request.request_id}", timeout, timeout))

    def _on_timer(self, timer: str) -> None:
        what, _, request_id = timer.partition(" ")
        request = self._requests[int(request_id)]
        if what == "deadline":
            self._end(request, request.without_answer(self._settings.request_timeout))
        else:
            silent = request.server
            self._try(request)
            self._explain(rules.NEXT_SERVER, silent=silent, server=request.server)

    # ------------------------------------------------------------ answers

    def _on_response(self, source: str, message: Record) -> None:
        assert isinstance(message, SynodResponse), f"{source} sent a client {message}"
        request = self._requests.get(message.sequence)
        if request is None or message.client_id != self._client_id:
            return  # A second answer, or one to a request of an earlier life.
        if message.chosen is not None:
            self._chosen = message.chosen
        self._end(request, Ok(message.chosen))

    def _end(self, request: Request, outcome: Outcome) -> None:
        del self._requests[request.request_id]
        self._count(outcome)
        for what in ("deadline", "next"):
            self._effects.append(CancelTimer(f"{what} {request.request_id}"))
        self._effects.append(Answer(request.request_id, outcome))

"""A client of the balancers. Each request has a timer, which is named by the request's id."""

from __future__ import annotations

from algorithms import kv
from algorithms.balancer import rules
from algorithms.balancer.messages import OvertakingPool, Pool, Request, Response
from algorithms.balancer.settings import BalancerClientSettings
from algorithms.balancer.view import BalancerClientView
from algorithms.client import Client
from algorithms.lives import Life, next_life
from algorithms.machine import Answer, CancelTimer, Failed, Ok, Outcome, Record, Save, Saved, Send, SetTimer, Unknown


class BalancerClient(Client):
    """Sends a `Get` to one balancer, and a `Pool` to all of them. The result of a `Get` is the name of its worker."""

    def __init__(self, name: str, balancers: tuple[str, ...], settings: BalancerClientSettings) -> None:
        super().__init__(name, balancers)
        self._timeout = settings.request_timeout
        self._turn = sum(name.encode())  # So that c1 and c2 begin with different balancers.
        self._balancer = self._next_server()
        self._life = self._sent = 0
        self._open: dict[str, tuple[int, list[str]]] = {}
        """By id: the number under which the request was asked, and the balancers that have not answered."""
        self._unconfirmed_pools: dict[str, None] = {}
        """The ids of its pools that some balancer has not confirmed, even if they have timed out."""

    def _start(self, saved: Saved) -> None:
        self._life = next_life(saved, self._now)
        self._effects.append(Save("life", Life(self._life)))

    def _begin(self, request_id: int, command: Record) -> None:
        assert isinstance(command, kv.Get | Pool), f"a balancer has no {command}"
        self._sent += 1
        request = Request(f"{self._name}.{self._life}.{self._sent}", command)
        if isinstance(command, Pool):
            if self._unconfirmed_pools:
                request = Request(request.id, OvertakingPool(command.workers))
            self._unconfirmed_pools[request.id] = None
        targets = list(self._servers) if isinstance(command, Pool) else [self._balancer]
        self._open[request.id] = request_id, targets
        self._effects += [Send(target, request) for target in targets]
        self._effects.append(SetTimer(request.id, self._timeout, self._timeout))

    def _on_response(self, source: str, message: Record) -> None:
        assert isinstance(message, Response), f"{source} sent {message}, which is not for a client"
        _, awaited = self._open.get(message.id, (0, []))
        if source in awaited:
            awaited.remove(source)
            if not awaited:
                self._unconfirmed_pools.pop(message.id, None)
                self._effects.append(CancelTimer(message.id))
                self._end(message.id, _outcome(message))

    def _on_timer(self, timer: str) -> None:
        _, silent = self._open[timer]
        if self._balancer in silent and len(self._servers) > 1:
            old = self._balancer
            self._balancer = self._next_server()
            self._explain(rules.FAIL_OVER, balancer=self._balancer, silent=old)
        self._end(timer, Unknown(f"no answer from {', '.join(silent)}"))

    def _end(self, request: str, outcome: Outcome) -> None:
        self._count(outcome)
        self._effects.append(Answer(self._open.pop(request)[0], outcome))

    def view(self) -> BalancerClientView:
        """The machine's state for onlookers."""
        return BalancerClientView(self._balancer, len(self._open), self._done, self._failed, self._unknown)


def _outcome(response: Response) -> Outcome:
    if response.status == "ok":
        return Ok(response.worker)
    return Unknown(response.status) if response.status == "timed out" else Failed(response.status)

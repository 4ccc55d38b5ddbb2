"""A token ring: a server may act only while it has the token, and then passes it on.

The first server makes a new token when none has come for a second. If the old one was only late, there are two.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial
from typing import ClassVar

from algorithms.machine import (
    Answer,
    Asked,
    Effect,
    Event,
    Note,
    Ok,
    Received,
    Record,
    Send,
    SetTimer,
    Started,
    TimerFired,
)
from nodes.observation import Observation
from nodes.world import World
from playground.plugin import Checking, CheckResult, Findings, Inspection, Machines, Requests, System

HOLD, PATIENCE = 50_000, 1_000_000  # Microseconds.


class Token(Record, frozen=True):
    """The right to act. It counts the servers that have had it."""

    passed: int


class Acquire(Record, frozen=True):
    """A client's request: answer when this server has the token."""

    server: str


class View(Record, frozen=True):
    """A machine as the screen and the checks see it."""

    role: str
    passed: int = 0


class Server:
    """The machine on each server."""

    def __init__(self, name: str, servers: tuple[str, ...]) -> None:
        self.next = servers[(servers.index(name) + 1) % len(servers)]
        self.is_first = name == servers[0]
        self.has_token, self.passed = False, 0
        self.waiting: list[str] = []

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        match event:
            case Received(client, Acquire()):
                self.waiting.append(client)
            case Received(_, Token(passed)):
                return self.take(passed)
            case TimerFired("pass"):
                self.has_token = False
                return [Send(self.next, Token(self.passed + 1))]
            case TimerFired("lost"):
                return [Note("no token has come for a second: makes a new one"), *self.take(0)]
            case Started() if self.is_first:
                return self.take(0)
        return []

    def take(self, passed: int) -> list[Effect]:
        self.has_token, self.passed = True, passed
        clients, self.waiting = self.waiting, []
        watch = [SetTimer("lost", PATIENCE, PATIENCE)] if self.is_first else []
        return [SetTimer("pass", HOLD, HOLD), *watch, *(Send(client, Token(passed)) for client in clients)]

    def view(self) -> View:
        return View("holder" if self.has_token else "waiting", self.passed)


class Client:
    """The machine on each client."""

    def __init__(self) -> None:
        self.requests: dict[str, list[int]] = {}

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        match event:
            case Asked(request_id, Acquire(server) as request):
                self.requests.setdefault(server, []).append(request_id)
                return [Send(server, request)]
            case Received(server, Token()) if self.requests.get(server):
                return [Answer(self.requests[server].pop(0), Ok(server))]
        return []

    def view(self) -> View:
        return View("client")


class OneToken:
    """A check: no two servers have a token at one time."""

    names = ("one-token",)

    def __init__(self, world: World, service: str) -> None:
        self.world, self.service, self.findings = world, service, Findings(world)

    def observe(self, observation: Observation) -> None:
        views = {name: self.world.view(name, self.service) for name in self.world.names}
        holders = tuple(name for name, view in views.items() if isinstance(view, View) and view.role == "holder")
        if len(holders) > 1:
            self.findings.add("one-token", "there are two tokens", holders)

    def look(self, world: World) -> None:
        """It observes every turn instead."""

    def results(self, world: World, expired: Callable[[], bool]) -> tuple[CheckResult, ...]:
        return (self.findings.result("one-token", "there was never more than one token"),)


class TokenMachines(Machines):
    def server(self, name, nodes, settings):
        return partial(Server, name, nodes)

    def client(self, name, nodes, settings):
        return Client


class TokenRequests(Requests):
    commands: ClassVar = {"acquire": Acquire}


def passed(world: World, service: str) -> int:
    """Count the servers that have had the token."""
    return max(getattr(world.view(name, service), "passed", 0) for name in world.names)


class TokenInspection(Inspection):
    """It declares no `state`, so the playground reads the roles from the views."""

    roles = ("holder", "waiting")
    questions: ClassVar = {"passed": passed}


class TokenChecking(Checking):
    names = OneToken.names

    def checkers(self, world, service, clients, history):
        return (OneToken(world, service.name),)


SYSTEM = System(
    name="token_ring",
    machines=TokenMachines(),
    requests=TokenRequests(),
    inspection=TokenInspection(),
    checking=TokenChecking(),
)

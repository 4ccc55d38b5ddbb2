"""A synod under a schedule. At most one value may be chosen, and it must have been proposed."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from algorithms.ballots import Ballot
from algorithms.machine import Effect, Event, Received, Record
from algorithms.synod.machine import SynodMachine
from algorithms.synod.messages import Accepted, ProposeRequest
from helpers.schedules import Broken, ScheduledWorld, Server

VALUES = ("red", "green", "blue", "black")

Make = Callable[[str], SynodMachine]


class World(ScheduledWorld):
    """`make` makes a server's machine at each boot. Any message is as likely as any other to be next."""

    tick = 0

    def __init__(self, names: tuple[str, ...], make: Make) -> None:
        self.accepted: dict[tuple[Ballot, str], dict[str, None]] = {}
        self.chosen: str | None = None
        super().__init__(names, make)

    def step(self, action: int, server: Server, choice: int) -> None:
        """Mostly deliver messages and sync disks; everything else is rarer."""
        if action < 170:
            self.deliver(choice, keep=action % 16 == 0)
        elif action < 200:
            self.sync(server)
        elif action < 225:
            self.fire(server, choice)
        elif action < 240:
            self.propose(server, choice)
        elif action < 250:
            self.lose(choice)
        else:
            self.store(server, server.unsynced if choice % 2 else ())
            server.waiting, server.timers = [], []
            self.boot(server)

    def deliver(self, choice: int, keep: bool) -> None:
        if self.packets:
            place = choice % len(self.packets)
            source, target, message = self.packets[place] if keep else self.packets.pop(place)
            if target in self.by_name:
                self.turn(self.by_name[target], Received(source, message))

    def lose(self, choice: int) -> None:
        if self.packets:
            self.packets.pop(choice % len(self.packets))

    def propose(self, server: Server, choice: int) -> None:
        self.requests += 1
        self.turn(server, Received("c1", ProposeRequest("c1.1", self.requests, VALUES[choice % len(VALUES)])))

    def turn(self, server: Server, event: Event) -> Sequence[Effect]:
        effects = super().turn(server, event)
        if (learned := server.machine.learner.chosen) is not None:
            self.is_chosen(learned, f"{server.name} has learned")
        return effects

    def send(self, server: Server, target: str, message: Record) -> None:
        """Once it is sent, an acceptance is a fact."""
        self.packets.append((server.name, target, message))
        if isinstance(message, Accepted):
            who = self.accepted.setdefault((message.ballot, message.value), {})
            who[server.name] = None
            if len(who) >= server.machine.quorums.phase_2:
                self.is_chosen(message.value, f"{', '.join(who)} have accepted in {message.ballot}")

    def is_chosen(self, value: str, why: str) -> None:
        self.chosen = self.chosen or value
        if value != self.chosen:
            raise Broken(f"Agreement: {why} {value}, and {self.chosen} was chosen")
        if value not in VALUES:
            raise Broken(f"Validity: {why} {value}, and nobody has proposed it")

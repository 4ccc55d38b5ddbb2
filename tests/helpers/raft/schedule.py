"""Raft under a schedule. The properties of Figure 3 are checked after every turn."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from algorithms import kv
from algorithms.machine import (
    Append,
    Effect,
    Event,
    Received,
)
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import Configuration, Entry
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.messages import ChangeConfiguration, ClientCommand, ClientRequest, TransferLeadership
from helpers.schedules import Broken, ScheduledWorld, Server

NAMES = ("n1", "n2", "n3", "n4", "n5")


class Laws:
    """The properties of Figure 3, which hold at all times."""

    def __init__(self) -> None:
        self.leaders: dict[int, str] = {}
        self.committed: dict[int, Entry] = {}
        self.entries: dict[tuple[int, int], tuple[Entry, int]] = {}

    def check(self, machine: RaftMachine, effects: Sequence[Effect], was_leader: bool) -> None:
        """Check them after a turn of `machine`."""
        state = machine.state
        if state.role == "leader":
            self._election_safety(state.current_term, state.name)
            if not was_leader:
                self._leader_completeness(machine)
        for effect in effects:
            if isinstance(effect, Append):
                self._log_matching(machine, effect)
        self._state_machine_safety(machine)

    def _election_safety(self, term: int, name: str) -> None:
        first = self.leaders.setdefault(term, name)
        if first != name:
            raise Broken(f"Election Safety: {first} and {name} lead term {term}")

    def _leader_completeness(self, machine: RaftMachine) -> None:
        log = machine.state.log
        for index, entry in self.committed.items():
            if index > log.base_index and (index > log.last_index or log.entry(index) != entry):
                raise Broken(f"Leader Completeness: {machine.state.name} leads without entry {index}")

    def _log_matching(self, machine: RaftMachine, append: Append) -> None:
        """Entries with the same index and term are the same, and so is the term before them. By induction, the logs
        agree."""
        log = machine.state.log
        for index, entry in enumerate(append.records, append.index):
            assert isinstance(entry, Entry)
            here = (entry, log.term_at(index - 1) if index > log.base_index + 1 else -1)
            known = self.entries.setdefault((index, entry.term), here)
            if known[0] != entry or (known[1] != here[1] and -1 not in (known[1], here[1])):
                raise Broken(f"Log Matching: two logs differ up to entry {index} of term {entry.term}")

    def _state_machine_safety(self, machine: RaftMachine) -> None:
        log, commit_index = machine.state.log, machine.state.commit_index
        for index in range(log.base_index + 1, min(commit_index, log.last_index) + 1):
            if self.committed.setdefault(index, log.entry(index)) != log.entry(index):
                raise Broken(f"State Machine Safety: two entries {index} are committed")


class World(ScheduledWorld):
    """Five servers. `make` makes a server's machine at each boot."""

    rare_timers = ("election",)

    def __init__(self, make: Callable[[str], RaftMachine]) -> None:
        self.laws = Laws()
        super().__init__(NAMES, make)

    def step(self, action: int, server: Server, choice: int) -> None:
        """Mostly deliver messages and sync disks; everything else is rarer."""
        if action < 160:
            self.deliver(choice, keep=action % 16 == 0)
        elif action < 200:
            self.sync(server)
        elif action < 220:
            self.fire(server, choice)
        elif action < 235:
            self.request(self.a_leader(choice))
        elif action < 243:
            self.lose(choice)
        elif action < 248:
            self.crash(server, server.unsynced if choice % 2 else ())
        elif action < 251:
            self.split(choice)
        else:
            self.administer(self.a_leader(choice), choice)

    def turn(self, server: Server, event: Event) -> Sequence[Effect]:
        if server.machine is None:
            return ()
        was_leader = server.machine.state.role == "leader"
        effects = super().turn(server, event)
        self.laws.check(server.machine, effects, was_leader)
        return effects

    def request(self, server: Server) -> None:
        self.requests += 1
        command = ClientCommand("c1", self.requests, 1, kv.Append("x", f"{self.requests},"))
        self.turn(server, Received("c1", ClientRequest(command)))

    def administer(self, server: Server, choice: int) -> None:
        self.requests += 1
        voters = tuple(name for place, name in enumerate(NAMES) if (choice >> place) & 1) or NAMES
        change, transfer = ChangeConfiguration(self.requests, voters), TransferLeadership(self.requests, voters[0])
        self.turn(server, Received("c1", change if choice % 3 else transfer))


def maker(voters: tuple[str, ...] = NAMES, **settings: object) -> Callable[[str], RaftMachine]:
    """A function that makes servers with these first voters and settings."""
    made = RaftSettings(**settings)  # type: ignore[arg-type]
    return lambda name: RaftMachine(name, Configuration(voters), made)

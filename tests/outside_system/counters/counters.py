"""The counters as a plug-in of the playground."""

from functools import partial
from typing import ClassVar

from counters_language import FORMS, counts
from counters_machines import Client, Count, Increment, Peek, SavingServer, Server, Total, home_of
from counters_state import CounterState

from algorithms.machine import Microseconds, Record
from playground.plugin import (
    Checking,
    Derived,
    Findings,
    Inspection,
    Machines,
    Operations,
    ProtocolInvariants,
    Range,
    Requests,
    System,
    Workloads,
    WorkloadSpec,
)


class Settings(Record, frozen=True):
    saves: bool = False


class ClientSettings(Record, frozen=True):
    timeout: Microseconds = 200_000


class CounterMachines(Machines):
    settings = Settings
    client_settings = ClientSettings

    def server(self, name, nodes, settings):
        return partial(SavingServer if settings.saves else Server, nodes)

    def client(self, name, nodes, settings):
        return partial(Client, nodes, settings.timeout)


class CounterRequests(Requests):
    forms = FORMS
    commands: ClassVar = {"peek": Peek}


class CounterWorkload(WorkloadSpec, frozen=True):
    MIX = ("increment", "peek")
    RANGES: ClassVar = {"step": Range(1, 100)}

    increment: int = 3
    peek: int = 0
    step: int = 1


class CounterOperations(Operations):
    def __init__(self, step):
        self.step = step

    def operation(self, f, key, value):
        return Increment(key, self.step) if f == "increment" else Peek(key)


class CounterWorkloads(Workloads):
    default = CounterWorkload()

    def operations(self, workload):
        return CounterOperations(workload.step)


class CounterInspection(Inspection):
    roles = ("shard", "empty")
    selectors = ("home",)
    state = CounterState

    def select(self, placed, service, world, rng, taken):
        first = world.node(world.names[0]).factories[service]()  # This works while the server is down, too.
        return home_of(placed.key, first.servers)

    def completions(self, world, service, what):
        return counts(world, service) if what == "COUNTER" else ()


class NeverBack:
    """Checks that no counter ever goes back."""

    names = ("never-back",)

    def __init__(self, world, service):
        self.world, self.service, self.findings, self.last = world, service, Findings(world), {}

    def observe(self, observation):
        for key, value in counts(self.world, self.service).items():
            if value < self.last.get(key, 0):
                self.findings.add("never-back", f"{key} went back from {self.last[key]} to {value}")
            self.last[key] = value

    def look(self, world):
        """It observes every turn instead."""

    def results(self, world, expired):
        return (self.findings.result("never-back", "no counter went back"),)


def total_is_saved(turn, server, disk, total):
    key = turn.event.message.key
    if disk.cell(key) != Count(total.value):
        return f"that {key} is {total.value}, but has not synced that value"
    return None


class CounterInvariants(ProtocolInvariants):
    machine = SavingServer
    claims: ClassVar = {Total: total_is_saved}

    def state_of(self, machine):
        return machine

    def persistent(self, server):
        return {"counters": server.counts}

    def derived(self, server):
        yield Derived("sum", server.sum, sum(server.counts.values()))


class CounterChecking(Checking):
    names = NeverBack.names
    invariants = CounterInvariants

    def checkers(self, world, service, clients, history):
        return (NeverBack(world, service.name),)


SYSTEM = System(
    name="counters",
    machines=CounterMachines(),
    requests=CounterRequests(),
    workloads=CounterWorkloads(),
    inspection=CounterInspection(),
    checking=CounterChecking(),
)

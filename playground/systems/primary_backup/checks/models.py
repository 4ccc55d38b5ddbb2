"""A small world of a primary and its backup for exhaustive search."""

from collections.abc import Hashable
from functools import partial

import msgspec

from algorithms import kv
from algorithms.machine import Machine
from algorithms.primary_backup.machine import PrimaryBackupMachine
from algorithms.primary_backup.settings import PrimaryBackupSettings
from algorithms.replicated.client_settings import LogClientSettings
from algorithms.replicated.messages import ClientCommand, ClientRequest, ClientResponse
from playground.experiments.model_checking import Envelope, Model, Situation, fingerprint_of
from playground.model import ClientSpec, Spec, service_of

SERVERS = ("n1", "n2")
CLIENTS = {"c1": "n1", "c2": "n2"}
"""Each with the server that it asks."""
GIVEN_UP = 4
"""Heartbeats without an answer after which the primary gives up its backup, by the default settings."""


def compare_and_set(client: str, server: str) -> Envelope:
    """A client wants to be the first to write `x`."""
    command = ClientCommand(f"{client}.1.1", 1, 1, kv.CompareAndSet("x", None, client))
    return Envelope(client, server, ClientRequest(command))


def cluster() -> Spec:
    """The same servers; each client knows one of them."""
    service = service_of("primary_backup")
    clients = tuple(ClientSpec(client, LogClientSettings(stick_to=server)) for client, server in CLIENTS.items())
    return Spec(nodes=SERVERS, clients=tuple(CLIENTS), services=(msgspec.structs.replace(service, special=clients),))


def two_winners(situation: Situation) -> str:
    """Only one client can be the first to write a key."""
    responses = {envelope.target: envelope.message for envelope in situation.messages}
    won = [
        name for name, response in responses.items() if isinstance(response, ClientResponse) and response.value is True
    ]
    return f"{' and '.join(won)} both succeeded in creating the key x" if len(won) > 1 else ""


def within(machine: Machine) -> bool:
    """The second epoch is enough for a split brain, and a backup that is given up stays so."""
    assert isinstance(machine, PrimaryBackupMachine)
    return machine.state.epoch <= 2 and all(backup.silent <= GIVEN_UP for backup in machine.backups.values())


def state_of(machine: Machine) -> Hashable:
    """All that its rules read."""
    return fingerprint_of(machine, ("settings",))


def models() -> dict[str, Model]:
    """Both servers take each other for dead, and both acknowledge."""
    return {
        "primary-backup": Model(
            title="Primary-backup replication with two servers and one client per server",
            machines={name: partial(PrimaryBackupMachine, name, SERVERS, PrimaryBackupSettings()) for name in SERVERS},
            spec=cluster,
            commands=("cas x null c1 on c1", "cas x null c2 on c2"),
            requests=(compare_and_set("c1", "n1"), compare_and_set("c2", "n2")),
            violation=two_winners,
            fails="taking over requires no quorum, so both servers can become the primary",
            watched=(ClientResponse,),
            within=within,
            fingerprint=state_of,
        )
    }

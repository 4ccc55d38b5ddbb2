"""Reads the latest acknowledged writes through every server.

A workload would soon overwrite a lost value, and its clients stay with one server. Then nobody sees the damage.
"""

from msgspec.structs import replace

from algorithms import kv
from algorithms.units import MS
from playground.cluster import Session
from playground.model import Ask
from playground.nemesis.clients import Write
from playground.nemesis.injector import Injector, Lines
from playground.nemesis.picker import Names

CONFINED = 250 * MS
"""How long a client can reach only one server. It needs a few tries to find that one."""


def read_back(injector: Injector, servers: Names) -> Lines:
    """Let the clients read through each of these servers, as many servers at a time as there are clients.

    If the system has no request that names a server, the client's other links are cut in half of the cases. In the
    others the client finds its own way, which reaches a new leader sooner.
    """
    picker = injector.picker
    writes = tuple(injector.activity.writes)
    clients = picker.shuffled(picker.ordinary_clients)
    session = picker.session
    confines = bool(injector.permits("cut")) and picker.sometimes(0.5)
    for first in range(0, len(servers), len(clients)) if clients else ():
        confined = []
        for client, server in zip(clients, servers[first:], strict=False):
            aimed = [ask for write in writes for ask in _aimed_reads(session, write, server)]
            plain = [] if aimed else [ask for write in writes for ask in _plain_reads(session, write)]
            if plain and confines:
                yield from injector.cut(client, (client,), tuple(peer for peer in picker.present() if peer != server))
                confined.append(client)
            yield from injector.read(*(replace(read, client=client) for read in aimed or plain))
        yield from injector.wait(CONFINED if confined else CONFINED // 5)
        yield from injector.end(confined)


def read_own_write(injector: Injector) -> Lines:
    """Let the client of the latest write read that key. The server that has just answered it will answer again."""
    activity = injector.activity
    reads = _plain_reads(injector.picker.session, activity.writes[-1])
    return injector.read(*(replace(read, client=activity.writer) for read in reads))


def read_with_two_clients(injector: Injector) -> Lines:
    """Let two clients read the key of the latest write. In a partition, the first two are often on different sides."""
    picker = injector.picker
    reads = [ask for write in injector.activity.writes[-1:] for ask in _plain_reads(picker.session, write)]
    return injector.read(*(replace(read, client=client) for client in picker.ordinary_clients[:2] for read in reads))


def _aimed_reads(session: Session, write: Write, server: str) -> list[Ask]:
    requests = session.system(write.service).fault_model.read_through(server, write.f, write.key)
    return [Ask(request, service=write.service) for request in requests]


def _plain_reads(session: Session, write: Write) -> list[Ask]:
    """The command `get` with the workload's options, if the workload reads with that command."""
    system = session.system(write.service)
    work = session.spec.work(write.service)
    if work is None or "get" not in work.MIX or "get" not in system.requests.verbs or not isinstance(write.key, str):
        return []
    ask = system.requests.as_request(system.workloads.operations(work).operation("get", "k1", ""))
    return [replace(ask, request=kv.Get(write.key), service=write.service)] if isinstance(ask.request, kv.Get) else []

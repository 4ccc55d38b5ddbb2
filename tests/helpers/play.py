"""Random play, as people do it: faults on top of each other, nodes and consumers that come and go, and no tidying up.

`random_play` gives a whole run as a recording. `random_move` gives the next commands to a test that drives its run.
"""

import random
from contextlib import suppress

from helpers.screen import broker_claims, ring_claims
from playground.cluster.session import Session
from playground.io.errors import BadInput
from tui.input.actions import add_machine, takes_consumers
from tui.input.key_commands import CannotNow

MS = 1_000
FIRST_MOVE = 1_500 * MS
"""The clusters of the dashboard have started by then."""
PAUSES = (0, 200, 500, 1_200, 1_200, 2_500, 5_000)
"""Each pause between two moves is at most one of these (ms). Without one, the keys are pressed while time stands."""
MOST_SERVERS = 8
SUBTLE = (
    "power-loss {a}", "power-loss {a} {b} {c}", "stop {service} on {a}", "stop {service} on {a} {b} {c}",
    "pause {client}", "isolate {client}", "resume all", "slow-node {a} 30ms", "drift {a} +300000ppm", "skew {a} +2s",
    "disk {a} full", "disk {a} {b} {c} full", "disk {a} slow 400ms", "disk {a} {b} {c} slow 400ms", "disk {a} fail",
    "disk {a} lie", "disk {a} corrupt", "slow {a} -- * 400ms", "delay * -- * 20ms..80ms", "lose {a} -- * 50%",
    "lose * -- * 20%", "lose {a} -> * 100%", "hold {a} -> *", "duplicate * -- * 30%", "limit {a} -> * 2kB/s",
    "reorder * -- * 30% within 30ms",
)  # fmt: skip
"""Faults beyond those of the twelve keys. Most leave a server running and in reach, and yet of little use."""
CHANGES = {
    **dict.fromkeys(("raft", "paxos"), ("members {a} {b} {c}", "members {a} {b} {c} {d}", "transfer {a}")),
    "ring": ring_claims.CHANGES,
    "broker": broker_claims.CHANGES,
}


def random_play(spec, seed, moves=8, observers=()):
    """The recording of a run with so many moves. Any fault may still be in force at its end."""
    chance = random.Random(f"play {seed}")
    session = Session(spec, seed, observers)
    session.run_until(FIRST_MOVE + chance.randrange(500 * MS))
    while moves:
        before = len(session.interventions)
        with suppress(BadInput, CannotNow):  # The screen would refuse it too.
            for command in random_move(chance, session):
                session.do(command)
        if len(session.interventions) > before:
            moves -= 1
            session.run_until(session.world.now + chance.randint(0, chance.choice(PAUSES) * MS))
    session.run_until(session.world.now + chance.randint(500 * MS, 3_000 * MS))
    return session.recording()


def random_move(chance, session):
    """The commands of one key or typed line. Raises CannotNow, and the session may still refuse a command."""
    servers = [name for name in session.world.names if name not in session.spec.clients]
    chance.shuffle(servers)
    down = [name for name in servers if not session.world.node(name).up]
    service = chance.choice(session.spec.services[:3]).name
    weights = {
        "fault": 4,
        "kill": 3,
        "repair": 3 if session.interventions else 0,
        "restart": len(down),
        "grow": (3 if down else 1) if len(servers) < MOST_SERVERS else 0,
        "consumers": 2 if takes_consumers(session) else 0,
        "load": 0.5,
    }
    match chance.choices(list(weights), list(weights.values()))[0]:
        case "fault":
            return [random_fault(chance, service, servers, session.spec.clients, subtle=chance.random() < 0.5)]
        case "kill":
            victims = servers[0], f"leader({service})", "controller(broker)", " ".join(servers)
            return [f"kill {chance.choices(victims, (10, 4, 1, 1))[0]}"]
        case "repair":
            return [chance.choice(("calm", "calm", "heal"))]
        case "restart":
            return [f"restart {down[0]}"]
        case "grow":
            return add_machine(session).commands
        case "consumers":
            return [chance.choice(("add consumer", "add consumer", "remove consumer", "kill c1", "kill c1 c2"))]
        case _:
            return [f"load {chance.choice((0.3, 1, 3))}"]


def random_fault(chance, service, servers, clients, subtle):
    """One command that is aimed at the first of five or more `servers`."""
    a, b, c, d, *others = servers
    rest = " ".join(others)
    clients = chance.sample(clients, len(clients))
    one, other = " ".join(clients[:1]), " ".join(clients[1:])
    if subtle and chance.random() < 0.6:
        fault = chance.choice((*SUBTLE, *CHANGES.get(service, ()) * 2))
        return fault.format(a=a, b=b, c=c, d=d, client=one, service=service)
    faults = [
        *[f"kill {a}"] * 3, f"kill {a} {b}", f"kill {a} {b} {c}", f"restart {a}", f"pause {a}", f"isolate {a}",
        f"partition {a} {b} | {c} {d} | {rest}", f"partition {a} {one} | {b} {c} {other} | {d} {rest}",
        f"partition {a} {b} {one} | {c} {d} {rest} {other}", f"partition {a} | {b} {c} {d} {rest}",
        f"cut {a} -> {b}", f"cut {a} -> {b} {c} {d} {rest}", f"cut {b} {c} {d} {rest} -> {a}", f"cut {a} -- {b}",
        f"cut {a} {b} -- {c} {d}", f"kill {clients[0]}", "heal", "restart all",
    ]  # fmt: skip
    if service == "ring":
        faults += ["add node n6", "add node n6", f"remove node {a}"]
    return chance.choice(faults)

"""Clusters as operators describe them to `--each-fault`, drawn by a seed. Sound and weak designs both occur."""

from __future__ import annotations

from random import Random

from playground.scripts.files.scenario import Scenario, script_scenario
from playground.scripts.files.single_fault import NO_FAULT, SingleFault, single_faults

SERVICES = ("broker", "raft", "ring")


def drawn_design(seed: int, most_nodes: int = 6) -> str:
    """A script without faults. Successive seeds take the `SERVICES` in turn."""
    random = Random(seed)
    service = SERVICES[seed % len(SERVICES)]
    nodes = random.randint(3, most_nodes)
    settings: dict[str, object] = {"services": f'["{service}"]', "nodes": nodes, "zones": random.choice([0, 0, 2, 3])}
    usual, rare = {"broker": _kafka, "raft": _etcd, "ring": _cassandra}[service](random, nodes)
    rare["workload.rate"] = random.choice([2, 5])
    if settings["zones"]:
        rare |= {"network.between_zones": "20ms", "client_zones": '["app1=a"]'}
    settings |= usual | {name: value for name, value in rare.items() if random.random() < 0.2}
    return "use production\n" + "".join(f"set {name}={value}\n" for name, value in settings.items())


def drawn_row(seed: int) -> tuple[Scenario, SingleFault]:
    """A design under one of its faults."""
    script = drawn_design(seed)
    spec = script_scenario(script, "t.chaos", "t.chaos", [NO_FAULT.setting]).spec
    fault = Random(f"fault {seed}").choice(single_faults(spec))
    return script_scenario(script, "t.chaos", "t.chaos", [fault.setting]), fault


Choices = tuple[dict[str, object], dict[str, object]]
"""The settings that every design states, and those that few do."""


def _kafka(random: Random, nodes: int) -> Choices:
    replicas = random.choice([1, 2, 2, 3, 3, 3])
    return {"default.replication.factor": replicas, "min.insync.replicas": random.randint(1, replicas)}, {
        "num.partitions": random.choice([1, 2, 12]),
        "offsets.topic.replication.factor": random.randint(1, 2),
        "controllers": random.randint(1, 2),
        "separate_controllers": str(nodes >= 3 + replicas).lower(),
        "acks": random.choice(["1", "all"]),
        "broker.session.timeout.ms": random.choice([6_000, 18_000]),
        "request.timeout.ms": 10_000,
    }


def _etcd(random: Random, nodes: int) -> Choices:
    return {}, {"election-timeout": random.choice([500, 2_500]), "pre-vote": "false"}


def _cassandra(random: Random, nodes: int) -> Choices:
    write, read = random.choices(["ONE", "QUORUM", "ALL"], [1, 4, 1], k=2)
    usual = {"replication_factor": random.choice([2, 3, 3]), "write_consistency": write, "read_consistency": read}
    return usual, {"hinted_handoff_enabled": "false", "phi_convict_threshold": 5, "num_tokens": 4}

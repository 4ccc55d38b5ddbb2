"""Tests what a record blames for a consumer group's lag, skipped records and duplicates, by running without it."""

from random import Random

from helpers.true_reports import faults_by_nodes
from playground.health.backlog import NEVER_READ, READ_TWICE
from playground.record.incidents.group_record import GroupIncidentKind
from playground.runner.leaving_out import Rerun

MUCH_SMALLER = 0.25
SERVERS = ("n1", "n2", "n3", "n4", "n5")
METRICS = {
    GroupIncidentKind.LAG: "unread_for",
    GroupIncidentKind.SKIPPED: NEVER_READ,
    GroupIncidentKind.DUPLICATES: READ_TWICE,
}
"""The metric that adds up each kind of incident. `true_reports` tests the causes of outages."""


def incidents_by_metric(run):
    """By service and metric: the incidents of its consumer groups."""
    found = {}
    for service, record in run.with_overview(run.result()).incidents.items():
        for incident in record.of_groups:
            if incident.kind in METRICS:
                found.setdefault((service, METRICS[incident.kind]), []).append(incident)
    return found


def blamed_faults(incident, faults):
    """The faults of the nodes that the incident's cause names, or else its trigger."""
    if cause := incident.wait and incident.wait.why:
        nodes = {name for missing in cause.missing for name in (missing.node, *missing.peers)}
        return {span for span, targets in faults.items() if targets & nodes}
    return {span for span in faults if incident.trigger and span.place == incident.trigger.fault.place}


def causes_of(incidents):
    return {incident.wait.cause if incident.wait else incident.cause for incident in incidents}


def surviving_harm(run):
    """The services and metrics whose harm stays without the blamed faults, although no other fault takes their place.

    Another has taken it if what stays has other causes. It must then go once all faults are left out.
    """
    faults = faults_by_nodes(run)
    for (service, metric), incidents in incidents_by_metric(run).items():
        blamed = {span for incident in incidents for span in blamed_faults(incident, faults)}
        if not blamed:
            continue
        limit = MUCH_SMALLER * size_of(run, service, metric)
        again, _ = Rerun.of(run, tuple(blamed)).play()
        if size_of(again, service, metric) <= limit:
            continue
        has_same_cause = causes_of(incidents) & causes_of(incidents_by_metric(again).get((service, metric), ()))
        if has_same_cause or size_of(Rerun.of(run, tuple(faults)).play()[0], service, metric) > limit:
            yield service, metric


def size_of(run, service, metric):
    return getattr(run.figures(service)[service], metric) or 0


def random_script(seed):
    """One service, and up to three faults on named nodes that last until the end."""
    rng = Random(seed)
    service = ("broker", "raft", "ring")[seed % 3]
    nodes = rng.sample(SERVERS, len(SERVERS))
    lines = [f'set services=["{service}"]', *["set ring.sloppy_quorum=false"] * (service == "ring")]
    for _ in range(rng.randint(1, 3)):
        node = nodes.pop()
        faults = [
            f"kill {node}",
            f"kill {node}",
            f"pause {node}",
            f"isolate {node}",
            f"cut {node} {nodes[0]}",
            f"slow-node {node} 50ms",
            f"disk {node} slow 300ms",
            f"disk {node} full",
            f"lose {node} -- * 50%",
            f"slow {node} -- * 300ms",
            f"skew {node} +5s",
        ]
        lines += [rng.choice(faults), f"wait {rng.choice((0, 300, 1200))}ms"]
    return "\n".join((*lines, "wait 3s\n"))


WEAK = {
    "ring": (
        ["", "ring.conflicts=last_write_wins"],
        ["partition n1 n2 | n3 n4 n5", "kill n1 n2 n3", "skew app1 -2s", "kill n2 n4 for 1s"],
    ),
    "broker": (
        [
            "broker.client.acks=1",
            "broker.unclean_leader_election_enable=true",
            "broker.client.enable_idempotence=false",
        ],
        ["isolate n1 for 1500ms", "isolate n4 for 1500ms", "lose n2 -- * 30% for 1s", "kill n3"],
    ),
    "raft": (["raft.reads=local", "raft.client.sessions=false"], ["isolate leader for 1s", "lose * -- * 20% for 1s"]),
}
"""By service: settings that give up a guarantee, and faults that can show it."""


def random_weak_script(seed):
    """One service with one or two weak settings, and two faults."""
    rng = Random(seed)
    service = list(WEAK)[seed % len(WEAK)]
    settings, faults = WEAK[service]
    chosen = [f"set {setting}" for setting in rng.sample(settings, rng.randint(1, 2)) if setting]
    return "\n".join((f'set services=["{service}"]', *chosen, *rng.sample(faults, 2), "wait 1s\n"))

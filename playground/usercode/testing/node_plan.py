"""The plan for a class or a Maelstrom program. Nothing runs here, and no file is read."""

from collections.abc import Mapping

from msgspec.structs import replace

from algorithms.maelstrom.protocol import INDEPENDENT
from playground.checks import Evidence, Remark, heard
from playground.experiments import SIZES
from playground.usercode.testing.observations import NodeObservations
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.sources import NodeSyntax

OF_A_CLASS = "partition+network+pause"
OF_A_PROGRAM = "partition+lose+delay+reorder+pause"
"""Maelstrom's network keeps no order. But it never delivers a message twice, so a program need not expect that."""
STATED_BY = {
    "nodes": ("nodes",),
    "network": ("latency", "server_latency"),
    "disk": (),
    "workload": ("rate", "concurrency", "keys", "read", "write", "cas"),
}
"""What full simulations vary, unless `--with` has one of these keys."""
OF_THE_LOAD = ("concurrency", "rate", "messages_per_operation", "median_latency", "max_latency")
"""The keys that set the load, and the goals that depend on it."""
CLIENTS_PER_SERVER = 3
MOST_CLIENTS = 15
USUAL_RATE = 60
"""Requests a second in real time."""
RATES = {"broadcast": 30, "g-set": 30}
"""The rates of workloads that get fewer requests, because a read of a set grows with every write."""
EASIER_VARIANTS = {
    "g-counter": ("the counter is assumed to be grow-only", "--workload pn-counter"),
    "txn-rw-register": (
        "transactions are checked only for read committed isolation",
        "--with consistency=serializable",
    ),
}
"""By workload: what we assume, because no dry run can tell it from a harder exercise with the same requests."""


def plan_node(stated: Mapping[str, str], syntax: NodeSyntax, seen: NodeObservations) -> Plan:
    """`stated` has the user's flags, as the keys and values of `--with`."""
    plan = Plan()
    if seen.workload in EASIER_VARIANTS and not {"workload", "consistency"} & {*stated, *seen.declared}:
        plan = plan.choosing(
            Choice("workload", "no workload was specified", *EASIER_VARIANTS[seen.workload], narrows=True)
        )
    if seen.workload == "lin-kv" and "cas" not in stated and _lacks_cas(syntax, seen):
        choice = Choice(
            "cas", "the code does not implement cas", "clients only read and write", "--with cas=0.2", narrows=True
        )
        plan = plan.choosing(choice, cas="0")
    if "nodes" not in stated and _is_for_one_server(syntax, seen):
        reason = "the code never sends a message to another server, and its path names a single-server exercise"
        choice = Choice("nodes", reason, "it is tested on one server", f"--nodes {min(SIZES)}", narrows=True)
        plan = plan.choosing(choice, nodes="1")
        seen = seen._replace(servers=1)
    else:
        plan = _with_servers(plan, stated, syntax, seen)
    if seen.is_real_time and seen.workload != "election" and stated.keys().isdisjoint(OF_THE_LOAD):
        reason = "the schedule search is not available to overlap requests in real time"
        what = "each server gets several clients"
        clients = min(CLIENTS_PER_SERVER * seen.servers, max(MOST_CLIENTS, seen.servers))
        choice = Choice("load", reason, what, f"--with concurrency={seen.servers}")
        plan = plan.choosing(choice, concurrency=str(clients), rate=str(RATES.get(seen.workload, USUAL_RATE)))
    return plan if "faults" in stated else _with_faults(plan, stated, seen, seen.saves or syntax.saves)


def _lacks_cas(syntax: NodeSyntax, seen: NodeObservations) -> bool:
    """A handler whose name is misspelt must still get its requests, so that the mistake shows."""
    return not seen.serves_cas and (not syntax.may_have_cas or (syntax.names_cas and seen.refuses_cas))


def _is_for_one_server(syntax: NodeSyntax, seen: NodeObservations) -> bool:
    """No run can tell such code from one that has forgotten to replicate, so here its name decides."""
    is_apart = not seen.talks and seen.servers > 1 and seen.workload not in INDEPENDENT
    return syntax.is_named_for_one and is_apart and seen.serves


def _with_servers(plan: Plan, stated: Mapping[str, str], syntax: NodeSyntax, seen: NodeObservations) -> Plan:
    if "nodes" not in stated and seen.needs_its_size:
        reason = f"the code crashes on {min(SIZES)} servers"
        what = f"it is tested on {seen.servers}"
        choice = Choice("nodes", reason, what, f"--nodes {min(SIZES)}", narrows=True)
        plan = plan.choosing(choice, nodes=str(seen.servers))
    elif "nodes" not in stated:
        plan = replace(plan, sizes=SIZES)
    if seen.talks or seen.servers == 1 or seen.workload in INDEPENDENT:
        return plan
    needed = heard(0, 0, is_needed=True)
    if seen.serves:
        fact = "the code never sends a message to another server"
        needed = replace(needed, if_never=Remark("apart", fact, "if it is meant for a single server, add --nodes 1"))
        what = "it may be meant for a single server, but it is tested on several"
        plan = plan.choosing(Choice("nodes", fact, what, "--nodes 1", suspect_in="several-servers"))
    if seen.serves and plan.sizes:
        plan = replace(plan, alone=plan_node({**stated, "nodes": "1"}, syntax, seen._replace(servers=1)))
    return replace(plan, evidence=Evidence(seen=(needed,)))


def _with_faults(plan: Plan, stated: Mapping[str, str], seen: NodeObservations, saves: bool) -> Plan:
    """Any server must bear a network that loses, delays and reorders messages, and its own pauses.

    Only one that saves state can be expected to bear a crash. Nothing tells whether it relies on clocks, or handles the
    errors of a disk.
    """
    if "faults" in seen.declared:
        reason = "the class declares its faults"
        return plan.choosing(
            Choice("faults", reason, "no other faults are injected", "--with faults=all", narrows=True)
        )
    faults = OF_A_CLASS if seen.is_class else OF_A_PROGRAM
    widest = f"--with faults={faults}+crash"
    if seen.has_goals:  # Other faults would excuse it from them. And no partition can hit a single server.
        faults = "partition" if seen.servers > 1 and seen.must_be_available else "none"
        kinds = ["partitions"] if faults == "partition" else []
        if saves:
            kinds.append("restarts")
        reason = "the code must stay available" if seen.must_be_available else "the code has performance goals"
        what = f"only {' and '.join(kinds)} are injected" if kinds else "no faults are injected"
        plan = plan.choosing(Choice("faults", reason, what, widest, narrows=True), faults=faults)
        # The schedule search checks no goals, so it can have the restarts.
        return replace(plan.choosing(_crashes(faults)), search_faults=f"{faults}+crash") if saves else plan
    varied = _varied({**stated, **plan.settings}, seen.workload, saves)
    if saves:
        return plan.choosing(_crashes(faults), faults=f"{faults}+crash", **varied)
    reason = "the code saves no state" if seen.is_class else "the code syncs no files"
    return plan.choosing(
        Choice("faults", reason, "restarts are not tested", widest, narrows=True), faults=faults, **varied
    )


def _crashes(other_faults: str) -> Choice:
    flag = f"--with faults={other_faults}"
    return Choice("faults", "the code saves state", "it is also tested with restarts", flag, suspect_in="restart")


def _varied(fixed: Mapping[str, str], workload: str, saves: bool) -> dict[str, str]:
    """The setting `vary`. Other workloads than `lin-kv` have rules for their clients, such as one request at a time."""
    fits = {"workload": workload == "lin-kv", "disk": saves}
    varied = [part for part, keys in STATED_BY.items() if fixed.keys().isdisjoint(keys) and fits.get(part, True)]
    if "vary" in fixed or not varied:
        return {}
    return {"vary": "all" if len(varied) == len(STATED_BY) else "+".join(varied)}

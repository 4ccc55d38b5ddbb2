"""Settings and workloads that reach more of groups and transactions. Only the profiles with sequences draw them."""

from collections.abc import Iterator

from playground.system_api import write_list
from playground.systems.broker.workload import BrokerWorkload

RARE = (("initial_producer_epoch=32760",),)
"""A transactional id soon runs out of epochs."""
SMALL = (
    # Commits follow each other closely, so that they meet rebalances, elections and late copies of each other.
    ("", "client.auto_commit_interval=30ms"),
    (
        "",
        "",
        "",
        *(f"client.partition_assignment_strategy={strategy}" for strategy in ("range", "round_robin", "sticky")),
    ),
)
PROCESSORS = "polling-transactors"
"""The group of the clients whose transactions poll."""


def of_workload(service: str, workload: BrokerWorkload, clients: tuple[str, ...]) -> Iterator[str]:
    """Consumers that take time for each record, and transactions that stay open or consume the topic."""
    table = f"workload.{service}"
    rate = workload.rate * len(workload.clients or clients)
    # One consumer must keep up even when other variations double the rate and send six records at once.
    if workload.kind == "open" and rate <= 30 and max(workload.batch, workload.records) <= 6:
        yield f"{service}.client.process_time=2ms"
    if workload.transactors:
        yield from (f"{table}.stepwise={percent}" for percent in (50, 80))
    if not workload.transactors or workload.poll or not workload.until:
        return  # Only the end of the workload lets such consumers read what is left.
    others = [client for client in workload.clients or clients if client not in workload.transactors]
    yield _processors(service, workload, workload.transactors)
    if len(others) > 1:
        members = (*workload.transactors, others[-1])
        second = f"{table}.transactors={write_list(members)} {service}.client.{others[-1]}.transactional_id=rival"
        yield f"{second} {_processors(service, workload, members)}"


def _processors(service: str, workload: BrokerWorkload, members: tuple[str, ...]) -> str:
    """These clients consume, process and produce as one group, which they join again after a restart.

    In a stepwise transaction the consumer would poll by itself, and leave no input for the others.
    """
    settings = f"group_id={PROCESSORS}", f"subscribe={write_list((workload.topic,))}", "enable_auto_commit=false"
    own = (f"{service}.client.{member}.{setting}" for member in members for setting in settings)
    return " ".join((f"workload.{service}.poll=true", f"workload.{service}.stepwise=0", *own))

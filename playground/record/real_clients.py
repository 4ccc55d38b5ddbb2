"""The part of a report that says what each real client has gone through.

A stall lasts from a request to the next success of its type on its partition, even if the client gave up in between.
For a client that was sending steadily, it counts from the fault. A ZooKeeper client also stalls while no server takes
its session. Long polls and Kafka's group requests are left out. A fetch names no group, so skipped and repeated offsets
are not counted if one client id reads a partition for two groups.
"""

from algorithms.machine import Record, counted
from playground.io import write_duration


class ClientReport(Record, frozen=True):
    """`longest_stall` is in microseconds. The fields after it are counted for clients of a log only."""

    service: str
    client: str
    requests: int
    failures: int
    retries: int
    broken_connections: int
    longest_stall: int
    duplicates: int = 0
    rebalances: int = 0
    skipped: int = 0
    read_twice: int = 0
    assigned: int = 0
    """The last three are for members of a group whose coordinator assigns the partitions."""
    revoked: int = 0
    expulsions: int = 0

    def __str__(self) -> str:
        facts = (
            (self.failures, f"{self.failures:,} failed"),
            (self.retries, f"{self.retries:,} {'retry' if self.retries == 1 else 'retries'}"),
            (self.broken_connections, counted(self.broken_connections, "broken connection")),
            (self.duplicates, f"{counted(self.duplicates, 'duplicate')} written"),
            (self.rebalances, counted(self.rebalances, "rebalance")),
            (self.assigned, f"{counted(self.assigned, 'partition')} assigned"),
            (self.revoked, f"{self.revoked:,} revoked"),
            (self.expulsions, f"{counted(self.expulsions, 'expulsion')} from its group"),
            (self.skipped, f"{counted(self.skipped, 'record')} skipped"),
            (self.read_twice, f"{counted(self.read_twice, 'record')} fetched twice"),
            (self.longest_stall >= 1_000, f"longest stall {write_duration(self.longest_stall // 1_000 * 1_000)}"),
        )
        told = (counted(self.requests, "request"), *(text for number, text in facts if number))
        return f"{self.client} on {self.service}: {', '.join(told)}"

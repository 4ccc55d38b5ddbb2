"""Narrating a purge takes work for its own keys, and not for all that were purged before."""

import pytest

from algorithms.ring.storage import Tombstones
from playground import open_cluster, run_simulated

SETTINGS = {
    "services": ["cassandra"],
    "nodes": 3,
    "traffic": 40,
    "gc_grace_seconds": 2,
    "workload": {"ring": {"keys": 100_000, "skew": 0, "delete": 4}},
}


@pytest.mark.slow
def test_the_record_of_each_purged_key_is_read_only_a_few_times(monkeypatch):
    class CountedRecords(dict):
        reads = 0

        def get(self, key, default=None):
            CountedRecords.reads += key in self
            return super().get(key, default)

        def items(self):
            CountedRecords.reads += len(self)
            return super().items()

    create = Tombstones.__init__

    def create_counted(tombstones):
        create(tombstones)
        tombstones._forgotten = CountedRecords()

    monkeypatch.setattr(Tombstones, "__init__", create_counted)

    async def main():
        async with open_cluster("production", **SETTINGS) as cluster:
            events = cluster.events()
            await cluster.sleep(15)
            events.drain()
            return sum(len(cluster.machine(name, "ring").state.tombstones._forgotten) for name in cluster.nodes)

    purged = run_simulated(main)
    assert purged > 100
    assert purged <= CountedRecords.reads <= 2 * purged

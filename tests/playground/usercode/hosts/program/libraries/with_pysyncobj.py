"""A replicated counter, whose library has a thread of its own."""

import sys
import time

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated


class Counter(SyncObj):
    def __init__(self, own, others):
        super().__init__(own, others, SyncObjConf(connectionRetryTime=1, connectionTimeout=2))
        self.value = 0

    @replicated
    def add(self):
        self.value += 1


node, nodes = sys.argv[1], sys.argv[2].split(",")
counter = Counter(f"{node}:4321", [f"{each}:4321" for each in nodes if each != node])
while True:
    time.sleep(0.5)
    try:
        counter.add(sync=True, timeout=1)
        print("done")
    except SyncObjException as error:
        print(repr(error))

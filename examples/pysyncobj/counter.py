"""A replicated counter on PySyncObj, with its journal on the disk. Arguments: the own node, and all nodes."""

import sys
import time

from pysyncobj import SyncObj, SyncObjConf, SyncObjException, replicated


class Counter(SyncObj):
    def __init__(self, own, others):
        super().__init__(own, others, SyncObjConf(journalFile="journal"))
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
    except SyncObjException as error:
        print(repr(error))

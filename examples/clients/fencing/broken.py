"""Two workers each add one to a counter under a ZooKeeper lock. The storage trusts every writer."""

import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from kazoo.client import KazooClient

RETRY = {"max_tries": -1, "max_delay": 0.2}


class Storage:
    """Stands for a database. It knows nothing of the lock."""

    def __init__(self):
        self.value = 0

    def read(self):
        return self.value

    def write(self, value):
        self.value = value


def add_one(storage):
    client = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=1, connection_retry=RETRY, command_retry=RETRY)
    client.start(timeout=120)
    with client.Lock("/counter"):
        value = storage.read()
        time.sleep(4)  # The work takes a while. The session may expire meanwhile, and the lock with it.
        storage.write(value + 1)
    client.stop()
    client.close()


storage = Storage()
with ThreadPoolExecutor() as workers:
    list(workers.map(add_one, [storage, storage]))
if storage.value != 2:
    sys.exit(f"Two workers added one each, and the counter is {storage.value}.")
print("The counter is 2.")

"""Two workers each add one to a counter under a ZooKeeper lock. The storage refuses a holder that was succeeded."""

import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from kazoo.client import KazooClient

RETRY = {"max_tries": -1, "max_delay": 0.2}


class Storage:
    """Stands for a database. It knows nothing of the lock, but remembers the highest token that it has seen."""

    def __init__(self):
        self.value, self.newest_token, self.mutex = 0, -1, threading.Lock()

    def read(self, token):
        with self.mutex:
            self.newest_token = max(self.newest_token, token)
            return self.value

    def write(self, value, token):
        with self.mutex:
            if token < self.newest_token:
                return False
            self.value = value
            return True


def add_one(storage):
    client = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=1, connection_retry=RETRY, command_retry=RETRY)
    client.start(timeout=120)
    is_written = False
    while not is_written:
        lock = client.Lock("/counter")
        with lock:
            token = int(lock.node[-10:])  # The number of the lock's znode grows with each holder.
            value = storage.read(token)
            time.sleep(4)  # The work takes a while. The session may expire meanwhile, and the lock with it.
            is_written = storage.write(value + 1, token)
    client.stop()
    client.close()


storage = Storage()
with ThreadPoolExecutor() as workers:
    list(workers.map(add_one, [storage, storage]))
if storage.value != 2:
    sys.exit(f"Two workers added one each, and the counter is {storage.value}.")
print("The counter is 2.")

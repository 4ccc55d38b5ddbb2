"""Numbers invoices under a ZooKeeper lock. Each write shows its fencing token, so a former holder is refused.

playground test invoices_fixed.py invoices_fixed.py --processed 'issued (\\d+)' --exactly-once
"""

import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.handlers.threading import KazooTimeoutError


def issue(zk):
    lock = zk.Lock("/lock")
    with lock:
        number = int(zk.get("/last")[0] or 0) + 1
        time.sleep(0.3)  # It renders the invoice.
        write = zk.transaction()
        write.check(f"/lock/{lock.node}", 0)  # This node is the token: it disappears when the lock is lost.
        write.set_data("/last", str(number).encode())
        for result in write.commit():
            if isinstance(result, Exception):
                raise result
        print("issued", number)


def main():
    issued = 0
    while issued < 4:
        zk = KazooClient("localhost:2181,localhost:2182,localhost:2183", timeout=3, command_retry={"max_tries": -1})
        try:
            zk.start()
            zk.ensure_path("/last")
            while issued < 4:
                issue(zk)
                issued += 1
        except (KazooException, KazooTimeoutError) as error:
            print("starting again after", type(error).__name__)
        finally:
            zk.stop()


main()

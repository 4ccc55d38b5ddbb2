"""Keeps accepted mails in a file until they are sent. It accepts a mail only when the disk has it.

playground test outbox_fixed.py
"""

import os
import time
import uuid

from cluster_playground import promises


def accept(mail):
    with open("outbox.txt", "a") as file:
        file.write(f"\n{mail}\n")  # The first line break ends a line that a power loss has torn.
        file.flush()
        os.fsync(file.fileno())
    folder = os.open(".", os.O_RDONLY)  # The name of a new file is in its folder.
    os.fsync(folder)
    os.close(folder)
    promises.acknowledged(mail)


def send_all():
    if os.path.exists("outbox.txt"):
        with open("outbox.txt") as file:
            for mail in file.read().split():
                time.sleep(0.01)
                promises.processed(mail)
        os.remove("outbox.txt")


send_all()
for _ in range(3):
    for _ in range(4):
        accept(f"mail-{uuid.uuid4().hex[:8]}")
        time.sleep(0.1)
    send_all()

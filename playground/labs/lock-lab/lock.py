"""Lab 6: A lock client. README.md has the task."""

from playground import Node


class Lock(Node):
    workload = "lock"
    faults = "partition"

    def on_acquire(self, message):
        """Take the lock for message["src"] and reply with a token, or fail with the code 22."""

    def on_release(self, message):
        """Free the lock if message["src"] holds it, and reply."""

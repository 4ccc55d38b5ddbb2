"""Lab 4: A counter. README.md has the task."""

from playground import Node


class Counter(Node):
    workload = "g-counter"
    faults = "partition"

    def on_start(self):
        """Set up your state. self.name is this server, and self.peers are the others."""

    def on_add(self, message):
        """Count message["delta"] and reply."""

    def on_read(self, message):
        """Reply with the sum, as far as this server knows it."""

    def on_timer(self, name):
        """Called when a timer runs out that you set with self.set_timer(name, seconds)."""

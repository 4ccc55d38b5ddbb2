"""Lab 2: Unique ids. README.md has the task."""

from playground import Node


class UniqueIds(Node):
    workload = "unique-ids"
    faults = "partition"

    def on_start(self):
        """Set up your state. self.name is this server, and self.peers are the others."""

    def on_generate(self, message):
        """Reply with a new id."""

"""Lab 1: Echo. README.md has the task."""

from playground import Node


class Echo(Node):
    workload = "echo"
    faults = "partition"

    def on_echo(self, message):
        """The text is message["echo"]. Answer with self.reply(message, FIELD=VALUE)."""

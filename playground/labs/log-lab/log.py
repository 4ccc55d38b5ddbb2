"""Lab 5: A log. README.md has the task."""

from playground import Node


class Log(Node):
    workload = "kafka"
    faults = "none"

    def on_start(self):
        """Set up your state. self.name is this server, and self.peers are the others."""

    def on_send(self, message):
        """Append message["msg"] to the log message["key"], and reply with its offset."""

    def on_poll(self, message):
        """Reply with the pairs [offset, message] of each log, from the offset that is asked for."""

    def on_commit_offsets(self, message):
        """Remember how far each log has been processed, and reply."""

    def on_list_committed_offsets(self, message):
        """Reply with the committed offsets of those keys that have one."""

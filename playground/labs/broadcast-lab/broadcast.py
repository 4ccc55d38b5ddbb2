"""Lab 3: Broadcast. README.md has the task."""

from playground import Node


class Broadcast(Node):
    workload = "broadcast"
    faults = "partition"

    def on_start(self):
        """Set up your state. self.name is this server, and self.peers are the others."""

    def on_broadcast(self, message):
        """Keep message["message"] and reply. self.send(peer, "gossip", ...) calls on_gossip of the peer."""

    def on_read(self, message):
        """Reply with all the messages that this server has."""

    def on_timer(self, name):
        """Called when a timer runs out that you set with self.set_timer(name, seconds)."""

"""Lab 9: Paxos. README.md has the task."""

from playground import Node


def init():
    return None


def step(chosen, op):
    """The first proposal is chosen, and every proposal is answered with it."""
    chosen = op.value if chosen is None else chosen
    return op.unknown or op.result == chosen, chosen


class Paxos(Node):
    workload = {"propose": {"value": int}}
    model = init, step

    def on_start(self):
        self.accepted = {}  # By slot: [ballot, value].

    def on_propose(self, message):
        """Get a value chosen in slot 0, and then reply with that value. It may be another than message["value"]."""

    def on_append(self, message):
        """Part 3: get message["value"] chosen in some slot, and then reply with that slot."""

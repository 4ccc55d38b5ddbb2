"""Lab 8: Consistent hashing. README.md has the task."""

from hashlib import sha256

from playground import Node


def position(text):
    """A place on the ring. Python's own hash() differs from server to server."""
    return int.from_bytes(sha256(str(text).encode()).digest()[:8])


class Ring(Node):
    workload = "lin-kv"

    def on_start(self):
        self.store = {}  # The keys that this server holds, with their values.

    def on_members_changed(self, members, epoch):
        """Called with epoch 0 right after on_start, and in part 2 whenever a server has joined or left."""

    def on_read(self, message):
        """Reply with the value of message["key"], or pass the request on to the key's home."""

    def on_write(self, message):
        """Store message["value"] under message["key"] and reply, or pass the request on."""

    def on_cas(self, message):
        """If the key has the value message["from"], store message["to"] and reply. Otherwise fail with the code 22."""

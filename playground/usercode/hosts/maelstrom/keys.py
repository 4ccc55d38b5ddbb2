"""The keys that the clients of transactions and logs are using, and when they leave one for a new one."""

from playground.usercode.hosts.maelstrom.settings import MaelstromSettings

KEY_LIFE = 2_000_000
"""Unless a setting says otherwise, transactions move on by one key after this time (us)."""


class ActiveKeys:
    """A fixed number of slots, each with its current key. All clients share them, so that they work on the same keys.

    With `max_writes_per_key`, a key is retired by its writes, as in Maelstrom. If time retired it, the keys of a slow
    server would get too few writes to show its bugs.
    """

    def __init__(self, settings: MaelstromSettings) -> None:
        self._most = settings.max_writes_per_key
        self._life = settings.key_life or (0 if settings.workload == "kafka" else KEY_LIFE)
        self._writes: dict[int, int] = {}
        """By slot: the writes to all its keys."""

    def key(self, slot: int, slots: int, now: int) -> int:
        """The key in this slot at local time `now` (us)."""
        if self._most:
            return slot + slots * (self._writes.get(slot, 0) // self._most)
        return slot + (now // self._life if self._life else 0)

    def key_to_write(self, slot: int, slots: int, now: int) -> int:
        """The key to write. The write is counted."""
        key = self.key(slot, slots, now)
        self._writes[slot] = self._writes.get(slot, 0) + 1
        return key

    def is_retired(self, key: int, slots: int, now: int) -> bool:
        """Whether a later key has taken its place."""
        return key < self.key(key % slots if self._most else 0, slots, now)

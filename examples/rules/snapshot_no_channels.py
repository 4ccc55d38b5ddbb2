"""The snapshot with a bug: money that is under way is not recorded."""

from snapshot import Bank


class NoChannels(Bank):
    def record_under_way(self, amount):
        pass

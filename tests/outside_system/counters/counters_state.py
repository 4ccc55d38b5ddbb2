"""What the counters look like now."""

from playground.plugin import Health, ServiceState, Status


class CounterState(ServiceState):
    title = "the counters"

    @property
    def status(self):
        if missing := self.servers.missing(self.servers.names):
            sentence = f"{self.servers.absence(missing)}, so some counters are unavailable."
            return Status(Health.DEGRADED, "a shard is missing", sentence)
        return Status(Health.OK, "healthy", "Every counter is available.")

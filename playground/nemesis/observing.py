"""The part of a schedule of random faults that the script which runs it can see."""

from playground.cluster import Session


class ObservingFaults:
    """The base of random faults that look at the cluster. Their script sets `session`."""

    session: Session
    core: tuple[str, ...] = ()
    """The servers that it has left healthy in the end, while the others stayed broken."""
    core_time = range(0)
    """When that was (us)."""
    used_its_budget: bool | None = None
    """Whether as many servers were out at once as the system can do without; None if it had no means to try."""

"""Counts whether real clients get anything to work on. A request that finds nothing succeeds, but is no work."""

from dataclasses import dataclass, field


@dataclass
class Intake:
    """What the clients of one gateway have asked for and got. None of it affects the run."""

    poll: str = ""
    """The kind of their last request for a job, such as BLPOP."""
    has_job: bool = False
    """Whether such a request has ever brought one."""
    empty_read: str = ""
    """The kind of their last other read that has found nothing."""
    has_data: bool = False
    """Whether they have read or written anything besides jobs."""
    topics: set[str] = field(default_factory=set)
    """The topics from which they have tried to fetch."""

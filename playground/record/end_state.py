"""The state of a service's servers at a run's last step, before the final checks clear all faults."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from playground.health import Leadership, SummaryValue

UP = "up"
"""The state of a member that runs and can reach the majority."""


class EndState(NamedTuple):
    """The leaders and members of one service at the last step, with what the service has done until then."""

    members: Mapping[str, str]
    """The state of each server: `UP`, or why it is missing, such as "down"."""
    voters: Sequence[str]
    """The servers that count in a quorum; empty if the service needs none."""
    progress: Mapping[str, int]
    """The commit index of each server that is running or paused."""
    leader_noun: str
    """The word for the service's leader, such as "controller"; empty if the system has no leader."""
    leader: str
    """The leader that can commit; empty if there is none."""
    leaderships: Sequence[Leadership]
    """The latest changes of the leader, including the times without one."""
    elected: Sequence[Leadership]
    """The first leadership of each term."""
    has_shard_leaders: bool
    has_consumers: bool
    """Whether the system has consumer groups, even if this run has none."""
    recovery: Mapping[str, int]
    """The work of recovery, by kind. Unlike `ServiceFigures.recovery`, it excludes the final checks."""
    recovery_finished_at: Mapping[str, int]
    """See `RecoveryWork.finished_at`."""
    recovery_pending: Mapping[str, int]
    """The work that is still waiting on running servers, by kind."""
    own_rows: Sequence[SummaryValue]
    """The rows that the system adds to a report's summary."""

    def leader_at(self, at: int) -> str:
        """Return the leader just before the commands of the instant `at`; empty if there was none."""
        leader = ""
        for leadership in self.leaderships:
            if leadership.since < at or (leadership.since == at and leadership.node):
                leader = leadership.node
        return leader

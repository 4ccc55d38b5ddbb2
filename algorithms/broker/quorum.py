"""The metadata quorum: a Raft group whose state machine is the image (KIP-595).

The image changes only when a record is committed. The first `controllers` nodes vote; the others are learners.
"""

from __future__ import annotations

import msgspec

from algorithms.broker.image import Contents as ImageContents
from algorithms.broker.image import Image
from algorithms.broker.messages import MetadataQuorum
from algorithms.broker.metadata import MetadataRecords
from algorithms.broker.settings import BrokerSettings
from algorithms.embedding import Inner
from algorithms.machine import Effect, Record
from algorithms.raft.machine import RaftMachine
from algorithms.raft.messages import AdmitLearner, Configuration
from algorithms.raft.settings import RaftSettings
from algorithms.replicated.messages import TransferLeadership
from algorithms.replicated.state_machine import Contents, StateMachine


class MetadataMachine(StateMachine):
    """Applies records to the image."""

    def __init__(self, image: Image) -> None:
        super().__init__(max_sessions=1)
        self.image = image

    def carry(self, record: Record, index: int) -> None:
        assert isinstance(record, MetadataRecords), f"the metadata log holds {record}"
        for change in record.records:
            self.image.apply(change, index)

    def contents(self) -> Contents:
        return Contents(carried=msgspec.json.encode(self.image.contents()).decode("latin-1"))

    def restore(self, contents: Contents) -> None:
        self.image.restore(msgspec.json.decode(contents.carried.encode("latin-1"), type=ImageContents))


def admit(quorum: Inner, broker: str, now: int) -> list[Effect]:
    """Admit a new node as a learner, so that it receives the metadata."""
    effects, _ = quorum.ask(AdmitLearner(broker), now)
    return effects


def hand_over(quorum: Inner, broker: str, now: int) -> list[Effect]:
    """Transfer the leadership, and with it the active controller's role, to another voter."""
    effects, _ = quorum.ask(TransferLeadership(0, broker), now)
    return effects


def announce_commit(quorum: Inner, now: int) -> list[Effect]:
    """Tell the other nodes what is committed without waiting for the next heartbeat. KRaft answers their fetches."""
    return quorum.on_timer(f"{quorum.prefix}heartbeat", now)


def metadata_quorum(name: str, nodes: tuple[str, ...], settings: BrokerSettings, image: Image) -> Inner:
    machine = RaftMachine(name, first_configuration(nodes, settings), raft_settings(settings), MetadataMachine(image))
    return Inner("metadata", machine, MetadataQuorum)


def first_configuration(nodes: tuple[str, ...], settings: BrokerSettings) -> Configuration:
    voters = settings.voters(nodes)
    learners = nodes[settings.controllers :]
    return Configuration(tuple(sorted(voters)), (), tuple(sorted(learners)))


def raft_settings(settings: BrokerSettings) -> RaftSettings:
    return RaftSettings(
        election_timeout_shortest=settings.controller_election_timeout_shortest,
        election_timeout_longest=settings.controller_election_timeout_longest,
        heartbeat_interval=settings.controller_heartbeat_interval,
        snapshot_after=settings.metadata_snapshot_after,
    )

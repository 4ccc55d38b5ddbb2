"""Everything one broker knows, and the few verbs by which it acts on the world.

Everything a rule reads or writes is here. Logs, checkpoints and the metadata quorum are on disk as well; the
rest starts empty at each boot.
"""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from algorithms.broker.changes import Changes
from algorithms.broker.errors import Error
from algorithms.broker.groups.group import Groups
from algorithms.broker.image import Image
from algorithms.broker.messages import (
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest,
    ControllerRequest,
    FetchRequest,
    Response,
)
from algorithms.broker.quorum import metadata_quorum
from algorithms.broker.quota import Quota
from algorithms.broker.replica import Attempt, Completion, Fetcher, Replica, WaitingMarkers, WaitingProduce
from algorithms.broker.settings import BrokerSettings
from algorithms.broker.topics import TopicPartition
from algorithms.broker.transactions.transaction import Transactions
from algorithms.lives import Uptime
from algorithms.machine import CancelTimer, Effect, Explaining, Record, Send, SetTimer
from algorithms.raft.machine import RaftMachine
from algorithms.raft.state import State as RaftState

CONTROLLER_TIMEOUT = 300_000
"""How long the controller may take to answer a broker before the request is repeated (us)."""


class Parked(Record, frozen=True):
    """A fetch that waits for something new."""

    source: str
    request: FetchRequest


class Controller:
    """What only the active controller has; it ends with the Raft term."""

    __slots__ = (
        "answers", "carried_out", "contact", "deciding", "epoch", "handed_over", "queue", "rebalance_at", "reported",
        "ticked_at", "was_stalled",
    )  # fmt: skip

    def __init__(self) -> None:
        self.epoch = 0
        """The Raft term in which this broker is the active controller; 0: it is not."""
        self.contact: dict[str, int] = {}
        """When each broker's last heartbeat came (local us)."""
        self.reported: dict[str, int] = {}
        """The metadata offset in each broker's last heartbeat."""
        self.handed_over: dict[str, int] = {}
        """For brokers that shut down: the metadata offset at which their partitions got other leaders."""
        self.queue: list[tuple[str, ControllerRequest]] = []
        self.deciding = 0
        """The metadata offset of the draft that is not committed yet; 0: none."""
        self.answers: list[tuple[str, Response]] = []
        """The draft's responses and their targets, sent when it is committed."""
        self.carried_out: dict[ControllerRequest, Response] = {}
        """The latest requests of administrators that have succeeded, with their responses."""
        self.rebalance_at = 0
        self.ticked_at = 0
        """When its timer last ran out (local us)."""
        self.was_stalled = False
        """Whether that was far too late."""


class Lifecycle:
    """The plain rules by which brokers come and go, where `ExactLifecycle` has others."""

    follows_unregistered = False
    """Whether a broker fetches for its replicas while it waits to be registered."""

    def after_heartbeat(self, state: State) -> None:
        """The controller has answered a heartbeat, and the broker goes on."""

    def has_other_session(self, state: State, request: BrokerRegistrationRequest) -> bool:
        """Whether the session of an earlier life keeps the broker from registering."""
        return False

    def on_registration(self, state: State, broker: str) -> None:
        """Begin the session of a broker that asks to be registered."""
        state.active.contact[broker] = state.now

    def inherited_sessions(self, state: State) -> list[str]:
        """The brokers for which a new controller begins a session."""
        return list(state.image.brokers)

    def must_wait_to_leave(self, request: BrokerHeartbeatRequest) -> bool:
        """Whether the broker asks to stop, and may do so only when the others know the new leaders."""
        return False

    def tick_interval(self, state: State) -> int:
        """How often the controller looks for silent brokers (us)."""
        return state.settings.broker_heartbeat_interval // 2

    def after_commit(self, state: State) -> None:
        """A decision of the controller is committed."""


class State(Explaining):
    """One broker."""

    replaces_fetches = True
    """Whether a follower whose partitions have changed fetches anew, without waiting for the fetch under way."""
    awaits_rejoining = False
    """Whether the high watermark also waits for a follower that is expected back in the ISR, as Kafka's does."""
    placement_seed: str | None = None
    """For `Draft.placement_seed`."""

    def __init__(
        self,
        name: str,
        nodes: tuple[str, ...],
        settings: BrokerSettings,
        complete: Callable[[State, Completion, Error], None],
    ) -> None:
        self.name = name
        self.nodes = nodes
        self.settings = settings
        self.is_broker = name not in nodes or name in settings.brokers(nodes)
        """If not, it is only a controller: it never registers, so no partition is placed on it."""
        self._complete = complete

        self.image = Image()
        self.quorum = metadata_quorum(name, nodes, settings, self.image)
        assert isinstance(self.quorum.machine, RaftMachine)
        self.raft: RaftState = self.quorum.machine.state
        self.active = Controller()
        self.lifecycle = Lifecycle()

        self._init_registration()
        self._init_partitions()
        self._init_coordinators()
        self._init_controller_requests()
        self._init_turn()

    def _init_registration(self) -> None:
        """Set up what the controller knows of this life, from its registration to its shutdown."""
        self.incarnation = 0
        self.client_id = ""
        self.broker_epoch = -1
        """-1: not registered in this life yet."""
        self.is_fenced = self.is_broker
        """As the controller last said."""
        self.was_unfenced = False
        self.has_started_clean = False
        """Whether the last life left the mark of a clean shutdown."""

        self.is_shutting_down = False
        self.has_asked_to_stop = False
        """Whether the controller has answered a heartbeat with that wish."""
        self.is_shut_down = False
        self.stopped_at = 0
        """When it was shut down (local us)."""
        self.shutdown_callers: list[tuple[str, str, int]] = []
        """Node, client id and correlation id of each request to shut down, answered once this broker has stopped."""
        self.terminating: list[int] = []
        """The requests to end this machine, answered once it has stopped and no other node needs it."""

    def _init_partitions(self) -> None:
        """Set up the replicas on this broker, and the requests that wait for them."""
        self.replicas: dict[TopicPartition, Replica] = {}
        self.changes = Changes()
        self.next_numbers: dict[str, int] = {}
        """The next record number of each journal on disk, including those of replicas that were dropped."""
        self.fetchers: dict[str, Fetcher] = {}
        """By leader."""
        self.stalled: dict[TopicPartition, None] = {}
        """The replicas that started out of sync, and are not being fetched."""
        self.pending_transfers = 0
        """The `TransferDone` messages that have not yet come back."""
        self.quotas: dict[str, Quota] = {}
        """The replication quotas that have counted any traffic, by direction and unit."""

        self.parked: dict[tuple[str, int], Parked] = {}
        """By client id and correlation id."""
        self.touched: dict[TopicPartition, None] = {}
        """Partitions that changed in this turn, for parked fetches."""
        self.expires_at: int | None = None
        """When the timer `expire` runs out (local us), if it is set."""
        self.produces: dict[int, WaitingProduce] = {}
        self.refused: dict[Attempt, Error] = {}
        """The latest batches whose producer heard that they failed."""
        self.markers: dict[int, WaitingMarkers] = {}
        self._numbers = 0

    def _init_coordinators(self) -> None:
        """Set up the coordinators of consumer groups and of transactions."""
        self.groups = Groups()
        self.transactions = Transactions()

    def _init_controller_requests(self) -> None:
        """Set up the record of this broker's own requests to the controller."""
        self._correlation = 0
        self.asked: dict[int, ControllerRequest] = {}
        """The requests that are not answered yet."""
        self._turn = 0

    def _init_turn(self) -> None:
        """Set up the clocks and the effects of the turn under way."""
        self.uptime = Uptime()
        self.now = 0
        """Time since the boot (us), for deadlines and durations."""
        self.clock = 0
        """The node's wall clock (us), which may be wrong, for the timestamps of records."""
        self.effects: list[Effect] = []

    # ------------------------------------------------------------ looking

    @property
    def controller(self) -> str:
        """The active controller as far as this broker knows; empty if it knows none."""
        return self.raft.leader or ""

    @property
    def is_registered(self) -> bool:
        """Whether the applied metadata include this life; until then they describe the previous one."""
        known = self.image.brokers.get(self.name)
        return known is not None and known.broker_epoch == self.broker_epoch

    @property
    def is_listening(self) -> bool:
        """Whether clients can connect. A broker's port opens when it is first unfenced (BrokerServer.startup)."""
        return (self.was_unfenced or not self.is_broker) and not self.is_shut_down

    def leading(self, partition: TopicPartition) -> Replica | None:
        """The replica, if this broker leads it."""
        replica = self.replicas.get(partition)
        return replica if replica is not None and replica.leading is not None else None

    def why_not_leading(self, partition: TopicPartition) -> Error:
        """The error for a request about a partition that this broker does not lead."""
        known = self.image.partitions.get(partition)
        return Error.UNKNOWN_TOPIC_OR_PARTITION if known is None else Error.NOT_LEADER_OR_FOLLOWER

    def topic_setting(self, topic: str, name: str) -> int | str | bool:
        """A setting of the topic: its own, or the cluster's."""
        record = self.image.topics.get(topic)
        own = getattr(record.config, name) if record is not None else None
        value: int | str | bool = getattr(self.settings, name) if own is None else own
        return value

    def min_in_sync(self, topic: str) -> int:
        """`min.insync.replicas` of the topic."""
        return int(self.topic_setting(topic, "min_insync_replicas"))

    @property
    def commit_deadline(self) -> int:
        """When a group's coordinator stops waiting for the replicas of what it writes now (local us)."""
        return self.now + self.settings.offsets_commit_timeout

    def enough_in_sync(self, replica: Replica) -> bool:
        """Whether writes with acks=all are accepted now. As in Kafka, all replicas are enough, however few they are."""
        leading = replica.leading
        if leading is None:
            return False
        in_sync = len(leading.in_sync_replicas)
        return in_sync > len(leading.followers) or in_sync >= self.min_in_sync(replica.partition.topic)

    # ------------------------------------------------------------ acting

    def send(self, target: str, message: Record) -> None:
        """Send as soon as everything synced so far is durable."""
        self.effects.append(Send(target, message))

    def timer(self, name: str, wait: int) -> None:
        """Set the timer `name` to run out after `wait` us."""
        self.effects.append(SetTimer(name, wait, wait))

    def cancel(self, name: str) -> None:
        self.effects.append(CancelTimer(name))

    def complete(self, then: Completion, error: Error) -> None:
        """Complete what waited for the high watermark. An `error` means that the records may never be committed.

        The coordinators that wait append records themselves, so replication cannot import them: the machine, which
        knows both, hands the function in.
        """
        self._complete(self, then, error)

    def next_number(self) -> int:
        """A number for a request that waits for replicas."""
        self._numbers += 1
        return self._numbers

    def correlation(self) -> int:
        """The correlation id of this broker's next request."""
        self._correlation += 1
        return self._correlation

    def fetch_timeout(self, fetcher: Fetcher) -> int:
        """How long a leader may take to answer this follower (us)."""
        return fetcher.timeout

    def stop_listening(self) -> None:
        """End the connections of clients and followers, if there are any."""

    def send_heartbeat(self) -> None:
        """Send a heartbeat to the active controller, if one is known."""
        if self.controller:
            self.send(self.controller, self._next_heartbeat())

    def _next_heartbeat(self) -> BrokerHeartbeatRequest:
        offset = self.raft.last_applied
        return BrokerHeartbeatRequest(
            self.client_id, self.correlation(), self.name, self.broker_epoch, offset, self.is_shutting_down
        )

    def ask_controller(self, request: ControllerRequest) -> int:
        """Send `request` to the active controller, repeatedly until it answers. Returns the correlation id."""
        number = self.correlation()
        self.asked[number] = msgspec.structs.replace(request, client_id=self.client_id, correlation_id=number)
        self.ask_again(number)
        return number

    def ask_again(self, number: int) -> None:
        """Repeat a request that has no answer, to the broker that is now believed to be the controller."""
        self.timer(f"controller {number}", CONTROLLER_TIMEOUT)
        self.send(self.controller or self._any_voter(), self.asked[number])

    def _any_voter(self) -> str:
        self._turn += 1
        voters = self.settings.voters(self.nodes)
        return voters[self._turn % len(voters)]

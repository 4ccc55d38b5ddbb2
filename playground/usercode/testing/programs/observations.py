"""What a dry run shows of plain programs."""

import re
from dataclasses import dataclass, field

from algorithms.units import SECOND
from playground.checks import Operation
from playground.nemesis import Life
from playground.serve import Intake, Leases
from playground.usercode.hosts.program import DEAD_LETTER_TOPIC, OutputFile
from playground.usercode.hosts.variables.safety import Step
from playground.usercode.testing.programs.elections import Proposal
from playground.usercode.testing.programs.setup import CLIENTS, Setup
from playground.usercode.testing.programs.transcript import Printed

STEADY = 4
"""A program that was heard so often, and until the end, is expected to go on."""
SLOWEST = 150 * SECOND
"""A dry run waits so long for a pattern to match, or for a cluster to begin to work."""
PATTERNS = ("acknowledged", "processed", "acquired", "applied")
"""They must match without faults. A leader may release its lock only after one."""
CALL = "promise: "
"""Begins the line that a call of `cluster_playground.promises` prints."""


@dataclass
class NodeIo:
    """The network traffic and the files of one node's program."""

    received: list[bytes] = field(default_factory=list)
    sent: list[bytes] = field(default_factory=list)
    files: list[OutputFile] = field(default_factory=list)
    """They include what was still in the program's buffers."""
    log_files: set[int] = field(default_factory=set)
    """The numbers of the files that a logging library has opened."""
    sent_at: list[int] = field(default_factory=list)
    """The time of each item of `sent`."""


@dataclass
class ProgramObservations:
    """Plain data, which `DryRun` fills in, so that a plan can be tested without a simulation. Times are in us."""

    programs: tuple[str, ...]
    """Their nodes, without those of the `client`."""
    servers: tuple[str, ...] = ()
    """The nodes of those that the user has called servers."""
    has_services: bool = False
    has_elections: bool = False
    """Whether their syntax trees have the variables of an election."""
    now: int = 0
    turns: int = 0
    lines: list[Printed] = field(default_factory=list)
    lives: list[tuple[str, Life]] = field(default_factory=list)
    ended: dict[str, int] = field(default_factory=dict)
    """By node: when its program has ended, also by failing. A run must not stop before it gets that far."""
    has_crashed: bool = False
    opened_at: dict[str, int] = field(default_factory=dict)
    """By node: when its program has first had an open port."""
    talk: dict[str, list[int]] = field(default_factory=dict)
    """By node: the looks before which its program was heard, or answered by a service."""
    leader: Proposal | None = None
    """The user's pattern of leaders or else ours, once a line has matched it."""
    operations: tuple[Operation, ...] = ()
    functions: tuple[str, ...] = ()
    """The requests for which the `client` has functions."""
    unreal_timeouts: tuple[str, ...] = ()
    """As `Gateway.unreal_timeouts`, for all programs."""
    intakes: tuple[Intake, ...] = ()
    """What the programs have got from their services."""
    consumers: dict[str, Intake] = field(default_factory=dict)
    """The same by node, for those that fetch from topics."""
    steps: list[Step] = field(default_factory=list)
    """Each change of a program's variables."""
    leases: tuple[Leases, ...] = ()
    """The locks that each program has requested from each service."""
    io: dict[str, NodeIo] = field(default_factory=dict)
    """By node, for programs that use a service."""
    workers: tuple[str, ...] = ()
    """The nodes whose programs have taken a job from a queue or a topic."""

    @property
    def senders(self) -> list[str]:
        """The nodes whose programs may send jobs, because they have not taken any."""
        return [node for node in self.programs if node not in self.workers]

    @property
    def consensus_steps(self) -> list[Step]:
        """The steps of the programs that have Raft's variables."""
        return [step for step in self.steps if step.reading.meanings and step.node in self.programs]

    @property
    def has_roles(self) -> bool:
        """Whether the variables say who leads, so that the output need not."""
        return any(step.reading.role for step in self.consensus_steps)

    @property
    def first_election(self) -> int | None:
        """When a program has first become leader."""
        if self.leader:
            return self.leader.example.at
        return next((step.at for step in self.consensus_steps if step.reading.leads), None)

    @property
    def failure(self) -> str:
        """What has ended a program, or one of its threads or tasks. That explains whatever else is missing.

        It is empty if nothing has, except for a lost connection.
        """
        crashes = (crash for _, life in self.lives for crash in life.crashes if self.has_crashed)
        deaths = (death for _, life in self.lives for death in life.raised if death.is_own and not death.is_network)
        return next(crashes, "") or next((death.failure for death in deaths), "")

    @property
    def has_failed(self) -> bool:
        return self.has_crashed or bool(self.failure)

    @property
    def listeners(self) -> set[str]:
        """The nodes whose programs have opened a port."""
        return {node for node, life in self.lives if any(address.is_bound for address in life.addresses)}

    @property
    def prompts(self) -> list[str]:
        """The nodes whose programs have waited for a line from their terminals."""
        return [node for node, life in self.lives if life.has_prompt]

    @property
    def has_joiners(self) -> bool:
        """Whether a program has talked to another before it opened its own port."""
        lives = (life for node, life in self.lives if node in self.listeners)
        return any(life.heard and not life.addresses[0].is_bound for life in lives)

    def read_topics(self, node: str = "") -> set[str]:
        """The topics from which this node's program, or any, has tried to fetch."""
        return {topic for reader, intake in self.consumers.items() if node in ("", reader) for topic in intake.topics}

    def written_topics(self, node: str = "") -> set[str]:
        """The topics to which this node's program, or any, has produced."""
        writers = (node,) if node else self.programs
        return {str(call.key) for call in self.operations if call.f == "produce" and call.client in writers}

    @property
    def starved(self) -> list[str]:
        """The consumers that have got no record.

        A standby, whose topic another program has consumed, is none of them. Nor is a reader of dead letters, or a
        producer that has looked at a topic and ended.
        """
        consumed = {topic for intake in self.consumers.values() if intake.has_job for topic in intake.topics}
        return [
            node
            for node, intake in self.consumers.items()
            if consumed.isdisjoint(intake.topics)
            and not all(map(DEAD_LETTER_TOPIC.search, intake.topics))
            and not (intake.has_data and node in self.ended)
        ]

    @property
    def lacks_records(self) -> bool:
        """Whether the input has reached no program, or not every consumer."""
        return bool(self.starved) or not any(intake.has_job for intake in self.consumers.values())

    def ports_of(self, node: str) -> list[int]:
        """The ports that its program has opened, in ascending order."""
        used = (address for owner, life in self.lives if owner == node for address in life.addresses)
        return sorted({address.port for address in used if address.is_bound})

    @property
    def first_talk(self) -> int | None:
        """When a program was first heard. The `client` is ours to start, so it does not count."""
        return min((times[0] for node, times in self.talk.items() if node not in CLIENTS), default=None)

    @property
    def first_success(self) -> int | None:
        """When a write of the `client` has first succeeded."""
        writes = (call for call in self.operations if call.f == "put" and call.outcome == "ok")
        return min((write.ended_at or 0 for write in writes), default=None)

    def silent_patterns(self, setup: Setup) -> list[str]:
        """The keys of the patterns for records and locks that no line has matched."""
        given = ((key, setup.promises.get(key)) for key in PATTERNS)
        printed = [line.text for line in self.lines if line.by_program]
        return [key for key, pattern in given if pattern and not any(re.search(pattern, text) for text in printed)]

    def states(self, setup: Setup, *keys: str) -> bool:
        """Whether a setting, or a call of `promises`, has one of these names."""
        return any(setup.promises.get(key) or self.has_called(key) for key in keys)

    def has_called(self, name: str = "") -> bool:
        """Whether a program has called this function of `promises`, or any."""
        return any(f"{CALL}{name}" in line.text for line in self.lines)

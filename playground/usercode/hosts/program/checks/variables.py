"""Follows the variables of all servers, and checks Raft's guarantees on them."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from algorithms.machine import Send
from nodes.observation import Observation, Turn
from nodes.world import World
from playground.checks import CheckResult, Evidence, Findings, Remark, Seen
from playground.nemesis import machine_on
from playground.usercode.hosts.program.checks.settings import PromiseSettings
from playground.usercode.hosts.program.machine import ProgramMachine
from playground.usercode.hosts.program.packets import Data, Datagram
from playground.usercode.hosts.variables import VariableSnapshot
from playground.usercode.hosts.variables.safety import GUARANTEES, OF_LOGS, ONE_VOTE, SAME_COMMITS, Logs, Step, Votes

CUT_SHORT = "cut-short"
"""The kind of `Seen` for a run whose logs were not checked to its end."""
COMPACTED = Remark(
    "snapshot",
    "snapshots truncate the logs, so the logs were checked only until the first snapshot of each run",
    "to check the rest, add --applied PATTERN",
)


class Steps:
    """Calls `take` after each turn that has changed a program's variables."""

    def __init__(self, world: World, take: Callable[[Step], object]) -> None:
        self._world = world
        self._take = take
        self._latest: dict[str, VariableSnapshot] = {}
        self._settled: dict[tuple[str, int, int], VariableSnapshot] = {}
        """By node, its life and the start of its program in that life."""

    def observe(self, seen: Observation) -> None:
        if type(seen) is not Turn:
            return
        node = seen.node
        machine = machine_on(self._world, seen.node, seen.service)
        if not isinstance(machine, ProgramMachine) or not machine.reading.copies:
            return
        if (reading := machine.reading) is not self._latest.get(node):
            self._latest[node] = reading
            process = (node, self._world.node(node).life, machine.starts)
            sends = (effect for effect in seen.effects if type(effect) is Send)
            receivers = frozenset(send.target for send in sends if isinstance(send.message, Data | Datagram))
            self._take(Step(seen.at, node, reading, self._settled.get(process, VariableSnapshot()), receivers))
            if not reading.is_midway:
                self._settled[process] = reading


class RaftChecks:
    """The checks that the settings `consensus` and `commit_index` switch on. Leaders are compared in `leaders`."""

    def __init__(self, findings: Findings, settings: PromiseSettings) -> None:
        self._findings = findings
        self._has_logs = bool(settings.commit_index)
        self._votes = Votes()
        self._logs = Logs(settings.commit_index)
        self.names = settings.raft_checks

    def take(self, step: Step) -> None:
        are_sound = self._has_logs and not any(map(self._findings.count, OF_LOGS))  # One violation causes many more.
        for check, finding in (*self._votes.take(step), *(self._logs.take(step) if are_sound else ())):
            self._findings.add(check, finding.sentence, finding.nodes, at=finding.at, leads=finding.leads)

    def results(self) -> Iterator[CheckResult]:
        for name in self.names:
            result = self._findings.result(name, GUARANTEES[name])
            count = self._votes.count if name == ONE_VOTE else self._logs.count
            yield replace(result, saw_nothing=not count and not result.findings)

    def evidence(self) -> Evidence:
        seen = Seen(ONE_VOTE, "votes", self._votes.count), Seen(SAME_COMMITS, "entries committed", self._logs.count)
        return Evidence(seen=seen if self.names else ()).plus(self._about_snapshots())

    def _about_snapshots(self) -> Evidence:
        """Any run may show the snapshots that explain the doubts of all."""
        doubt = self._logs.doubt
        has_snapshots = self._logs.has_snapshots
        shown = Seen("snapshot", "runs with a snapshot", int(has_snapshots))
        if doubt is None or any(map(self._findings.count, OF_LOGS)):
            return Evidence(seen=(shown,)) if has_snapshots else Evidence()
        advice = "if a snapshot truncated the log, store its last index in a variable named snapshot_index"
        unexplained = Remark("lost-entries", f"{doubt.sentence}, and no snapshot was detected", advice)
        seen = replace(shown, if_never=unexplained), Seen(CUT_SHORT, "runs whose logs were checked in part", 1)
        remarks = (COMPACTED,) if has_snapshots else ()
        return Evidence(seen=seen, remarks=remarks)

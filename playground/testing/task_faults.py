"""Rejects the faults that cannot reach a node's Trio tasks, because a test would pass without having tested anything.

Tasks share the test's process, so the module `time` and the files that they open are real.
"""

from collections.abc import Collection, Iterator
from contextlib import contextmanager

from nodes.faults import DiskFault, Fault, LyingDisk, MendDisk, Skew, When
from nodes.host import Host
from nodes.host.deadlines import can_follow_node_clocks
from playground.cluster import Session
from playground.config import programs_of
from playground.io import BadInput, write_duration
from playground.nemesis import KINDS

AS_A_PROGRAM = 'run the code as a program, with services=["trio_program"] and trio_program={"program": "server.py"}'


class TaskFaults:
    """The test's own faults, checked against its tasks, whichever of the two comes first.

    Random faults are mixed so that they suit every service, and are rejected only if all their kinds miss the tasks.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._skews: dict[str, Skew] = {}
        """By node, the test's latest skew."""
        self._disk_faults: dict[str, DiskFault] = {}
        """By node, the test's latest disk fault."""
        self.random_kinds: Collection[str] = ()
        """The kinds of the test's random faults, if it has any."""

    @contextmanager
    def checking(self, host: Host) -> Iterator[None]:
        """Have the session check the faults of the block's commands. The block must not wait."""
        self._session.check_fault = lambda fault: self._check_fault(fault, host)
        try:
            yield
        finally:
            self._session.check_fault = None

    def check_new_task(self, name: str) -> None:
        """Raise BadInput if the node has a fault that would miss a task, or if this version of Trio cannot host one."""
        if not can_follow_node_clocks():
            from playground.usercode.hosts.program import TESTED_TRIO

            raise BadInput(f"this version of Trio cannot give a node's tasks their own clock; {TESTED_TRIO}")

        node = self._session.world.node(name)
        if name in self._skews and node.clock.wall_offset:
            self._reject_if_missed(self._skews[name])
        if name in self._disk_faults and not node.disk.has(MendDisk(name)):
            self._reject_if_missed(self._disk_faults[name])

        missing_verbs = ("skew", "disk") if self._has_only_tasks() else ("skew",)
        verbs = [KINDS[kind].begin.split()[0] for kind in self.random_kinds if kind in KINDS]
        if verbs and name not in self._session.spec.clients and all(verb in missing_verbs for verb in verbs):
            raise BadInput(
                f"the random faults ({', '.join(self.random_kinds)}) cannot reach the Trio tasks on {name}, which have "
                f'no wall clock and no simulated disk; add a kind such as "drift" or "pause", or {AS_A_PROGRAM}'
            )

    def _check_fault(self, fault: Fault, host: Host) -> None:
        if isinstance(fault, When):
            for triggered in fault.faults:
                self._check_fault(triggered, host)
        elif isinstance(fault, Skew | DiskFault):
            if host.has_tasks(fault.node):
                self._reject_if_missed(fault)
            if isinstance(fault, Skew):
                self._skews[fault.node] = fault
            else:
                self._disk_faults[fault.node] = fault

    def _reject_if_missed(self, fault: Skew | DiskFault) -> None:
        if isinstance(fault, Skew):
            if fault.offset and not fault.monotonic:
                command = f"skew {fault.node} {'+' if fault.offset > 0 else ''}{write_duration(fault.offset)}"
                raise BadInput(
                    f'"{command}" sets only the wall clock, which the Trio tasks on {fault.node} do not have; '
                    f'to shift trio.current_time() too, use "{command} --monotonic", or {AS_A_PROGRAM}'
                )
        elif fault not in (MendDisk(fault.node), LyingDisk(fault.node, False)) and self._has_only_tasks():
            raise BadInput(
                f"a disk fault cannot reach the Trio tasks on {fault.node}, which use your real disk; {AS_A_PROGRAM}"
            )

    def _has_only_tasks(self) -> bool:
        """Return whether the cluster has no server or program that a disk fault could be meant for."""
        session = self._session
        are_for_tasks = all(session.system(service.name).user_code.has_sockets for service in session.spec.services)
        return are_for_tasks and not programs_of(session.spec)

"""What acts on the cluster of `playground serve` besides a person: random faults, the control API and a program."""

import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack

from playground.checks import CheckResult
from playground.nemesis import Chaos
from playground.record import RunRecord
from playground.runner import Run, evidence_of, with_evidence_verdict
from playground.serve.control_port import ControlPort
from playground.serve.program import Program
from playground.serve.remote import Remote
from playground.serve.running import announced
from playground.serve.server import Server, has_story, script_check, with_checks


class Drivers:
    """They begin with `open` and `start_program`, and end with `stack`. `command` may be empty."""

    remote: Remote
    control: ControlPort

    def __init__(self, stack: ExitStack, command: Sequence[str], chaos: Chaos | None, control_port: int) -> None:
        self._stack = stack
        self._command = command
        self._chaos = chaos
        self._control_port = control_port
        self._program: Program | None = None
        self.run: Run | None = None
        """None until the ports are open."""
        self.began = time.perf_counter()

    def open(self, run: Run, server: Server) -> None:
        """Open the control API. Raises BadInput."""
        self.run = run
        if self._chaos is not None:
            server.disturb(run, self._chaos)
        self.remote = remote = Remote(run, server)
        if self._command and has_story(run):  # A program may take seconds to start, and would miss the first steps.
            server.is_held = lambda: not (server.ports.accepted or remote.was_called)
        self.control = ControlPort(remote, self._control_port, is_strict=bool(self._command))
        self._stack.callback(self.control.close)
        self._stack.callback(remote.close)
        self._stack.enter_context(announced(self.control.url, self.control.token))

    def start_program(self, output: int | None = None, is_hidden: bool = False) -> None:
        """The arguments are those of `Program`. Raises BadInput."""
        if self._command:
            variables = self.remote.server.ports.variables() | self.control.variables
            self._program = Program(self._command, variables, output, is_hidden)
            self._stack.callback(self._program.close)

    def begin_behind_screen(self, run: Run, server: Server) -> Callable[[], bool]:
        """Start everything. Returns what tells the screen when to close."""
        self.open(run, server)
        self.start_program(is_hidden=True)
        return self.are_done

    def are_done(self) -> bool:
        """Whether the program has ended, or the control API was asked for the end."""
        return self.remote.is_finishing or (self._program is not None and self._program.has_ended)

    def finish(self, interrupted: Callable[[], bool]) -> tuple[RunRecord, RunRecord]:
        """End the run. Returns the result of the cluster alone, and that with the checks of script and program."""
        remote = self.remote
        program = self._program
        ports = self.remote.server.ports
        remote.close()
        if program is not None and not remote.is_finishing:
            program.close()
        own = remote.server.run_checks(remote.run, interrupted)
        result = with_checks(own, *script_check(remote.mistakes))
        if program is not None and not ports.accepted:
            detail = f"no client connected; a program finds the addresses in {', '.join(ports.variables())}"
            result = with_checks(result, CheckResult("connected", "fail", detail, rule="connected"))
        evidence = evidence_of(remote.run, own, wants_faults=self._chaos is not None)
        remote.report.set_result(remote.as_json(with_evidence_verdict(result, evidence)))
        if program is None:
            return own, with_evidence_verdict(result, evidence)
        while not program.has_ended and not interrupted():  # It has asked for the report, and may still act on it.
            time.sleep(0.01)
        program.close()
        return own, with_evidence_verdict(with_checks(result, program.check()), evidence)

"""The user's program, which `playground serve ... -- COMMAND` runs against the cluster."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import IO

from playground.checks import CheckResult
from playground.io import BadInput, as_command, brief, withheld_assignment

GRACE = 5.0
"""Seconds between asking a program to end and killing it."""


def find_program(command: Sequence[str]) -> str:
    """The path of the command's executable. On Windows this finds `npm.cmd` for `npm`. Raises BadInput."""
    path = shutil.which(command[0])
    if path is None:
        why = "is not executable" if os.path.exists(command[0]) else "was not found"
        raise BadInput(f'the program "{brief(command[0])}" {why}; after "--" come a program and its arguments')
    return path


class Program:
    """Starts at once. Raises BadInput if it cannot.

    `output` is where its standard output goes; None leaves it ours. If it `is_hidden`, because the screen has the
    terminal, all its output is kept until `close`.
    """

    def __init__(
        self, command: Sequence[str], variables: Mapping[str, str], output: int | None, is_hidden: bool
    ) -> None:
        self.text = brief(as_command([*map(withheld_assignment, command)]))
        self._kept: IO[bytes] | None = tempfile.TemporaryFile() if is_hidden else None  # noqa: SIM115
        self._was_stopped = False
        # In a group of its own, its children can be ended with it. But only our group can read from our terminal.
        self._has_group = os.name == "posix" and (is_hidden or not os.isatty(0))
        try:
            self._process = subprocess.Popen(
                [find_program(command), *command[1:]],
                env={**os.environ, **variables},
                stdin=subprocess.DEVNULL if is_hidden else None,
                stdout=self._kept or output,
                stderr=self._kept,
                start_new_session=self._has_group,
            )
        except OSError as error:
            raise BadInput(f'the program "{brief(command[0])}" cannot be started: {error.strerror or error}') from None

    @property
    def has_ended(self) -> bool:
        return self._process.poll() is not None

    def close(self) -> None:
        """End it and what it has left running, and print the output that was kept. Closing twice is fine."""
        self._was_stopped |= not self.has_ended
        self._signal(signal.SIGTERM)
        with suppress(subprocess.TimeoutExpired):
            self._process.wait(GRACE)
        self._signal(getattr(signal, "SIGKILL", signal.SIGTERM))
        self._process.wait()
        self._has_group = False
        if self._kept is not None:
            with self._kept as kept:
                kept.seek(0)
                shutil.copyfileobj(kept, sys.stdout.buffer)
            sys.stdout.flush()
            self._kept = None

    def _signal(self, number: int) -> None:
        with suppress(OSError):
            if sys.platform != "win32" and self._has_group:
                os.killpg(self._process.pid, number)
            else:
                self._process.send_signal(number)

    def check(self) -> CheckResult:
        """How it has ended."""
        code = self._process.returncode
        if self._was_stopped:
            return CheckResult("program", "fail", f"{self.text} was stopped before it had ended", rule="program")
        how = f"was ended by signal {-code}" if code < 0 else f"exited with code {code}"
        return CheckResult("program", "fail" if code else "pass", f"{self.text} {how}", rule="program")

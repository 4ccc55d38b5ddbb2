"""The real process of a program, seen from its machine.

A process cannot be pickled, and keyframes and forks pickle the world. So a copy holds only the questions that the
program was asked, and asks a new process all of them again when it is first needed.
"""

from __future__ import annotations

from typing import Any

from nodes.world import Unsimulable
from playground.io import fresh
from playground.io.deadline import check_time
from playground.io.errors import BadInput
from playground.session.debugging import DEBUGGING, Debugging
from playground.systems.program.calls import (
    EPOCH,
    Debug,
    Files,
    Launch,
    Prompt,
    Question,
    Refuse,
    Result,
    Typed,
    Where,
    decode_result,
    encode,
    script_of,
)
from playground.systems.program.failures import ALTERNATIVE, place

START = "playground.systems.program.runtime.start"
FRAMES = 8
"""How much of its stack is shown of a program that never waits."""


class Refused(BadInput, Unsimulable):
    """Raised when a program does something that cannot be simulated. It ends the run."""

    reason = ""
    """The sentence without the program's name, its node and the remedy."""


class Process:
    """It starts with the first question, and is killed when this object is dropped."""

    prepare = "prepare"
    """The function of `runtime.start` that installs the stand-ins."""

    def __init__(self, launch: Launch, seed: str, files: Files) -> None:
        self._launch, self._seed, self._files = launch, seed, files
        self._questions: list[bytes] = []
        self._child: fresh.Child | None = None
        self._is_debugged = False

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_child": None}

    def ask(self, question: Question) -> Result:
        """Let the program run until all its threads wait. Raises Refused."""
        check_time()
        try:
            self._child = child = self._child or self.start(self._launch)
            self._questions.append(encoded := encode(question))
            if (visit := DEBUGGING.get()) is not None or self._is_debugged:
                return self._ask_stoppably(child, question, visit)
            result: Result = decode_result(child.ask_bytes(encoded))
        except fresh.Stuck as stuck:
            raise self.refusal(self._why_stuck(stuck)) from None
        except fresh.Ended as ended:
            how = f"({ended})" if ended.output.strip() else "(it may have opened a real socket)"
            raise self.refusal(Refuse(f"has ended in code that Python does not control {how}", ALTERNATIVE)) from None
        return result

    def _ask_stoppably(self, child: fresh.Child, question: Question, visit: Debugging | None) -> Result:
        """Pass the debugger's dialogue on. After the visit, it is told to continue."""
        (now, wall, news), node, self._is_debugged = question, self._launch.node, True
        stop = visit and visit.take_stop(node)
        news = [Debug(stop is not None, stop.message_type if stop else ""), *news]
        while True:
            result: Result = decode_result(child.ask_bytes(encode((now, wall, news))))
            if not result[1] or type(prompt := result[1][0]) is not Prompt:
                return result
            try:
                news = [Typed(visit.ask(node, wall - EPOCH, prompt.text) if visit else "continue")]
            except KeyboardInterrupt:
                self.close()
                raise

    def where(self) -> tuple[str, ...]:
        """A place like `server.py, line 5` for each thread and task that waits in the program's own code."""
        try:
            self._child = child = self._child or self.start(self._launch)
            places: tuple[str, ...] = decode_result(child.ask_bytes(encode((0, 0, [Where()]))))[1][0].places
        except fresh.Ended:
            return ()
        return places

    def close(self) -> None:
        """End the real process now. A further question would start a new one."""
        if self._child is not None:
            self._child.kill()
        self._child = None

    def refusal(self, why: Refuse) -> Refused:
        """The error that names the program and its node, and then the reason and the remedy."""
        remedy = f"; {why.remedy}" if why.remedy else ""
        refused = Refused(f"{script_of(self._launch.arguments)} on {self._launch.node} {why.reason}{remedy}")
        refused.reason = why.reason
        return refused

    def start(self, launch: Launch) -> fresh.Child:
        """A new real process that has been asked all questions so far."""
        argument, patience = (launch, self._seed, self._files), launch.compute_limit / 1e6
        child = fresh.start(f"{START}:main", argument, f"{START}:{self.prepare}", launch.libraries, patience)
        for each in self._questions:
            child.ask_bytes(each)
        return child

    def _why_stuck(self, stuck: fresh.Stuck) -> Refuse:
        where = place((file, line) for file, line, _ in stuck.stack)
        if "Current thread" not in stuck.output and "Stack (most" in stuck.output:  # See `guards._trap_system_calls`.
            reason = f"opens a real socket or starts a process in C{where}, which cannot be simulated"
            return Refuse(reason, ALTERNATIVE)
        frames = [each for each in stuck.stack if place([each[:2]])][-FRAMES:]
        stack = "".join(f"\n  {file}, line {line}, in {function}" for file, line, function in frames)
        limit = self._launch.compute_limit / 1e6
        reason = f"has run for {limit:g} s without waiting{where}, so virtual time cannot pass"
        return Refuse(reason, f'if it needs longer, raise "compute_limit"{stack}')

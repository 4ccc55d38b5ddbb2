"""The real process of a program, seen from its machine.

A process cannot be pickled, and keyframes and forks pickle the world. So a copy holds only the questions that the
program was asked, and asks a new process all of them again when it is first needed.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from nodes.world import Unsimulable
from playground.io import fresh
from playground.io.deadline import check_time
from playground.io.environments import borrowed_folders
from playground.io.errors import BadInput
from playground.io.python_sources import is_own
from playground.io.run_limits import EndlessTurn, TooMuchMemory, TooMuchOutput, memory_limit
from playground.session.debugging import DEBUGGING, Debugging
from playground.session.plugin.catalogue import BUILT_IN
from playground.systems.program.calls import (
    EPOCH,
    Debug,
    Exit,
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
from playground.systems.program.failures import ALTERNATIVE, place, sentence
from playground.systems.program.flood import Flood

START = "playground.systems.program.runtime.start"
SCHEDULER = os.path.join("runtime", "scheduler.py")
"""The file in which all threads wait but the one that runs."""
SERVED_TO = {"confluent_kafka": {9092: "broker"}}
"""By a client library that cannot be simulated: what it needs, as in `Launch.served`."""
HASTE = 0.05
"""A program that has exceeded a limit gets only this share of its time in the same function. Otherwise each node
of each run that shrinks the failure would spin for seconds."""

_loops: dict[object, dict[object, str]] = {}
"""By program, and by the calls that were under way when it exceeded a limit: the failure."""
_IS_TRACED = ContextVar("is_traced", default=False)


@contextmanager
def traced() -> Iterator[None]:
    """Programs that start in this block describe their protobufs. That takes time, and does not change their run."""
    token = _IS_TRACED.set(True)
    try:
        yield
    finally:
        _IS_TRACED.reset(token)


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
        self._flood = Flood()
        self._program = launch.arguments, launch.compute_limit
        self._is_hasty = self._program in _loops

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_child": None}

    def ask(self, question: Question) -> Result:
        """Let the program run until all its threads wait. One that exceeds a limit fails. Raises Refused."""
        check_time()
        asked = len(self._questions)
        try:
            self._child = child = self._child or self.start(self._launch)
            self._questions.append(encoded := encode(question))
            if (visit := DEBUGGING.get()) is not None or self._is_debugged:
                return self._ask_stoppably(child, question, visit)
            result: Result = decode_result(child.ask_bytes(encoded))
        except fresh.Stuck as stuck:
            self._child = None
            if failure := self._failure(stuck):
                return None, [Exit(failure)]
            del self._questions[asked:]
            self._is_hasty = False
            return self.ask(question)
        except fresh.Ended as ended:
            how = f"({ended})" if ended.output.strip() else "(it may have opened a real socket)"
            raise self.refusal(Refuse(f"has ended in code that Python does not control {how}", ALTERNATIVE)) from None
        if self._launch.edition > 1 and (failure := self._flood.failure_after(question[0], question[2], result[1])):
            return None, [Exit(failure)]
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
        if why.remedy == ALTERNATIVE and (command := _serve_command(self._launch, why.library)):
            remedy = f"; to test it in real time, run: {command}"
        refused = Refused(f"{script_of(self._launch.arguments)} on {self._launch.node} {why.reason}{remedy}")
        refused.reason = why.reason
        return refused

    def start(self, launch: Launch) -> fresh.Child:
        """A new real process that has been asked all questions so far."""
        launch = launch._replace(is_traced=_IS_TRACED.get())
        argument, patience = (launch, self._seed, self._files), launch.compute_limit / 1e6
        patience *= HASTE if self._is_hasty else 1
        main, prepare = f"{START}:main", f"{START}:{self.prepare}"
        child = fresh.start(main, argument, prepare, launch.libraries, patience, borrowed_folders())
        child.most_memory = memory_limit()
        for each in self._questions:
            child.ask_bytes(each)
        return child

    def _failure(self, stuck: fresh.Stuck) -> str:
        """What has ended the program; empty if it may only have needed its full time. Raises Refused."""
        stacks = (stuck.stack, *stuck.stacks)
        stack = next((stack for stack in stacks if stack and not stack[-1][0].endswith(SCHEDULER)), stuck.stack)
        where = place((file, line) for file, line, _ in stack)
        if "Current thread" not in stuck.output and "Stack (most" in stuck.output:  # See `guards._trap_system_calls`.
            reason = f"opens a real socket or starts a process in C{where}, which cannot be simulated"
            raise self.refusal(Refuse(reason, ALTERNATIVE))
        own = (frame for frame in stack if is_own(frame[0]) and os.path.exists(frame[0]))
        calls = tuple((file, os.path.getmtime(file), function) for file, _, function in own)
        if self._is_hasty:
            return _loops[self._program].get(calls, "")
        failure = self._exceeded_limit(stuck, where)
        _loops.setdefault(self._program, {})[calls] = failure
        return failure

    def _exceeded_limit(self, stuck: fresh.Stuck, where: str) -> str:
        """Raises Refused."""
        if isinstance(stuck, fresh.TooLarge):
            return f"{sentence(TooMuchMemory(memory_limit()))}{where}"
        if TooMuchOutput.__name__ in stuck.output:
            return f"{sentence(TooMuchOutput())}{where}"
        reason = f"has run for {self._launch.compute_limit / 1e6:g} s without waiting{where}"
        if len(stuck.stacks) > 1:  # In real time, another thread may end the loop.
            advice = 'if it waits for one there, add time.sleep(0.01) to the loop, and otherwise raise "compute_limit"'
            raise self.refusal(Refuse(f"{reason}, so virtual time cannot pass and no other thread can run", advice))
        remedy = "add --real-time" if self._launch.is_piped else 'raise the setting "compute_limit"'
        return sentence(EndlessTurn(f"it {reason}; if it needs longer, {remedy}"))


def _serve_command(launch: Launch, library: str) -> str:
    """The command that runs the program against real ports; empty unless it is known which system it needs."""
    served = SERVED_TO.get(library, launch.served)
    services = {*served.values()}
    if len(services) != 1 or not services <= {*BUILT_IN} or "::" in launch.arguments[0]:
        return ""
    words = launch.arguments if launch.command else ("python", *launch.arguments)
    return f"playground serve {services.pop()} --port {min(served)} --chaos leaders -- {shlex.join(words)}"

"""The real process of a program, seen from its machine.

A process cannot be pickled, and keyframes and forks pickle the world. So a copy holds only the questions that the
program was asked, and asks a new process all of them again when it is first needed.
"""

import os
import shlex
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from pathlib import Path
from time import monotonic
from typing import Any

from nodes.world import Unsimulable
from playground.cluster import DEBUGGING, Debugging
from playground.io import (
    LONG_COMPUTATIONS,
    BadInput,
    EndlessTurn,
    Mask,
    TooMuchMemory,
    TooMuchOutput,
    are_allowed,
    borrowed_folders,
    check_time,
    fresh,
    how_to_get_more_time,
    inform,
    is_in_endless_loop,
    is_own,
    memory_limit,
    own_sources,
)
from playground.model.catalogue import BUILT_IN
from playground.usercode.hosts.program.calls import (
    EPOCH,
    LONGEST_LINE,
    Call,
    Caught,
    Debug,
    Drain,
    Drained,
    Exit,
    Files,
    Launch,
    Print,
    Prompt,
    Question,
    Raised,
    Refuse,
    Reply,
    Result,
    Typed,
    Waiting,
    Where,
    decode_result,
    encode,
    script_of,
)
from playground.usercode.hosts.program.compute_time import Allowance, ComputeTime, calls_in
from playground.usercode.hosts.program.failures import ALTERNATIVE, place, sentence
from playground.usercode.hosts.program.flood import Flood
from playground.usercode.hosts.program.real_ports import how_to_serve

START = "playground.usercode.hosts.program.runtime.start"
SCHEDULER = os.path.join("runtime", "scheduler.py")
"""The file in which all threads wait but the one that runs."""
SERVED_TO = {"confluent_kafka": {9092: "broker"}}
"""By a client library that cannot be simulated: what it needs, as in `Launch.served`."""

_TRACING = ContextVar("tracing", default=(False, True))
"""The fields `is_traced` and `has_switches` of each `Launch`."""


@contextmanager
def traced(has_switches: bool = True) -> Iterator[None]:
    """Programs that start in this block describe their protobufs. That takes time, and does not change their run.

    Only taking away the thread switches does.
    """
    token = _TRACING.set((True, has_switches))
    try:
        yield
    finally:
        _TRACING.reset(token)


_CATCHING = ContextVar("catching", default=False)


@contextmanager
def telling_caught(is_on: bool) -> Iterator[None]:
    """Programs that start in this block report the exceptions that they catch, which slows them down."""
    token = _CATCHING.set(is_on)
    try:
        yield
    finally:
        _CATCHING.reset(token)


class Refused(BadInput, Unsimulable):
    """Raised when a program does something that cannot be simulated. It ends the run."""

    reason = ""
    """The sentence without the program's name, its node and the remedy."""


class Process:
    """It starts with the first question, and is killed when this object is dropped."""

    prepare = "prepare"
    """The function of `runtime.start` that installs the stand-ins."""

    def __init__(self, launch: Launch, seed: str, files: Files) -> None:
        self._launch = launch
        self._seed = seed
        self._files = files
        self._questions: list[bytes] = []
        self._child: fresh.Child | None = None
        self._is_debugged = False
        self._flood = Flood()
        self._mask = Mask()
        self._time = ComputeTime(launch)
        self.has_computed_for_long = False
        """Whether an answer has needed more than `compute_limit`."""

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_child": None}

    def ask(self, question: Question) -> Result:
        """Let the program run until all its threads wait. One that exceeds a limit fails. Raises Refused."""
        check_time()
        asked = len(self._questions)
        began = monotonic()
        while (result := self._attempt(question, began)) is None:
            del self._questions[asked:]
        for call in result[1]:
            self._mask_secrets(call)
        return result

    def _mask_secrets(self, call: Call) -> None:
        """Mask the text of a call. The bytes that the program sends and stores must stay as they are."""
        if type(call) is Print:
            call.line = self._mask(call.line) if len(call.line) < LONGEST_LINE else self._mask.of_truncated(call.line)
        elif isinstance(call, Exit | Raised | Caught):
            call.failure = self._mask(call.failure)
        elif type(call) is Reply and call.outcome != "Ok":
            call.value = self._mask(str(call.value))

    def _attempt(self, question: Question, began: float) -> Result | None:
        """None if the process has run out of time, and a new one is to get more. `began` is the first attempt's."""
        try:
            self._child = child = self._child or self.start(self._launch)
            self._questions.append(encoded := encode(question))
            if (visit := DEBUGGING.get()) is not None or self._is_debugged:
                return self._ask_stoppably(child, question, visit)
            result: Result = decode_result(child.ask_bytes(encoded))
            if self._time.allowance is Allowance.LONG and monotonic() - began >= self._launch.compute_limit / 1e6:
                self.has_computed_for_long = LONG_COMPUTATIONS.are_needed = True
        except fresh.Stuck as stuck:
            self._child = None
            if self._time.allowance is Allowance.LONG:
                LONG_COMPUTATIONS.give_up(monotonic() - began)
            return (None, [Exit(failure)]) if (failure := self._failure(stuck)) else None
        except fresh.Ended as ended:
            how = f"({ended})" if ended.output.strip() else "(it may have opened a real socket)"
            raise self.refusal(Refuse(f"has ended in code that Python does not control {how}", ALTERNATIVE)) from None
        if failure := self._flood.failure_after(question[0], question[2], result[1]):
            return None, [Exit(failure)]
        return result

    def _ask_stoppably(self, child: fresh.Child, question: Question, visit: Debugging | None) -> Result:
        """Pass the debugger's dialogue on. After the visit, it is told to continue."""
        (now, wall, news) = question
        node = self._launch.node
        self._is_debugged = True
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

    def waiting(self) -> Waiting:
        """Where its threads and tasks wait in the program's own code."""
        try:
            self._child = child = self._child or self.start(self._launch)
            answer = decode_result(child.ask_bytes(encode((0, 0, [Where()]))))[1][0]
        except fresh.Ended:
            return Waiting(())
        assert isinstance(answer, Waiting), f"The program has responded with {answer}."
        return answer

    def drain(self) -> Drained:
        """Flush the program's file buffers, and return the writes. The run cannot continue afterwards."""
        try:
            self._child = child = self._child or self.start(self._launch)
            answer = decode_result(child.ask_bytes(encode((0, 0, [Drain()]))))[1][0]
        except fresh.Ended:
            return Drained(())
        assert isinstance(answer, Drained), f"The program has responded with {answer}."
        return answer

    def close(self) -> None:
        """End the real process now. A further question would start a new one."""
        if self._child is not None:
            self._child.kill()
        self._child = None

    def refusal(self, why: Refuse) -> Refused:
        """The error that names the program and its node, and then the reason and the remedy."""
        remedy = f"; {why.remedy}" if why.remedy else ""
        if why.remedy == ALTERNATIVE and (how := _how_to_serve(self._launch, why.library)):
            remedy = f"; to test it in real time, {how}"
        reason = self._mask(why.reason)
        refused = Refused(f"{script_of(self._launch.arguments)} on {self._launch.node} {reason}{remedy}")
        refused.reason = reason
        return refused

    def start(self, launch: Launch) -> fresh.Child:
        """A new real process that has been asked all questions so far."""
        is_traced, has_switches = _TRACING.get()
        launch = launch._replace(is_traced=is_traced, has_switches=has_switches, tells_caught=_CATCHING.get())
        argument = launch, self._seed, self._files
        main = f"{START}:main"
        prepare = f"{START}:{self.prepare}"
        child = fresh.start(main, argument, prepare, launch.libraries, self._time.seconds, borrowed_folders())
        child.most_memory = memory_limit()
        for each in self._questions:
            child.ask_bytes(each)
        return child

    def _failure(self, stuck: fresh.Stuck) -> str:
        """What has ended the program; empty if it is to try again with more time. Raises Refused."""
        stacks = (stuck.stack, *stuck.stacks)
        stack = next((stack for stack in stacks if stack and not stack[-1][0].endswith(SCHEDULER)), stuck.stack)
        where = place((file, line) for file, line, _ in stack)
        if "Current thread" not in stuck.output and "Stack (most" in stuck.output:  # See `guards._trap_system_calls`.
            reason = f"opens a real socket or starts a process in C{where}, which cannot be simulated"
            raise self.refusal(Refuse(reason, ALTERNATIVE))
        own = [frame for frame in stack if is_own(frame[0]) and os.path.exists(frame[0])]
        calls = calls_in(own)
        if self._time.allowance is Allowance.HASTY:
            return self._time.after_haste(calls)
        may_be_long = self._may_only_need_time(stuck, own)
        if may_be_long and (are_allowed() or len(stuck.stacks) > 1):  # A refusal would get no second look.
            fact = f"{script_of(self._launch.arguments)} has run for {self._time.seconds:g} s without waiting{where}"
            inform(f"{fact}. That may be a long computation, so it gets up to {self._time.most_seconds:g} s.")
            self._time.allow_long_computation(calls)
            return ""
        failure = self._exceeded_limit(stuck, where)
        self._time.remember(calls, failure, is_certain=not may_be_long)
        return failure

    def _may_only_need_time(self, stuck: fresh.Stuck, own: list[tuple[str, int, str]]) -> bool:
        """Whether this may be a long computation that has not had the long limit yet."""
        if isinstance(stuck, fresh.TooLarge) or TooMuchOutput.__name__ in stuck.output:
            return False
        if len(stuck.stacks) > 1 and self._launch.is_piped:  # It may wait for a thread, and can go on in real time.
            return False
        is_endless = bool(own) and is_in_endless_loop(Path(own[-1][0]).read_bytes(), own[-1][1])
        return self._time.seconds < self._time.most_seconds and not is_endless

    def _exceeded_limit(self, stuck: fresh.Stuck, where: str) -> str:
        """Raises Refused."""
        if isinstance(stuck, fresh.TooLarge):
            return f"{sentence(TooMuchMemory(memory_limit()))}{where}"
        if TooMuchOutput.__name__ in stuck.output:
            return f"{sentence(TooMuchOutput())}{where}"
        reason = f"has run for {self._time.seconds:g} s without waiting{where}"
        usual = "add --real-time" if self._launch.is_piped else 'raise the setting "compute_limit"'
        remedy = how_to_get_more_time() if self._time.allowance is Allowance.LONG else f"if it needs longer, {usual}"
        if len(stuck.stacks) > 1:  # In real time, another thread may end the loop.
            advice = f"if it waits for one there, add time.sleep(0.01) to the loop; {remedy}"
            raise self.refusal(Refuse(f"{reason}, so simulated time cannot pass and no other thread can run", advice))
        return sentence(EndlessTurn(f"it {reason}; {remedy}"))


def _how_to_serve(launch: Launch, library: str) -> str:
    """As `how_to_serve`; empty unless it is known which system it needs."""
    served = SERVED_TO.get(library, launch.served)
    services = {*served.values()}
    if len(services) != 1 or not services <= {*BUILT_IN} or "::" in launch.arguments[0]:
        return ""
    words = launch.arguments if launch.command else ("python", *launch.arguments)
    code = "\n".join(source.content.decode(errors="replace") for source in own_sources([Path(launch.arguments[0])]))
    return how_to_serve(services.pop(), min(served), shlex.join(words), code)

"""A node's kernel as a machine: packets, timers and requests in, effects out, and a program in between."""

from __future__ import annotations

import shlex
from collections import Counter, deque
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from msgspec.structs import astuple

from algorithms.lives import Life, Uptime, next_life
from algorithms.machine import (
    Answer,
    Asked,
    CancelTimer,
    Effect,
    Event,
    Failed,
    Note,
    Ok,
    Received,
    Record,
    Save,
    Saved,
    Send,
    SetTimer,
    Terminate,
    TimerFired,
    Unknown,
    WallClock,
)
from nodes.random_streams import RandomStream
from playground.extras.hosts.program import calls, pitfalls
from playground.extras.hosts.program.activity import Activity
from playground.extras.hosts.program.calls import EPOCH, NEXT_TERMINAL, Launch, News, script_of
from playground.extras.hosts.program.crash_loop import CrashLoop
from playground.extras.hosts.program.disk import WRITEBACK_DELAY, Journal
from playground.extras.hosts.program.failures import exception_of
from playground.extras.hosts.program.keyboard import Keyboard
from playground.extras.hosts.program.network import Network
from playground.extras.hosts.program.packets import Datagram, Directory, Segment
from playground.extras.hosts.program.process import Process
from playground.extras.hosts.program.transport import Transport
from playground.extras.hosts.program.views import FUNCTIONS, ClientView, Flush, ProgramView
from playground.extras.hosts.variables.reading import VariableSnapshot
from playground.io.run_limits import OVER_LIMIT
from playground.session.debugging import passed_over

if TYPE_CHECKING:
    from playground.extras.hosts.program.trio_sockets import Interface

# The timers. That of a request ends with its id.
SLEEP = "sleep"
RETRANSMIT = "retransmit"
START = "start"
WRITEBACK = "writeback"
REQUEST = "request "

# The timers of the person at the terminal.
TYPE = "type"
INTERRUPT = "interrupt"

KEPT_LINES = 40
LONGEST_TURN = 5_000_000
"""Microseconds. With `in_turn`, a program waits no longer for each one before it."""


class Durable(Record, frozen=True):
    """A message of the machine to itself, which waits for the disk. It answers the `Sync` of this number in the run
    `start` of the program; 0 stands for the boot."""

    start: int
    number: int


class ProgramMachine(WallClock):
    """The machine of one life of a node. Its times are microseconds since the boot."""

    hands_over = True

    def __init__(self, launch: Launch, leader: str = "", is_leader_guessed: bool = False) -> None:
        self.activity = Activity(leader, is_leader_guessed)
        self.failure = ""
        """What has ended the program, if that was an exception or an exit code other than 0."""
        self.printed = deque[str](maxlen=KEPT_LINES)
        """The program's last lines, for the screen."""
        self.reading = VariableSnapshot()
        """The variables of the program, while it runs."""
        self._launch = launch
        self._role = "running" if launch.arguments else "idle"
        self._uptime = Uptime()
        self._now = 0
        self._wall = EPOCH
        self._news: list[News] = []
        self._effects: list[Effect] = []
        self._timers: dict[str, int] = {}
        self._process: Process | None = None
        self.starts = 0
        self._keyboard = Keyboard(launch)
        self._crash_loop = CrashLoop()
        self._is_at_prompt = False
        self._arguments = launch.arguments
        """The arguments of the current start, which for a writer have a new key and value."""
        self._awaited = ""
        """The node whose program has to listen before this one starts."""
        self._due: int | None = None
        """When the program's next timeout runs out."""
        self._neighbours: list[News] = []
        """What each start of the program must know of the shared host."""
        self._functions: tuple[str, ...] = ()
        self._asked: dict[int, Record] = {}
        """By request that has no answer yet: its command."""
        self._outcomes: Counter[type] = Counter()

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        """Take one turn. Raises Refused."""
        self._wall = EPOCH + now + self.wall_offset
        if (uptime := self._uptime.read(now)) > self._now:
            self._now = uptime
        if type(event) is Received:
            self._receive(event.source, event.message)
        elif type(event) is TimerFired:
            self._on_timer(event.name)
        elif type(event) is Asked:
            self._on_request(event.request_id, event.command)
        else:
            self._boot(event.saved, now)
        self._run()
        effects = self._effects.copy()
        self._effects.clear()
        return effects

    # ------------------------------------------------------------ events

    def _boot(self, saved: Saved, now: int) -> None:
        life = next_life(saved, now)
        self._seed = f"{self._launch.seed} {self._launch.node} {life}"
        rng = RandomStream(self._seed, "network")
        self._network = Network(self._launch, rng, self._news, self._effects, self.activity, self._asked)
        self._journal = Journal(saved)
        self._effects += [Save("life", Life(life)), *self._journal.recover()]
        if not self._launch.arguments:
            return
        if self._launch.after and not now:
            self._awaited = self._launch.after[-1]
            self._set(START, self._launch.start + len(self._launch.after) * LONGEST_TURN)
        elif now < self._launch.start:
            self._set(START, self._launch.start - now)
        elif self._launch.is_writer and now:  # Each value belongs to one gap, which its last life may have used.
            self._set(START, self._launch.write_gap)
        elif self._launch.is_for_trio:
            self._start()
        else:  # Checkers are appointed after the first boot, and must see all of its output.
            self._effects.append(Send(self._launch.node, Durable(0, 0)))

    def _start(self) -> None:
        self.starts = self.starts + 1
        self._awaited = ""
        self._keyboard.rewind()
        self._crash_loop.start()
        if self._launch.is_writer:
            self._arguments = self._keyboard.filled(self._launch.arguments, self._wall - EPOCH)
            self._enter(f"$ {shlex.join(self._arguments)}")
        self._process = self._new_process(f"{self._seed} {self.starts}")
        self._role = "running"
        self._due = self._now
        self._news += [*self._neighbours, *self._network.busy_ports]
        self._exchange(self._process)  # The script defines its functions before it is asked for any.
        for request_id, command in self._asked.items():
            self._pass_on(request_id, command)

    def _new_process(self, seed: str) -> Process:
        return Process(self._launch._replace(arguments=self._arguments), seed, self._journal.files())

    def _receive(self, source: str, message: Record) -> None:
        if isinstance(message, Segment):
            self._network.receive(source, message, self._now)
        elif type(message) is Datagram:
            self._network.receive_datagram(source, message, self._now)
        elif type(message) is Directory:
            self._neighbours = [calls.Neighbours(message.ports)]
            self._news += self._neighbours
            if any(node == self._awaited for *_, node in message.ports):
                self._awaited = ""
                self._set(START, max(self._launch.start, self._now + NEXT_TERMINAL))
        elif type(message) is not Durable:
            self._network.hear(message, self._now)
        elif not message.start:
            self._start()
        elif message.start == self.starts:
            self._news.append(calls.Sync(message.number))

    def _on_timer(self, name: str) -> None:
        self._now = max(self._now, self._timers.pop(name))  # A clock that drifts may round down.
        if name == RETRANSMIT:
            self._network.check_timeouts(self._now)
        elif name == START:
            self._start()
        elif name == TYPE:
            self._type()
        elif name == INTERRUPT:
            self._end("no answer in time")
        elif name == WRITEBACK:
            self._effects.append(self._journal.write_back())
        elif name != SLEEP:
            self._answer(int(name.removeprefix(REQUEST)), Unknown("no answer in time"))

    def _on_request(self, request_id: int, command: Record) -> None:
        if type(command) is Flush:
            self._network.touch_all()
            self._effects.append(Answer(request_id, command))
            return
        self._asked[request_id] = command
        if self._role != "running":
            is_done = type(command) is Terminate
            self._answer(request_id, Ok() if is_done else Failed(f"no program is running on {self._launch.node}"))
            return
        if type(command) is not Terminate:
            self._set(f"{REQUEST}{request_id}", self._now + self._launch.timeout)
        if self._process is not None:
            self._pass_on(request_id, command)

    def _pass_on(self, request_id: int, command: Record) -> None:
        if type(command) is Terminate:
            self._news.append(calls.Terminated())
        else:
            self._news.append(calls.Request(request_id, FUNCTIONS[type(command)], astuple(command)))

    # ------------------------------------------------------------ the terminal

    def _on_prompt(self) -> None:
        """A program that has not used the network yet is asking how to start, and gets its answer at once."""
        self.activity.has_prompt = True
        if self._keyboard.is_in_file and not self.activity.addresses:
            self._type()
        elif self._keyboard.has_more:
            self._set(INTERRUPT, None)
            self._set(TYPE, self._now + self._keyboard.pause(self._wall - EPOCH))

    def _type(self) -> None:
        self.activity.writes += not self._keyboard.is_in_file
        line = self._keyboard.next_line(self._wall - EPOCH)
        self._news.append(calls.Piped(line + b"\n"))
        self._enter(f"typed: {'; '.join(line.decode(errors='replace').splitlines())}")

    def _enter(self, note: str) -> None:
        self._effects.append(Note(note))
        if self._launch.is_writer:
            self._set(INTERRUPT, self._now + self._launch.timeout)

    def _end_write(self, failure: str) -> None:
        """A writer is not under test. A person whose client fails or hangs just runs it again."""
        if failure:
            self.activity.write_failure = failure = failure.removeprefix("SystemExit: curl: ")
            self._effects.append(Note(f"the write has failed: {failure}"))
        elif self.activity.has_tried:
            self.activity.writes += 1
        self._set(INTERRUPT, None)
        self._set(START, self._now + self._launch.write_gap)

    # ------------------------------------------------------------ the program

    def _run(self) -> None:
        """Let the program continue for as long as there is news, which sending its bytes may make."""
        while True:
            if self._process is not None and (self._news or (self._due is not None and self._due <= self._now)):
                self._exchange(self._process)
            retry_at = self._network.flush(self._now)
            if retry_at is not None and retry_at < self._timers.get(RETRANSMIT, retry_at + 1):
                self._set(RETRANSMIT, retry_at)  # A timer that comes too early costs less than moving it in each turn.
            if self._process is None or not self._news:
                break
        self._news.clear()
        if self._due != self._timers.get(SLEEP):
            self._set(SLEEP, self._due)

    def _exchange(self, process: Process) -> None:
        self._due, made = process.ask((self._now, self._wall, self._news))
        self._crash_loop.take(self._news, made)
        self._news.clear()
        self._network.now = self._now
        for call in made:
            if (handler := NETWORK.get(type(call))) is not None:
                handler(self._network, call)
            else:
                self._carry_out(process, call)
        if self._is_at_prompt and self._process is not None:  # Only now, since a later call may have opened a port.
            self._on_prompt()
        self._is_at_prompt = False
        if self._journal.has_news:
            self._effects.append(self._journal.write(sync=False))

    def _carry_out(self, process: Process, call: calls.Call) -> None:
        match call:
            case calls.Print(calls.STDERR) | calls.Raised() | calls.Timeout() if self._launch.is_writer:
                pass  # `_end_write` reports its failure in one line.
            case calls.Reading():
                self._is_at_prompt = True
            case calls.Print(rule, line, level, task):
                self._effects.append(Note(line, rule=rule, level=level, task=task))
                self.printed.append(line)
                self.activity.take_line(line, level)
            case calls.Store(change):
                self._journal.add(change)
                self.activity.take_change(change)
                if WRITEBACK not in self._timers and self._launch.edition > 1:
                    self._set(WRITEBACK, self._now + WRITEBACK_DELAY)
            case calls.Sync(number):
                self._effects += [
                    self._journal.write(sync=True),
                    Send(self._launch.node, Durable(self.starts, number)),
                ]
            case calls.SetKeepAlive():
                self._network.set_keep_alive(call, self._now)
            case calls.Offer(functions):
                self._functions = functions
            case calls.Reply(request_id, outcome, value):
                kind = Failed if outcome == "Failed" else Unknown
                self._answer(request_id, Ok(value) if outcome == "Ok" else kind(str(value)))
            case calls.Exit(failure):
                self._end(failure)
            case calls.Refuse():
                raise process.refusal(call)
            case _:
                self._note(call)

    def _note(self, call: calls.Call) -> None:
        match call:
            case calls.Variables() if self._process is not None:
                self.reading = self.reading.after(*astuple(call))
            case calls.Protobuf() | calls.Spun():
                self.activity.take_trace(call)
            case calls.Imported(library):
                self.activity.imported.append(library)
            case calls.StoodIn(library):
                self.activity.stand_ins.append(library)
            case calls.Opened():
                self._note_opening(call)
            case calls.StillInUse(port):
                self._network.note_pitfall(pitfalls.time_wait(self._launch.node, port))
            case calls.Timeout():
                self.activity.timeouts.append(call)
            case calls.PassedOver(place):
                self.activity.breakpoints.append(passed_over(place, shlex.join(self._launch.arguments)))
            case _:
                self._tell(call)

    def _note_opening(self, call: calls.Opened) -> None:
        if call.reads:
            self._journal.read_files.add(call.file)
        if call.writes:
            self.activity.written_at[call.file] = call.place
        if call.is_log:
            self.activity.log_files.add(call.file)

    def _tell(self, call: calls.Call) -> None:
        """Take a call that gets a note."""
        match call:
            case calls.Switched():
                self.activity.switches[call.sentence] = None
                self._effects.append(Note(call.sentence))
            case calls.Redirected(address, port):
                self.activity.redirected[address] = port
                self._effects.append(Note(f"nothing listens at {address}, so it leads to {self._launch.served[port]}"))
            case calls.Caught(failure):
                self._effects.append(Note(failure, level=calls.CAUGHT))
            case calls.Raised(what, failure):
                self.activity.raised.append(call)
                self._network.note_exception()
                self._effects.append(Note(f"a {what} has died: {failure}"))

    def _end(self, failure: str) -> None:
        """A supervisor makes up for a crash, but not for a `CrashLoop`, an exceeded limit or an `assert`.

        Many programs answer SIGTERM with an exit code such as 143, which is no crash.
        """
        self._process = None
        self._due = None
        self.reading = VariableSnapshot()
        if failure:
            self._network.note_exception()
        self._network.close_all()
        self._set(TYPE, None)
        if self._launch.is_writer:
            self._end_write(failure)
            return
        is_stopped = any(type(command) is Terminate for command in self._asked.values())
        exception = exception_of(failure)
        failure = "" if is_stopped and exception == SystemExit.__name__ else failure
        self.activity.has_finished = not (failure or is_stopped)
        self.activity.crashes += filter(None, [failure])
        self.activity.fatal_file = self._crash_loop.end(failure if self._launch.edition > 1 else "")
        self._role = "failed" if failure else "ended"
        self._effects.append(Note(f"the program has failed: {failure}" if failure else "the program has ended"))
        if not self._launch.restart or exception in (AssertionError.__name__, *OVER_LIMIT):
            self.failure = failure
        elif self._crash_loop.is_certain:
            self.failure = f"{failure}, again after each restart"
        elif failure and not is_stopped:
            self._set(START, self._now + self._launch.restart)
        for request_id, command in list(self._asked.items()):
            self._answer(request_id, Ok() if type(command) is Terminate else Unknown("the program has ended"))

    def _answer(self, request_id: int, outcome: Record) -> None:
        if self._asked.pop(request_id, None) is not None:
            self._outcomes[type(outcome)] += 1
            self._set(f"{REQUEST}{request_id}", None)
            self._effects.append(Answer(request_id, outcome))

    def _set(self, timer: str, due: int | None) -> None:
        if due is not None:
            self._timers[timer] = due
            wait = max(0, due - self._now)
            self._effects.append(SetTimer(timer, wait, wait))
        elif self._timers.pop(timer, None) is not None:
            self._effects.append(CancelTimer(timer))

    # ------------------------------------------------------------ looking

    @property
    def is_starting(self) -> bool:
        """Whether it has a program that has not run yet, or of which the next restart will show whether it can."""
        is_due = self._role == "running" or (self._crash_loop.is_suspected and START in self._timers)
        return is_due and self._process is None and not self._launch.is_writer

    @property
    def leads(self) -> str:
        """As in its view, which takes far longer to make."""
        claimed = self.activity.claims.own if self._role == "running" else ""
        return claimed or (str(self.reading.term) if self.reading.leads else "")

    def waiting(self) -> calls.Waiting:
        """Where its threads and tasks wait."""
        return calls.Waiting(()) if self._process is None else self._process.waiting()

    @property
    def journal(self) -> Journal:
        return self._journal

    def drain_buffers(self) -> None:
        """Move the program's buffered writes into the journal. The run cannot continue afterwards."""
        if self._process is not None and self.activity.written_at:
            for write in self._process.drain().writes:
                self._journal.add(write.change)

    @property
    def transport(self) -> Transport:
        return self._network.transport

    @property
    def interface(self) -> Interface:
        """The node's network for the tasks of a test."""
        from playground.extras.hosts.program.trio_sockets import Interface  # It loads Trio, which only tests need.

        launch = self._launch
        return Interface(launch.node, launch.addresses, RandomStream(self._seed, "tasks"), self._network.transport)

    def view(self) -> ProgramView:
        """The state of the program and its sockets."""
        launch = self._launch
        if not hasattr(self, "_network"):  # Another service of the node is booting first.
            return ProgramView()
        transport = self._network.transport
        ports = (*(f"tcp/{port}" for port in transport.backlogs), *(f"udp/{port}" for port in transport.mailboxes))
        if not launch.arguments:
            return ProgramView(self._role, self._network.count, ports)
        crashes = self.activity.crashes
        script = script_of(launch.arguments)
        crash = crashes[-1] if crashes else ""
        facts = self._role, self._network.count, ports, script, self.failure, self.leads, crash
        if not launch.timeout:
            return ProgramView(*facts)
        ended = self._outcomes
        return ClientView(*facts, self._functions, ended[Ok], len(self._asked), ended[Failed], ended[Unknown])


NETWORK: dict[type, Callable[[Network, Any], None]] = {
    calls.Bytes: Network.write,
    calls.Room: Network.make_room,
    calls.End: Network.end,
    calls.Close: Network.close,
    calls.Connect: Network.connect,
    calls.Port: Network.open_port,
    calls.Hidden: Network.hide_port,
    calls.Used: Network.note_address,
    calls.Packet: Network.post,
}

"""The simulated kernel of a node, which runs a user's program in a real process.

`ProgramMachine` is a state machine like any other in the simulation: each *turn* handles one event (a packet, a timer,
a request or the boot) and returns effects. Within a turn, the machine sends the process its *news*, such as received
bytes. The process runs until all its threads block, and replies with its *calls*, the equivalent of system calls, which
the machine executes against the simulated network and disk. `calls.py` defines both kinds of message.

The machine also acts as the program's supervisor, which restarts it after a crash, and as the user at its terminal. A
*writer* is a client program that is not under test, and is run repeatedly only to send writes to the servers.
"""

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
from playground.cluster import passed_over
from playground.io import OVER_LIMIT
from playground.usercode.hosts.program import calls, pitfalls
from playground.usercode.hosts.program.activity import Activity
from playground.usercode.hosts.program.calls import EPOCH, NEXT_TERMINAL, Launch, News, script_of
from playground.usercode.hosts.program.crash_loop import CrashLoop
from playground.usercode.hosts.program.disk import WRITEBACK_DELAY, Journal
from playground.usercode.hosts.program.failures import exception_of
from playground.usercode.hosts.program.keyboard import Keyboard
from playground.usercode.hosts.program.network import Network
from playground.usercode.hosts.program.packets import Datagram, Directory, Segment
from playground.usercode.hosts.program.process import Process
from playground.usercode.hosts.program.transport import Transport
from playground.usercode.hosts.program.views import FUNCTIONS, ClientView, Flush, ProgramView
from playground.usercode.hosts.variables import VariableSnapshot

if TYPE_CHECKING:
    from playground.usercode.hosts.program.trio_sockets import Interface

# The names of timers. A request's timer is named `REQUEST` followed by the request ID.
SLEEP = "sleep"
RETRANSMIT = "retransmit"
START = "start"
WRITEBACK = "writeback"
REQUEST = "request "

# The timers of the simulated user, who types the next line or interrupts a writer that hangs.
TYPE = "type"
INTERRUPT = "interrupt"

# The values of `ProgramView.role`. The docstring of `ProgramMachine` has the transitions.
_IDLE = "idle"
_RUNNING = "running"
_ENDED = "ended"
_FAILED = "failed"

_AT_BOOT = 0
"""The `Durable.start` that starts the program after a boot. The program's own starts are numbered from 1."""

KEPT_LINES = 40
"""How many lines of recent output are kept for display."""
LONGEST_TURN = 5_000_000
"""When programs start in sequence (`in_turn`), the longest that a program waits for each earlier one (us)."""


class Durable(Record, frozen=True):
    """A message from the machine to itself, which is delivered only once earlier writes have reached the disk.

    It completes the `Sync` call `number` of the program's `start`-th start. `_AT_BOOT` starts the program instead.
    """

    start: int
    number: int


class ProgramMachine(WallClock):
    """The kernel of one node from a boot until it goes down. Times are in microseconds.

    `launch` describes the program to run. `leader` is the pattern of the lines in which it claims leadership, and
    `is_leader_guessed` indicates that the user did not specify it.

    The first event must be the boot, which creates `_seed`, `_network` and `_journal`. The states are:

        `_role`          `_process`   meaning
        idle             None         The node has no program. This never changes.
        running          None         The first start is pending, or a writer is between two runs.
        running          a process    The program is running.
        ended, failed    None         The program has exited. Requests fail immediately.

    `_start_program` creates the process and `_end_program` drops it. A failed program runs again if `_supervise_exit`
    schedules a restart.

    `_now` is the time since the boot. `_wall_time` is the time of day, and includes the inherited `wall_offset`, which
    the simulator keeps up to date.
    """

    hands_over = True
    """The machine accepts `Terminate`, the equivalent of SIGTERM."""

    def __init__(self, launch: Launch, leader: str = "", is_leader_guessed: bool = False) -> None:
        self.activity = Activity(leader, is_leader_guessed)
        """What the program has done, for checkers and reports."""
        self.failure = ""
        """The exception or nonzero exit code that ended the program, unless a restart makes up for it."""
        self.printed = deque[str](maxlen=KEPT_LINES)
        """The program's most recent output, for the terminal UI."""
        self.reading = VariableSnapshot()
        """The variables of the program, while it runs."""
        self._launch = launch
        self._role = _RUNNING if launch.arguments else _IDLE

        self._uptime = Uptime()
        self._now = 0
        self._wall_time = EPOCH
        self._news: list[News] = []
        """What the process has not yet been sent. `Network` appends to this list too, so it is never replaced."""
        self._effects: list[Effect] = []
        """The effects of the current turn, also shared with `Network`."""
        self._timers: dict[str, int] = {}
        """The due time of each active timer."""

        self._process: Process | None = None
        self.starts = 0
        """How often the program has been started since the boot."""
        self._keyboard = Keyboard(launch)
        self._crash_loop = CrashLoop()
        self._is_at_prompt = False
        """Whether the program has read from its terminal during the current `_exchange`."""
        self._arguments = launch.arguments
        """The arguments of the current start. A writer gets a new key and value each time."""
        self._predecessor = ""
        """The node whose program must be listening before this one starts, or "" if there is none."""
        self._wake_at: int | None = None
        """When the program's next timeout expires, or None if only news can wake it."""
        self._neighbours: list[News] = []
        """The ports of other programs on a shared host, which each start of the program is sent."""

        self._functions: tuple[str, ...] = ()
        """The request handlers that the script defines, such as `get` and `put`."""
        self._pending_requests: dict[int, Record] = {}
        """The command of each request that has no response yet, by request ID. It is shared with `Network`."""
        self._outcomes: Counter[type] = Counter()
        """How many requests have ended in `Ok`, `Failed` and `Unknown`."""

    def handle(self, event: Event, now: int) -> Sequence[Effect]:
        """Handle one event, run the program until it blocks, and return the effects.

        Raises Refused if the program does something that cannot be simulated.
        """
        self._wall_time = EPOCH + now + self.wall_offset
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
        self._run_until_idle()

        effects = self._effects.copy()
        self._effects.clear()
        return effects

    # ------------------------------------------------------------ events

    def _boot(self, saved: Saved, now: int) -> None:
        """Set up the network, recover the disk, and start the program or schedule its start."""
        launch = self._launch
        incarnation = next_life(saved, now)
        self._seed = f"{launch.seed} {launch.node} {incarnation}"
        rng = RandomStream(self._seed, "network")
        self._network = Network(launch, rng, self._news, self._effects, self.activity, self._pending_requests)
        self._journal = Journal(saved)
        self._effects += [Save("life", Life(incarnation)), *self._journal.recover()]
        if not launch.arguments:
            return

        is_first_boot = now == 0
        if launch.after and is_first_boot:
            # This timer is only a fallback. `_on_directory` resets it once the predecessor is listening.
            self._predecessor = launch.after[-1]
            self._set_timer(START, launch.start + len(launch.after) * LONGEST_TURN)
        elif now < launch.start:
            self._set_timer(START, launch.start - now)
        elif launch.is_writer and not is_first_boot:
            # Each interval has its own value, and the previous incarnation may have written the current one.
            self._set_timer(START, launch.write_gap)
        elif launch.is_for_trio:
            self._start_program()
        else:
            # Start in a later turn. Checkers are attached after the first boot, and must see all of the output.
            self._effects.append(Send(launch.node, Durable(start=_AT_BOOT, number=0)))

    def _start_program(self) -> None:
        """Start a new process for the program, and pass it the pending requests."""
        self.starts += 1
        self._predecessor = ""
        self._keyboard.rewind()
        self._crash_loop.start()
        if self._launch.is_writer:
            self._arguments = self._keyboard.filled(self._launch.arguments, self._wall_time - EPOCH)
            self._note_input(f"$ {shlex.join(self._arguments)}")
        self._process = self._new_process(f"{self._seed} {self.starts}")
        self._role = _RUNNING

        self._wake_at = self._now
        self._news += [*self._neighbours, *self._network.busy_ports]
        self._exchange(self._process)  # The script must define its handlers before it receives a request.
        for request_id, command in self._pending_requests.items():
            self._forward_request(request_id, command)

    def _new_process(self, seed: str) -> Process:
        """Create the program's process, with the files that are currently on the node's disk."""
        return Process(self._launch._replace(arguments=self._arguments), seed, self._journal.files())

    def _receive(self, source: str, message: Record) -> None:
        """Handle a message from another node, or a `Durable` from this one."""
        if isinstance(message, Segment):
            self._network.receive(source, message, self._now)
        elif type(message) is Datagram:
            self._network.receive_datagram(source, message, self._now)
        elif type(message) is Directory:
            self._on_directory(message)
        elif type(message) is not Durable:
            self._network.hear(message, self._now)
        elif message.start == _AT_BOOT:
            self._start_program()
        elif message.start == self.starts:  # A sync from an earlier process is ignored.
            self._news.append(calls.Sync(message.number))

    def _on_directory(self, directory: Directory) -> None:
        """Update the ports of the shared host, and schedule the program's start if its predecessor is listening."""
        self._neighbours = [calls.Neighbours(directory.ports)]
        self._news += self._neighbours
        if any(node == self._predecessor for *_, node in directory.ports):
            self._predecessor = ""
            self._set_timer(START, max(self._launch.start, self._now + NEXT_TERMINAL))

    def _on_timer(self, name: str) -> None:
        """Handle an expired timer. `SLEEP` needs no action, because every turn ends by running the program."""
        self._now = max(self._now, self._timers.pop(name))  # A drifting clock may round to just before the due time.
        if name == RETRANSMIT:
            self._network.check_timeouts(self._now)
        elif name == START:
            self._start_program()
        elif name == TYPE:
            self._type_line()
        elif name == INTERRUPT:
            self._end_program("no answer in time")
        elif name == WRITEBACK:
            self._effects.append(self._journal.write_back())
        elif name != SLEEP:
            request_id = int(name.removeprefix(REQUEST))
            self._respond(request_id, Unknown("no answer in time"))

    def _on_request(self, request_id: int, command: Record) -> None:
        """Accept a request. If the program is about to start, the request waits for it."""
        if type(command) is Flush:  # A test's task has used this node's sockets, and needs a turn to send the data.
            self._network.touch_all()
            self._effects.append(Answer(request_id, command))
            return

        self._pending_requests[request_id] = command
        is_terminate = type(command) is Terminate
        if self._role != _RUNNING:
            outcome = Ok() if is_terminate else Failed(f"no program is running on {self._launch.node}")
            self._respond(request_id, outcome)
            return

        if not is_terminate:
            self._set_timer(f"{REQUEST}{request_id}", self._now + self._launch.timeout)
        if self._process is not None:
            self._forward_request(request_id, command)

    def _forward_request(self, request_id: int, command: Record) -> None:
        """Queue a request for the process, as a termination signal or as a call of one of the script's handlers."""
        if type(command) is Terminate:
            self._news.append(calls.Terminated())
        else:
            self._news.append(calls.Request(request_id, FUNCTIONS[type(command)], astuple(command)))

    # ------------------------------------------------------------ the terminal

    def _on_prompt(self) -> None:
        """Type the next line, or schedule it, when the program reads from its terminal.

        A program that has not used the network yet is prompting for its configuration, and gets the line immediately.
        """
        self.activity.has_prompt = True
        if self._keyboard.is_in_file and not self.activity.addresses:
            self._type_line()
        elif self._keyboard.has_more:
            self._cancel_timer(INTERRUPT)
            self._set_timer(TYPE, self._now + self._keyboard.pause(self._wall_time - EPOCH))

    def _type_line(self) -> None:
        """Send the next line to the program's standard input. Lines after those of the input file are writes."""
        if not self._keyboard.is_in_file:
            self.activity.writes += 1
        line = self._keyboard.next_line(self._wall_time - EPOCH)
        self._news.append(calls.Piped(line + b"\n"))
        text = "; ".join(line.decode(errors="replace").splitlines())
        self._note_input(f"typed: {text}")

    def _note_input(self, note: str) -> None:
        """Log a command or line that the user entered, and start the timeout if the program is a writer."""
        self._effects.append(Note(note))
        if self._launch.is_writer:
            self._set_timer(INTERRUPT, self._now + self._launch.timeout)

    def _end_write(self, failure: str) -> None:
        """Record a writer's outcome and schedule its next run.

        A writer is not under test. If it fails or hangs, it is run again, as a user would do.
        """
        if failure:
            reason = failure.removeprefix("SystemExit: curl: ")
            self.activity.write_failure = reason
            self._effects.append(Note(f"the write has failed: {reason}"))
        elif self.activity.has_tried:
            self.activity.writes += 1
        self._cancel_timer(INTERRUPT)
        self._set_timer(START, self._now + self._launch.write_gap)

    # ------------------------------------------------------------ the program

    def _run_until_idle(self) -> None:
        """Run the program and flush its sockets until it has no more news. Flushing can itself produce news."""
        while True:
            is_timeout_due = self._wake_at is not None and self._wake_at <= self._now
            if self._process is not None and (self._news or is_timeout_due):
                self._exchange(self._process)

            # The timer only ever moves earlier. Letting it fire too soon is cheaper than resetting it in every turn.
            retry_at = self._network.flush(self._now)
            if retry_at is not None and (RETRANSMIT not in self._timers or retry_at < self._timers[RETRANSMIT]):
                self._set_timer(RETRANSMIT, retry_at)

            if self._process is None or not self._news:
                break

        self._news.clear()
        if self._wake_at != self._timers.get(SLEEP):
            if self._wake_at is None:
                self._cancel_timer(SLEEP)
            else:
                self._set_timer(SLEEP, self._wake_at)

    def _exchange(self, process: Process) -> None:
        """Send the process its news, wait until it blocks, and execute the calls that it made."""
        self._wake_at, new_calls = process.ask((self._now, self._wall_time, self._news))
        self._crash_loop.take(self._news, new_calls)
        self._news.clear()

        self._network.now = self._now
        for call in new_calls:
            if (handler := NETWORK.get(type(call))) is not None:
                handler(self._network, call)
            else:
                self._execute(process, call)

        # The prompt is handled after all calls, because a later call may have opened a port.
        if self._is_at_prompt and self._process is not None:
            self._on_prompt()
        self._is_at_prompt = False
        if self._journal.has_news:
            self._effects.append(self._journal.write(sync=False))

    def _execute(self, process: Process, call: calls.Call) -> None:
        """Execute a call that has no handler in `NETWORK`.

        Calls that only report something fall through to `_record_activity`, and from there to `_log_call`.
        """
        match call:
            case calls.Print(calls.STDERR) | calls.Raised() | calls.Timeout() if self._launch.is_writer:
                pass  # `_end_write` reports a writer's failure in one line.
            case calls.Reading():
                self._is_at_prompt = True
            case calls.Print(rule, line, level, task):
                self._effects.append(Note(line, rule=rule, level=level, task=task))
                self.printed.append(line)
                self.activity.take_line(line, level)
            case calls.Store(change):
                self._journal.add(change)
                self.activity.take_change(change)
                # Like Linux, write unsynced data back after a delay.
                if WRITEBACK not in self._timers:
                    self._set_timer(WRITEBACK, self._now + WRITEBACK_DELAY)
            case calls.Sync(number):  # The message must follow the write, so that it waits for the disk.
                self._effects += [
                    self._journal.write(sync=True),
                    Send(self._launch.node, Durable(self.starts, number)),
                ]
            case calls.SetKeepAlive():
                self._network.set_keep_alive(call, self._now)
            case calls.Offer(functions):
                self._functions = functions
            case calls.Reply():
                self._respond(call.request_id, _outcome_of(call))
            case calls.Exit(failure):
                self._end_program(failure)
            case calls.Refuse():
                raise process.refusal(call)
            case _:
                self._record_activity(call)

    def _record_activity(self, call: calls.Call) -> None:
        """Record a call that only reports what the program did, for use by checkers and reports."""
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
                self._record_open(call)
            case calls.StillInUse(port):
                self._network.note_pitfall(pitfalls.time_wait(self._launch.node, port))
            case calls.Timeout():
                self.activity.timeouts.append(call)
            case calls.PassedOver(place):
                self.activity.breakpoints.append(passed_over(place, shlex.join(self._launch.arguments)))
            case _:
                self._log_call(call)

    def _record_open(self, call: calls.Opened) -> None:
        """Record whether the program opened a file for reading, for writing or as a log."""
        if call.reads:
            self._journal.read_files.add(call.file)
        if call.writes:
            self.activity.written_at[call.file] = call.place
        if call.is_log:
            self.activity.log_files.add(call.file)

    def _log_call(self, call: calls.Call) -> None:
        """Record a call that also appears in the event log."""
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

    def _end_program(self, failure: str) -> None:
        """Clean up after the process, and complete its pending requests. `failure` is "" after a normal exit."""
        self._process = None
        self._wake_at = None
        self.reading = VariableSnapshot()
        if failure:
            self._network.note_exception()
        self._network.close_all()
        self._cancel_timer(TYPE)
        if self._launch.is_writer:
            self._end_write(failure)
            return

        self._supervise_exit(failure)  # This looks for a pending `Terminate`, so it must precede the responses.
        for request_id, command in list(self._pending_requests.items()):
            outcome = Ok() if type(command) is Terminate else Unknown("the program has ended")
            self._respond(request_id, outcome)

    def _supervise_exit(self, failure: str) -> None:
        """Record how the program ended, and either schedule a restart or set `self.failure`.

        If restarts are enabled, they make up for a crash, but not for a crash loop, an exceeded limit or an `assert`.
        """
        was_terminated = any(type(command) is Terminate for command in self._pending_requests.values())
        exception = exception_of(failure)
        if was_terminated and exception == SystemExit.__name__:
            failure = ""  # Many programs respond to SIGTERM with an exit code such as 143, which is not a crash.

        self.activity.has_finished = not failure and not was_terminated
        self.activity.fatal_file = self._crash_loop.end(failure)
        if failure:
            self.activity.crashes.append(failure)
            self._role = _FAILED
            self._effects.append(Note(f"the program has failed: {failure}"))
        else:
            self._role = _ENDED
            self._effects.append(Note("the program has ended"))

        if not self._launch.restart or exception in (AssertionError.__name__, *OVER_LIMIT):
            self.failure = failure
        elif self._crash_loop.is_certain:
            self.failure = f"{failure}, again after each restart"
        elif failure and not was_terminated:
            self._set_timer(START, self._now + self._launch.restart)

    def _respond(self, request_id: int, outcome: Record) -> None:
        """Complete a request with `outcome`, unless it has already been completed."""
        if self._pending_requests.pop(request_id, None) is not None:
            self._outcomes[type(outcome)] += 1
            self._cancel_timer(f"{REQUEST}{request_id}")
            self._effects.append(Answer(request_id, outcome))

    def _set_timer(self, timer: str, due: int) -> None:
        """Set a timer to expire at the time `due`, replacing any earlier one of the same name."""
        self._timers[timer] = due
        wait = max(0, due - self._now)
        self._effects.append(SetTimer(timer, wait, wait))

    def _cancel_timer(self, timer: str) -> None:
        if self._timers.pop(timer, None) is not None:
            self._effects.append(CancelTimer(timer))

    # ------------------------------------------------------------ inspection

    @property
    def is_starting(self) -> bool:
        """Whether the program has not started yet, or awaits a restart that may confirm a crash loop."""
        if self._process is not None or self._launch.is_writer:
            return False
        return self._role == _RUNNING or (self._crash_loop.is_suspected and START in self._timers)

    @property
    def leads(self) -> str:
        """The term that the program leads according to its output or variables, or "". Cheaper than `view().leads`."""
        if self._role == _RUNNING and (claimed_term := self.activity.claims.own):
            return claimed_term
        return str(self.reading.term) if self.reading.leads else ""

    def waiting(self) -> calls.Waiting:
        """Query the process for where its threads and tasks are blocked."""
        return calls.Waiting(()) if self._process is None else self._process.waiting()

    @property
    def journal(self) -> Journal:
        """The log of the program's file changes, from which its files are restored."""
        return self._journal

    def drain_buffers(self) -> None:
        """Move the program's buffered writes into the journal. The run cannot continue afterwards."""
        if self._process is not None and self.activity.written_at:
            for write in self._process.drain().writes:
                self._journal.add(write.change)

    @property
    def transport(self) -> Transport:
        """The node's transport layer, which holds its connections and open ports."""
        return self._network.transport

    @property
    def interface(self) -> Interface:
        """The node's network interface, for the Trio tasks of a test."""
        from playground.usercode.hosts.program.trio_sockets import Interface  # Imports Trio, which only tests need.

        launch = self._launch
        return Interface(launch.node, launch.addresses, RandomStream(self._seed, "tasks"), self._network.transport)

    def view(self) -> ProgramView:
        """Return a snapshot of the program and its sockets. For a client, it includes request counts."""
        if not hasattr(self, "_network"):  # This machine has not booted, as another service of the node boots first.
            return ProgramView()

        launch = self._launch
        transport = self._network.transport
        tcp_ports = [f"tcp/{port}" for port in transport.backlogs]
        udp_ports = [f"udp/{port}" for port in transport.mailboxes]
        ports = (*tcp_ports, *udp_ports)
        if not launch.arguments:
            return ProgramView(self._role, self._network.count, ports)

        crashes = self.activity.crashes
        script = script_of(launch.arguments)
        last_crash = crashes[-1] if crashes else ""
        common_fields = self._role, self._network.count, ports, script, self.failure, self.leads, last_crash
        if not launch.timeout:  # Only clients have a request timeout.
            return ProgramView(*common_fields)
        return ClientView(
            *common_fields,
            commands=self._functions,
            done=self._outcomes[Ok],
            outstanding=len(self._pending_requests),
            failed=self._outcomes[Failed],
            unknown=self._outcomes[Unknown],
        )


def _outcome_of(reply: calls.Reply) -> Record:
    """Convert the program's reply to the outcome of a request."""
    if reply.outcome == "Ok":
        return Ok(reply.value)
    reason = str(reply.value)
    return Failed(reason) if reply.outcome == "Failed" else Unknown(reason)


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
"""The `Network` method that executes each type of socket call."""

"""What `playground serve` does: it opens the ports, serves with or without the screen, and reports."""

import io
import ipaddress
import json
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack, closing, suppress
from queue import Queue

import msgspec

from algorithms.units import SECOND
from playground.cli.handlers.run_files import history_of, saved_after_an_error
from playground.cluster import Session, save
from playground.config import timings_in_words
from playground.debugger.saved_runs import how_to_replay, origin_of
from playground.io import (
    MB,
    RECORDING,
    BadInput,
    Output,
    as_argument,
    brief,
    can_show_screen,
    handled,
    interrupts_noted,
    outputs,
    read_duration,
    say,
    say_json,
    tell,
    with_lazy_collector,
)
from playground.language import LONGEST_SENTENCE
from playground.nemesis import Chaos
from playground.record import RunRecord
from playground.report import as_json, print_report
from playground.runner import Run, refuse_gaps
from playground.scripts.files import Scenario
from playground.serve import (
    LOOPBACK,
    Binding,
    ControlPort,
    Drivers,
    Limits,
    NotYet,
    Ports,
    Remote,
    Server,
    allowing,
    chaos_for,
    find_program,
    names_a_cluster,
    real_now,
    served_scenario,
    warm_up,
    ways_out,
)
from playground.system_api import Done
from playground.text import Report, format_value

STDERR = 2

MOST_NOTICES = 100
"""Clients cause notices. Without a limit they could fill a pipe that nobody reads, and so stop the cluster."""


class Options(msgspec.Struct, frozen=True):
    headless: bool
    nodes: int | None
    settings: tuple[str, ...]
    seed: int | None
    host: str
    port: int | None
    duration: str | None
    json: bool
    save: str | None
    history: str | None
    force: bool
    verbose: bool
    chaos: str | None = None
    chaos_for: str | None = None
    control_port: int = 0
    program: tuple[str, ...] | None = None
    """The words after `--`."""
    real_timings: bool = False
    allow: tuple[str, ...] = ()


def serve_cluster(what: Sequence[str], options: Options) -> int:
    """Serve until the person, the user's program or the control API ends it. Returns the exit code."""
    if not what and options.program and names_a_cluster(options.program[0]):  # Here `--` only ends the options.
        what = options.program
        options = msgspec.structs.replace(options, program=None)
    scenario = served_scenario(what, options.nodes, options.settings, _notice, options.real_timings)
    scenario = allowing(scenario, options.allow)
    chaos = _chaos(scenario, options)
    seed = scenario.seed if options.seed is None else options.seed
    scenario = msgspec.structs.replace(scenario, seed=seed, chaos=None if chaos else scenario.chaos)
    if options.program == ():
        raise BadInput('expected a command after "--", as in: playground serve -- npm test')
    if options.program:
        find_program(options.program)
    paths = {"--save": options.save, "--history": options.history}
    files = outputs(paths, options.force, tuple(what), printed="--json" if options.json else "")
    reserves_stdout = options.json or any(file.is_printed for file in files.values())
    binding = Binding(_address(options.host), 0 if options.program and options.port is None else options.port)
    if binding.warning:
        tell(f"playground: {binding.warning}")
    with ExitStack() as stack:
        drivers = Drivers(stack, options.program or (), chaos, options.control_port)
        code = 0
        stack.enter_context(saved_after_an_error(lambda: drivers.run, files, lambda run, _: origin_of(run.recording)))
        if options.headless or reserves_stdout or options.duration is not None or not can_show_screen():
            run = _serve_headless(scenario, binding, options, drivers, reserves_stdout)
        else:
            from tui.app import serve

            run, _, code = serve(scenario, binding, drivers.begin_behind_screen)
            for sentence in timings_in_words(scenario.spec):
                say(sentence)
        with run.guard():
            return max(code, _report(run, drivers, options, files))


def _notice(sentence: str) -> None:
    tell(f"playground: {sentence}")


def _chaos(scenario: Scenario, options: Options) -> Chaos | None:
    if options.chaos is None and options.chaos_for is not None:
        raise BadInput("--chaos-for requires --chaos, as in --chaos leaders --chaos-for 20s")
    if options.chaos is None:
        return None
    duration = None if options.chaos_for is None else read_duration(options.chaos_for)
    if duration is not None and duration <= 0:
        raise BadInput(f"--chaos-for must be a duration such as 20s, not {options.chaos_for}")
    return chaos_for(scenario.spec, options.chaos, duration)


def _address(host: str) -> str:
    try:
        return LOOPBACK if host == "localhost" else str(ipaddress.ip_address(host))
    except ValueError:
        raise BadInput(f'--host must be an IP address, such as {LOOPBACK} or 0.0.0.0, not "{brief(host)}"') from None


@with_lazy_collector()
def _serve_headless(
    scenario: Scenario, binding: Binding, options: Options, drivers: Drivers, reserves_stdout: bool
) -> Run:
    duration = read_duration(options.duration) if options.duration is not None else sys.maxsize
    if duration < 0:
        raise BadInput(f"--time must be a duration such as 30s, not {options.duration}")
    signals: list[int] = []
    with handled(signals.append, signal.SIGINT, signal.SIGTERM), Run.guarded(scenario) as run:
        warm_up(run)
        prompt = Prompt(run.session, tell if options.json else say)
        with closing(Ports(run.session, binding, Limits(), prompt.notice)) as ports:
            server = Server(ports, run.play_to)
            end = run.session.world.now + duration
            give_up = real_now() + duration  # Time stands until the program connects, which it may never do.
            drivers.open(run, server)
            if options.json:
                _announce_as_json(ports, drivers.control)
            else:
                _announce(ports, drivers.control, is_brief=bool(options.program))
            drivers.start_program(STDERR if reserves_stdout else None)  # Our own output must stay parsable.
            if not options.program:  # Otherwise standard input is the program's.
                prompt.listen(drivers.remote)
            while not signals and server.world.now < end and not drivers.are_done():
                if server.is_held() and real_now() > give_up:
                    break
                prompt.attend()
                server.step()
                ports.wait(server.leisure)
            ports.hang_up()
    return run


def _announce(ports: Ports, control: ControlPort, is_brief: bool) -> None:
    examples: dict[str, str] = {}
    for title, group in ports.groups().items():
        adapter = ports.session.system(group[0].service).load_adapter()
        say(f"{title} speaks {adapter.protocol}: {', '.join(f'{port.server} {port}' for port in group)}")
        (host, port) = group[0].address
        addresses = ",".join(map(str, group))
        examples.setdefault(adapter.protocol, adapter.example.format(host=host, port=port, addresses=addresses))
    for sentence in timings_in_words(ports.session.spec):
        say(sentence)
    if is_brief:
        return
    say(f"The control API for playground do and playground ask: {control.url}")
    for example in examples.values():
        say(f"  try: {example}")
    say(f'Type commands such as "kill {ports.session.spec.nodes[0]}". Ctrl-C ends the run and checks it.')


def _announce_as_json(ports: Ports, control: ControlPort) -> None:
    found = {"ports": ports.listed(), "control": {"url": control.url, "token": control.token}}
    say_json(json.dumps(found | {"timings": list(timings_in_words(ports.session.spec))}))


class Prompt:
    """Carries out the lines of standard input. Its end does not end the run, because a service may have none."""

    def __init__(self, session: Session, write: Callable[[str], None]) -> None:
        self._session = session
        self._write = write
        self._lines: Queue[bytes] = Queue(1)
        self._current: tuple[str, Callable[[], Done]] | None = None
        """The line that is waiting for its turn, and the function that carries it out."""
        self._open: list[Done] = []
        self._notices = 0

    def listen(self, remote: Remote) -> None:
        self._remote = remote
        if hasattr(signal, "SIGTTIN"):  # Otherwise a shell's background job is stopped when it reads.
            signal.signal(signal.SIGTTIN, signal.SIG_IGN)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        """Unbuffered: Python cannot exit while a thread holds the lock of `sys.stdin`."""
        with suppress(OSError, AttributeError), io.FileIO(sys.stdin.fileno(), closefd=False) as typed:
            while line := typed.readline(LONGEST_SENTENCE):
                self._lines.put(line)

    def attend(self) -> None:
        """Carry out a line if one has been typed, and report the requests that have ended."""
        if self._current is None and not self._lines.empty():
            line = self._lines.get().decode(errors="replace").strip()
            if line and not line.startswith("#"):
                self._current = line, self._remote.when_accepted(line, "standard input")
        if self._current is not None:
            with suppress(NotYet):
                self._carry_out(*self._current)
                self._current = None
        for done in list(self._open):
            with suppress(NotYet):
                how, value = self._remote.outcome(done)
                self._open.remove(done)
                self._say(f"{done.text}: {_in_words(done, how, value)}")

    def _carry_out(self, line: str, do: Callable[[], Done]) -> None:
        try:
            done = do()
        except BadInput as mistake:
            tell(f"playground: {mistake}")
            if not os.isatty(0):  # A person sees the message and types again; a script does not.
                self._remote.mistakes.append(f"{brief(line)} ({mistake})")
            return
        if done.request_id is None:
            self._say(done.text)
        else:
            self._open.append(done)

    def notice(self, sentence: str) -> None:
        """Report what has happened to a client or a port."""
        self._notices += 1
        if self._notices <= MOST_NOTICES:
            self._say(sentence + ("; further notices are not printed" if self._notices == MOST_NOTICES else ""))

    def _say(self, text: str) -> None:
        self._write(f"{self._session.world.now / SECOND:.3f} s  {text}")


def _in_words(done: Done, how: str, value: object) -> str:
    if how != "ok":
        return f"{how}, {value}"
    if value is not None:
        return format_value(value)
    return "null" if done.text.partition(": ")[2].startswith("get ") else "ok"


def _report(run: Run, drivers: Drivers, options: Options, files: dict[str, Output]) -> int:
    """Ctrl-C ends the checking early. The files are written all the same: real clients cannot be run again."""
    server = drivers.remote.server
    wall_seconds = time.perf_counter() - drivers.began
    with interrupts_noted() as interrupted:
        own, result = drivers.finish(interrupted)
    if "--history" in files:
        files["--history"].write(history_of(run, result.not_done))
    again = ""
    if "--save" in files:
        again = _save(run, own, files["--save"])
    elif result.verdict != "pass" and not result.gaps:
        again = how_to_replay(run.recording, own)
    if options.json:
        say_json(as_json(result, wall_seconds, {"connections": server.ports.accepted}).decode())
    else:
        print_report(result, wall_seconds, Report(), options.verbose)
        for sentence in ways_out(result.checks, run.session.spec, lambda name: f"--allow {name}"):
            say(sentence)
    if again:
        (tell if options.json else say)(again)
    if [check.name for check in result.checks if check.verdict != "pass"] == ["program"]:
        refuse_gaps((gateway for _, gateway in server.ports.gateways), "the program has failed")
    return result.exit_code


def _save(run: Run, result: RunRecord, output: Output) -> str:
    """Write the recording, and return a sentence on how to replay it."""
    content = save(run.recording)
    if len(content) > RECORDING:
        output.write(content)
        return f"The recording is {len(content) // MB} MB, but playground replay is limited to {RECORDING // MB} MB."
    if output.is_file:  # The replay for the record takes a while, and Ctrl-C must not cost the run.
        output.write(content)
    output.write(save(run.recording, origin_of(run.recording, result)))
    return f"To replay the run: playground replay {as_argument(output.path_for_commands)}"

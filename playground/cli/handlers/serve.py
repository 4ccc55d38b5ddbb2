"""What `playground serve` does: it opens the ports, serves with or without the screen, and reports."""

from __future__ import annotations

import io
import ipaddress
import json
import signal
import sys
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from queue import Queue

import msgspec

from algorithms.machine import Failed, Ok, Record, Unknown
from algorithms.units import SECOND
from playground.checks.histories.lines import write_histories
from playground.debug.stored.saving import origin_of
from playground.io.console import Report
from playground.io.errors import BadInput
from playground.io.escaping import as_argument, brief
from playground.io.garbage import with_lazy_collector
from playground.io.input_file import MB, RECORDING
from playground.io.output_file import Output, outputs
from playground.io.signals import handled, interrupts_noted
from playground.io.terminal import say, say_json, tell
from playground.runs.report import print_report
from playground.runs.result import as_json
from playground.runs.run import Run
from playground.runs.scenario import Scenario
from playground.serving.cluster import served_scenario
from playground.serving.ports import LOOPBACK, Binding, Limits, Ports
from playground.serving.server import Server, warm_up
from playground.session.failure import how_to_see
from playground.session.language import read_duration
from playground.session.language.grammar import LONGEST_SENTENCE
from playground.session.recording import save
from playground.session.session import Session

MOST_NOTICES = 100
"""Clients cause notices. Without a limit they could fill a pipe that nobody reads, and so stop the cluster."""


class Options(msgspec.Struct, frozen=True):
    """The options of `playground serve`."""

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


def serve_cluster(what: Sequence[str], options: Options) -> int:
    """Serve until the person ends it. Returns the exit code."""
    scenario = served_scenario(what, options.nodes, options.settings, lambda sentence: tell(f"playground: {sentence}"))
    if options.seed is not None:
        scenario = msgspec.structs.replace(scenario, seed=options.seed)
    paths = {"--save": options.save, "--history": options.history}
    files = outputs({option: path for option, path in paths.items() if path is not None}, options.force, tuple(what))
    binding, began, code = Binding(_address(options.host), options.port), time.perf_counter(), 0
    if binding.warning:
        tell(f"playground: {binding.warning}")
    if options.headless or options.json or options.duration is not None or not sys.stdout.isatty():
        run, server = _serve_headless(scenario, binding, options)
    else:
        from tui.app import serve

        run, server, code = serve(scenario, binding)
    with run.guard():
        return max(code, _report(run, server, time.perf_counter() - began, options, files))


def _address(host: str) -> str:
    try:
        return LOOPBACK if host == "localhost" else str(ipaddress.ip_address(host))
    except ValueError:
        raise BadInput(f'--host takes an IP address, such as {LOOPBACK} or 0.0.0.0, not "{brief(host)}"') from None


@with_lazy_collector()
def _serve_headless(scenario: Scenario, binding: Binding, options: Options) -> tuple[Run, Server]:
    duration = read_duration(options.duration) if options.duration is not None else sys.maxsize
    if duration < 0:
        raise BadInput(f"--for takes a time such as 30s, not {options.duration}")
    signals: list[int] = []
    with handled(signals.append, signal.SIGINT, signal.SIGTERM), Run.guarded(scenario) as run:
        warm_up(run)
        prompt = Prompt(run.session, tell if options.json else say)
        with closing(Ports(run.session, binding, Limits(), prompt.notice)) as ports:
            (_announce_as_json if options.json else _announce)(ports)
            server, end = Server(ports, run.play_to), run.session.world.now + duration
            while not signals and server.world.now < end:
                prompt.attend()
                server.step()
                ports.wait(server.leisure)
            ports.hang_up()
    return run, server


def _announce(ports: Ports) -> None:
    examples: dict[str, str] = {}
    for title, group in ports.groups().items():
        adapter = ports.session.system(group[0].service).load_adapter()
        say(f"{title} speaks {adapter.protocol}: {', '.join(f'{each.server} {each}' for each in group)}")
        (host, port), addresses = group[0].address, ",".join(map(str, group))
        examples.setdefault(adapter.protocol, adapter.example.format(host=host, port=port, addresses=addresses))
    for example in examples.values():
        say(f"  try: {example}")
    say(f'Type commands such as "kill {ports.session.spec.nodes[0]}". Ctrl-C ends the run and judges it.')


def _announce_as_json(ports: Ports) -> None:
    rows = [
        {"service": each.service, "server": each.server, "client": each.client, "address": str(each)}
        for each in ports.ports.values()
    ]
    say_json(json.dumps({"ports": rows}))


class Prompt:
    """Carries out the lines of standard input. Its end does not end the run, because a service may have none."""

    def __init__(self, session: Session, write: Callable[[str], None]) -> None:
        self._session, self._write = session, write
        self._lines: Queue[bytes] = Queue(1)
        self._open: dict[int, str] = {}
        self._notices = 0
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
        line = "" if self._lines.empty() else self._lines.get().decode(errors="replace").strip()
        if line and not line.startswith("#"):
            try:
                done = self._session.do(line, "standard input")
            except BadInput as mistake:
                tell(f"playground: {mistake}")
                return
            if done.request_id is None:
                self._say(done.text)
            else:
                self._open[done.request_id] = done.text
        for number in list(self._open):
            if (outcome := self._session.outcome(number)) is not None:
                text = self._open.pop(number)
                self._say(f"{text}: {self._in_words(text, outcome)}")

    def _in_words(self, text: str, outcome: Record) -> str:
        service, _, request = text.partition(": ")
        if isinstance(outcome, Failed | Unknown):
            return f"{type(outcome).__name__.lower()}, {outcome.reason}"
        value = outcome.value if isinstance(outcome, Ok) else self._session.system(service).requests.answer(outcome)
        return repr(value) if value is not None else "null" if request.startswith("get ") else "ok"

    def notice(self, sentence: str) -> None:
        """Report what has happened to a client or a port."""
        self._notices += 1
        if self._notices <= MOST_NOTICES:
            self._say(sentence + ("; further notices are not printed" if self._notices == MOST_NOTICES else ""))

    def _say(self, text: str) -> None:
        self._write(f"{self._session.world.now / SECOND:.3f} s  {text}")


def _report(run: Run, server: Server, wall_seconds: float, options: Options, files: dict[str, Output]) -> int:
    """Ctrl-C ends the judging early. The files are written all the same: real clients cannot be run again."""
    with interrupts_noted() as interrupted:
        result = server.judge(run, interrupted)
    if "--history" in files:
        lines = write_histories(run.histories, result.not_done)
        files["--history"].write("".join(f"{line}\n" for line in lines).encode())
    again = ""
    if options.save is not None:
        content = save(run.recording) + b"\n"
        files["--save"].write(content)
        again = f"To repeat the run: playground replay {as_argument(options.save)}"
        if len(content) <= RECORDING:  # The replay takes a while, and Ctrl-C must not cost the run.
            files["--save"].write(save(run.recording, origin_of(run.recording, result)) + b"\n")
        else:
            again = f"The recording has {len(content) // MB} MB, and playground replay reads {RECORDING // MB} at most."
    elif result.verdict != "pass":
        again = how_to_see(run.recording)
    if options.json:
        say_json(as_json(result, wall_seconds, {"connections": server.ports.accepted}).decode())
    else:
        print_report(result, wall_seconds, Report(), options.verbose)
    if again:
        (tell if options.json else say)(again)
    return int(result.verdict != "pass")

"""Holds a running cluster, carries out commands on it, and records them so that the run can be repeated.

    session = Session(spec, seed=1)
    session.run_until(1_000_000)
    session.do("kill leader(raft)")
    same_run = replay(session.recording())

All actions on a cluster go through a session, whether they come from the screen, scripts, lessons or tests. `do` takes
a command through four stages:

1. Parse the text.
2. Resolve it: replace each *selector*, such as `leader(raft)`, by the nodes that it denotes now.
3. Record the resolved command and its time as an *intervention*.
4. Perform it on the *world*, the simulator: send a client's request, or inject faults.

A command takes effect after all other events of the same instant. So the spec, the seed and the interventions always
reproduce the same history. Times are microseconds of virtual time.
"""

from __future__ import annotations

import pickle
from collections.abc import Mapping
from copy import copy
from typing import Any

import msgspec

from algorithms.machine import Record
from nodes.draws import Draw
from nodes.faults import WipeDisk
from nodes.observation import Observer, Watch
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.io.errors import BadInput
from playground.io.job import checkpoint
from playground.session.assembly import add_server, build_world, reinstall
from playground.session.language import (
    Ask,
    Command,
    Who,
    bind,
    concerned,
    faults_of,
    parse,
    resolve,
    resolve_node,
    write,
    write_who,
)
from playground.session.language.grammar import parser
from playground.session.language.names import IT
from playground.session.language.requests import nodes_of, request_of, verb_of
from playground.session.language.sockets import SocketData, SocketEvent, as_request, data_line
from playground.session.language.validity import bare_names, is_left_to_cluster
from playground.session.language.values import Group, Named, SetLoad, Several
from playground.session.load import set_load
from playground.session.planted_bugs.catalogue import with_bug
from playground.session.planted_bugs.mutation import planted_now
from playground.session.plugin.catalogue import plugins_in_use
from playground.session.plugin.registry import system_of
from playground.session.plugin.running import Done
from playground.session.plugin.system import AtServer, Ledger, System, Unanswered
from playground.session.recording import Intervention, Name, Recording
from playground.session.requests import Answers
from playground.session.spec import Spec
from playground.session.timelines import timelines_of
from playground.status.state import ServiceState

JOB_STRIDE = 10_000
"""The virtual time (us) after which a background job can report its progress, or be cancelled."""


class Session:
    """A cluster and the commands carried out on it. Observers receive every observation.

    `given` is the path of the file that commands call `input`. If it is empty, the file is generated from the seed.
    `drawn` receives the world's random choices by name. A new session has played the spec's `head_start`, and is at
    time 0. With `stops_at_boot`, the caller does that, so that observers which need the session miss nothing.
    """

    def __init__(
        self,
        spec: Spec,
        seed: int | str,
        observers: tuple[Observer | Watch, ...] = (),
        given: str = "",
        drawn: list[Draw] | None = None,
        stops_at_boot: bool = False,
    ) -> None:
        self.spec = spec
        self.seed = seed
        self.given = given
        self.plant = planted_now()
        """The name of the planted bug with which the run began."""
        self.answers = Answers()
        """The client requests, and how they ended."""
        self.interventions: list[Intervention] = []
        """The commands so far, resolved, with their times."""

        self.world: World = build_world(spec, seed, observers, drawn)
        self.timelines = timelines_of(self.world, spec)
        """The past states of each service, by the service's name."""
        self.ledgers: dict[str, Ledger] = {}
        """The observers with which systems keep their own accounts of a service, by the service's name."""
        self._create_ledgers()
        self.attach_ledgers()

        self._rng: dict[str, RandomStream] = {}
        """One random stream per command text, so that adding or removing a command does not change the choices of the
        others."""
        self._names: dict[tuple[str, Group], Name] = {}
        """How each name, such as `it` or one from `let`, got its meaning. The key is the name and its nodes."""
        self.kept: dict[str, Any] = {}
        """Data that systems keep outside the world, by a name of their choice. Forks share it, so entries may only be
        added."""

        if not stops_at_boot:
            self.play_head_start()

    def play_head_start(self) -> None:
        """Run to time 0, if the spec boots the cluster earlier than that.

        Without a head start nothing happens, so the events of time 0 are still to come.
        """
        if self.world.now < 0:
            self.world.run_until(0)

    def run_until(self, at: int) -> None:
        """Let virtual time pass until `at` (true time, microseconds)."""
        # A job in the background goes in strides, so that it can report its progress and be cancelled.
        while checkpoint(self.world.now) and self.world.now + JOB_STRIDE < at:
            self.world.run_until(self.world.now + JOB_STRIDE)
        self.world.run_until(at)

    # ------------------------------------------------------------ observers

    def _create_ledgers(self) -> None:
        for service in self.spec.services:
            ledger = system_of(service.kind).inspection.ledger(self.world, service.name, self.spec.clients)
            if ledger is not None:
                self.ledgers[service.name] = ledger

    def attach_ledgers(self) -> None:
        """Let the timelines and the ledgers observe the world. A copy of a world needs this, as it has no observers."""
        for timeline in self.timelines.values():
            timeline.attach()
        for service, ledger in self.ledgers.items():
            self.watch(service, ledger.observe, only_servers=getattr(ledger, "sees_only_servers", False))

    def watch(self, service: str, observer: Observer, only_servers: bool) -> None:
        """Pass the turns of a service to `observer`, with or without those of its clients."""
        nodes = self.timelines[service].servers if only_servers else None
        self.world.add_observer(Watch(observer, service, nodes))

    # ------------------------------------------------------------ giving commands

    def do(self, command: str | Command, where: str = "console", names: Mapping[str, Group] | None = None) -> Done:
        """Carry out a command now. Raises BadInput if it cannot be parsed, or is impossible at the moment.

        `where` names the command's source in error messages. `names` maps the names of `let`, and `it`, to their nodes.
        """
        if names is None:
            names = {}

        if isinstance(command, str):
            parsed = self._parse(command, where, names)
            # The grammar alone would take a word such as "and" for the name of a node.
            reparsed = self.among_nodes(command, names)
            if reparsed and reparsed != parsed:
                return self.do(reparsed, where, names)
            typed = command.strip()
        else:
            parsed = command
            typed = write(command)

        # The recording keeps the command as it was typed, with the origin of each name that it uses.
        used_names = _names_used_by(parsed, names)
        origins = tuple(self._names[meaning] for meaning in used_names.items() if meaning in self._names)
        bound = bind(parsed, used_names) if used_names else parsed
        if len(origins) < len(used_names):
            # The typed text cannot be repeated with a name of unknown origin, so keep the nodes in its place.
            typed = write(bound)
            origins = ()
        return self._carry_out(bound, typed, origins)

    def repeat(self, recorded: Intervention, where: str) -> Done:
        """Carry out a recorded command now, and keep how it was typed. Raises BadInput like `do`."""
        command = self._parse(recorded.text, where, {})
        done = self._carry_out(command, recorded.typed, recorded.names)
        if recorded.lasts:
            self.note_duration(recorded.lasts)
        return done

    def feed(self, client: str, service: str, event: SocketEvent) -> Done:
        """Record what has happened on a real client's socket, and pass it to the gateway on the node `client`.

        `do` with the recorded text has the same effect, and takes longer.
        """
        self._finish_instant()
        if type(event) is SocketData:
            text = data_line(event, client, service)
        else:
            text = write(Ask(as_request(event), client, service))
        self.interventions.append(Intervention(self.world.now, text))
        self.world.tell(client, service, event)
        return Done(text)

    def note_duration(self, lasts: int) -> None:
        """Record that the last command was given with `for` and this time (us), as in `kill n1 for 2s`."""
        self.interventions[-1] = msgspec.structs.replace(self.interventions[-1], lasts=lasts)

    def note_name(self, name: str, who: Who, node: str) -> None:
        """Record that `let` has bound `name` to `node` through the selector `who`, for the commands that use it."""
        origin = Name(name, len(self.interventions), self.world.now, write_who(who))
        self._names[name, (Named(node),)] = origin

    # ------------------------------------------------------------ parsing and resolving

    def _parse(self, line: str, where: str, names: Mapping[str, Group]) -> Command:
        """Parse a line. With a plug-in, the meaning of a word can depend on the cluster's services."""
        has_plugin = any(service.kind in plugins_in_use() for service in self.spec.services)
        if has_plugin:
            parser()  # This raises if a plug-in does not fit into the grammar, which `among_nodes` would hide.
            command = self.among_nodes(line, names)
            if command is not None:
                return command
        return parse(line, where)

    def among_nodes(self, line: str, names: Mapping[str, Group]) -> Command | None:
        """Parse a line with the cluster's names known, so that a word such as `and` or `the` is taken for no node.

        Returns None if the line has no such reading.
        """
        try:
            known_names = bare_names(self.spec, (*self.world.names, *names))
            return parse(line, names=known_names)
        except BadInput:
            return None

    def _resolve(self, command: Command) -> Command:
        """Replace the command's selectors by nodes. Random choices come from the stream of the command's text."""
        text = write(command)
        rng = self._rng.get(text)
        if rng is None:
            rng = RandomStream(self.seed, "command", text)

        state_before = rng.state
        try:
            return resolve(command, self.world, self.spec, rng)
        finally:
            # Most commands choose nothing, and their texts can be long. So a stream is kept only once it is used.
            if rng.state != state_before:
                self._rng[text] = rng

    def pick(self, who: Who) -> str:
        """Return the single node that the selector `who` denotes now. Raises BadInput if there is none."""
        text = write_who(who)
        if text not in self._rng:
            self._rng[text] = RandomStream(self.seed, "command", text)
        return resolve_node(who, self.world, self.spec, self._rng[text])

    def choose_like(self, other: Session) -> None:
        """Let selectors choose from now on as they would in `other`.

        A replayed session needs this: its commands were resolved already, so it has not advanced its random streams.
        """
        self._rng = other._rng
        self._names = other._names

    # ------------------------------------------------------------ recording and performing

    def _carry_out(self, command: Command, typed: str, name_origins: tuple[Name, ...]) -> Done:
        """Resolve, record and perform a command."""
        self._finish_instant()
        resolved = self._resolve(command)
        if isinstance(resolved, Ask) and isinstance(resolved.request, Several):
            raise BadInput(f'a session takes one request at a time; repeat "{verb_of(resolved.request)}" for each one')
        if isinstance(resolved, Ask):
            resolved = self._with_file_data(resolved)

        # It is recorded before it is performed, so that the recording reproduces an exception that it causes.
        text = write(resolved)
        nodes = concerned(resolved)
        if nodes:
            self._names[IT, nodes] = Name(IT, len(self.interventions))
        typed_if_different = "" if typed == text else typed
        self.interventions.append(Intervention(self.world.now, text, typed=typed_if_different, names=name_origins))

        if isinstance(resolved, Ask):
            request_id = self._send_request(resolved)
            return Done(text, request_id, nodes, resolved.client)
        if isinstance(resolved, SetLoad):
            set_load(self.world, self.spec, resolved.factor)
        self._inject_faults(resolved)
        return Done(text, nodes=nodes)

    def _finish_instant(self) -> None:
        """Handle the remaining events of this instant, so that a command always comes after all of them."""
        self.world.run_until(self.world.now)

    def _with_file_data(self, ask: Ask) -> Ask:
        """Add to the request the data that it needs from a file on this computer."""
        form = request_of(type(ask.request))
        if form is None or form.read_in is None:
            return ask
        return msgspec.structs.replace(ask, request=form.read_in(ask.request, self))

    def _inject_faults(self, command: Command) -> None:
        for fault in faults_of(command):
            self.world.inject(fault)
            if isinstance(fault, WipeDisk):
                reinstall(self.world, self.spec, fault.node)
        self.world.end_faults()

    def _send_request(self, ask: Ask) -> int | None:
        """Hand the request that was just recorded to its machine. Returns its id, or None if no answer will come."""
        assert ask.client is not None, "A resolved request names its client."
        assert ask.service is not None, "A resolved request names its service."

        form = request_of(type(ask.request))
        if form is not None and form.makes_node:
            for who in nodes_of(ask.request):
                self._make_node(who)

        if is_left_to_cluster(self.spec, ask):
            self.answers.done_at_once(ask, len(self.interventions) - 1)
            return None

        command = self.system(ask.service).command_of(ask, self)
        if isinstance(command, Unanswered):
            self.world.tell(ask.client, ask.service, command.message)
            return None

        if isinstance(command, AtServer):
            request_id = self.world.ask(command.node, ask.service, command.command)
        else:
            request_id = self.world.ask(ask.client, ask.service, command)
        self.answers.asked(request_id, ask, len(self.interventions) - 1)
        return request_id

    def _make_node(self, who: Who) -> None:
        """Create and boot a node with a server of every service, unless a node of this name exists."""
        assert isinstance(who, Named), f"{who} has not been resolved."
        if who.name not in self.world.names:
            add_server(self.world, self.spec, who.name)
            self.world.boot(who.name)

    # ------------------------------------------------------------ looking at the run

    def outcome(self, request_id: int) -> Record | None:
        """Take the outcome of a request. Returns None while it is in progress, and once the outcome has been taken."""
        outcome = self.world.outcomes.pop(request_id, None)
        if outcome is not None:
            self.answers.ended(request_id, outcome)
        return outcome

    def remarks(self, warnings: bool = False) -> tuple[str, ...]:
        """Return what the completed requests have to report, in their order: either their warnings, or the rest."""
        remarks = []
        for request_id, ask in self.answers.requests.items():
            form = request_of(type(ask.request))
            if form is None or form.warns != warnings:
                continue
            if remark := self.remark(request_id):
                remarks.append(remark)
        return tuple(remarks)

    def remark(self, request_id: int) -> str:
        """Return what a completed request has to report, such as whether a file came back intact; usually nothing."""
        self.answers.look(self.world)
        ask = self.answers.requests.get(request_id)
        outcome = self.answers.outcome(request_id)
        if ask is None or outcome is None:
            return ""

        form = request_of(type(ask.request))
        if form is None or form.returned is None:
            return ""
        return form.returned(ask.request, outcome, self)

    def system(self, service: str) -> System:
        """Return the system, such as Raft, that the service with this name runs."""
        kind = next(candidate.kind for candidate in self.spec.services if candidate.name == service)
        return system_of(kind)

    def state(self, service: str) -> ServiceState:
        """Return the current state of a service. It is valid only until the world goes on."""
        return self.timelines[service].state()

    def leader(self, service: str) -> str | None:
        """Return the leader of `service` with the newest term, or None if there is none."""
        leaders = self.system(service).inspection.in_role(self.world, service, "leader")
        return next(iter(leaders), None)

    # ------------------------------------------------------------ copying and saving

    def fork(self) -> Session:
        """Return a copy that continues from the same state with the same random choices, without the observers."""
        other = copy(self)
        other.interventions = list(self.interventions)
        other._names = dict(self._names)
        other.answers = self.answers.copy()

        # These are copied in one piece, so that their references to each other lead to the copies.
        pickled = pickle.dumps((self.world, self._rng, self.timelines, self.ledgers))
        other.world, other._rng, other.timelines, other.ledgers = pickle.loads(pickled)
        other.attach_ledgers()
        return other

    def recording(self) -> Recording:
        """Return the run so far in the form that `replay` takes. A request that did not succeed carries its reason."""
        self.answers.look(self.world)
        reasons = self.answers.reasons()
        unknown = self.answers.unknown_places()

        interventions = []
        for index, intervention in enumerate(self.interventions):
            if index in reasons:
                intervention = msgspec.structs.replace(intervention, reason=reasons[index], is_unknown=index in unknown)
            interventions.append(intervention)
        return Recording(self.recorded_spec(), self.seed, tuple(interventions), self.world.now, self.plant)

    def recorded_spec(self) -> Spec:
        """Return the spec with what else the systems need to repeat the run, such as the output of foreign programs."""
        services = []
        for service in self.spec.services:
            recorded = system_of(service.kind).user_code.recorded(self.world, service)
            services.append(service if recorded is None else recorded)
        return msgspec.structs.replace(self.spec, services=tuple(services))


def _names_used_by(command: Command, names: Mapping[str, Group]) -> dict[str, Group]:
    """Return those of the `names` that occur in the command, which shows in that binding them changes it."""
    return {name: nodes for name, nodes in names.items() if bind(command, {name: nodes}) != command}


def replay(recording: Recording, until: int | None = None, observers: tuple[Observer | Watch, ...] = ()) -> Session:
    """Repeat a run, with its planted bug, up to `until` (true time; by default the end of the recording)."""
    with with_bug(recording.plant):
        session = Session(recording.spec, recording.seed, observers)
        play_again(session, recording, until)
    return session


def play_again(session: Session, recording: Recording, until: int | None = None) -> None:
    """Repeat the recorded commands up to `until`, in a session that is at an earlier moment of the same run."""
    end = recording.until if until is None else until
    already_played = len(session.interventions)
    remaining = recording.interventions[already_played:]
    for number, intervention in enumerate(remaining, start=already_played + 1):
        if intervention.at > end:
            break
        session.run_until(intervention.at)
        session.repeat(intervention, f"recording, intervention {number}")
    session.run_until(end)

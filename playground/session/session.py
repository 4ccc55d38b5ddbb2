"""A run in progress: spec, seed, the list of interventions, and the resulting world.

All actions on a cluster go through a session, whether they come from the screen, scripts, lessons or tests. Selectors
are resolved when a command is carried out, and the command is recorded in resolved form. A command takes effect after
all other events of the same instant. So spec, seed and interventions always reproduce the same history.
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
from playground.session.language.requests import nodes_of, request_of
from playground.session.language.sockets import SocketData, SocketEvent, as_request, data_line
from playground.session.language.validity import bare_names, is_left_to_cluster
from playground.session.language.values import Group, Named, SetLoad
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
"""A job on a session can be cancelled after each such stretch of virtual time (us)."""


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
        self.world: World = build_world(spec, seed, observers, drawn)
        self.timelines = timelines_of(self.world, spec)
        """The past of each service, by name."""
        self.ledgers: dict[str, Ledger] = {}
        """The ledgers of the services, by name."""
        self._keep_ledgers()
        self._rng: dict[str, RandomStream] = {}
        """One generator per command text, so that adding or removing a command does not change the choices of the
        others."""
        self._names: dict[tuple[str, Group], Name] = {}
        """By a name and the nodes that it denotes: how it got them."""
        self.kept: dict[str, Any] = {}
        """Data that systems keep outside the world, by a name of their choice. Forks share it, so entries may only be
        added."""
        if not stops_at_boot:
            self.play_head_start()

    def play_head_start(self) -> None:
        """Run to time 0. Without a head start nothing happens, so the events of that instant are still to come."""
        if self.world.now < 0:
            self.world.run_until(0)

    def _keep_ledgers(self) -> None:
        for service in self.spec.services:
            ledger = system_of(service.kind).inspection.ledger(self.world, service.name, self.spec.clients)
            if ledger is not None:
                self.ledgers[service.name] = ledger
        self.attach_ledgers()

    def attach_ledgers(self) -> None:
        """Let the timelines and the ledgers observe the world. A copy of a world has no observers."""
        for timeline in self.timelines.values():
            timeline.attach()
        for service, ledger in self.ledgers.items():
            self.watch(service, ledger.observe, getattr(ledger, "sees_only_servers", False))

    def watch(self, service: str, observer: Observer, only_servers: bool) -> None:
        """Pass the turns of a service to `observer`, with or without those of its clients."""
        self.world.add_observer(Watch(observer, service, self.timelines[service].servers if only_servers else None))

    def choose_like(self, other: Session) -> None:
        """Let selectors choose from now on as they would in `other`. A replay has only names, so it draws nothing."""
        self._rng = other._rng
        self._names = other._names

    def system(self, service: str) -> System:
        return system_of(next(listed.kind for listed in self.spec.services if listed.name == service))

    def do(self, command: str | Command, where: str = "console", names: Mapping[str, Group] | None = None) -> Done:
        """Carry out a command now. Raises BadInput if it cannot be parsed, or is impossible at the moment.

        `names` has the nodes that the names of `let`, and `it`, denote.
        """
        given = self._read(command, where, names or {}) if isinstance(command, str) else command
        if isinstance(command, str):
            # The grammar alone would take a word such as "and" for the name of a node.
            meant = self.among_nodes(command, names or {})
            if meant and meant != given:
                return self.do(meant, where, names)
        # The recording keeps the command as it was typed, with the origin of each name that it uses.
        used = {name: group for name, group in (names or {}).items() if bind(given, {name: group}) != given}
        known = tuple(self._names[meaning] for meaning in used.items() if meaning in self._names)
        bound = bind(given, used) if used else given
        typed = command.strip() if isinstance(command, str) else write(given)
        if len(known) < len(used):  # Without its names, only the bound command can be repeated.
            typed = write(bound)
            known = ()
        return self._carry_out(bound, typed, known)

    def _read(self, line: str, where: str, names: Mapping[str, Group]) -> Command:
        """Parse a line. Beside a plug-in, the meaning of a word can depend on the cluster's services."""
        if not any(service.kind in plugins_in_use() for service in self.spec.services):
            return parse(line, where)
        parser()  # It raises if a plug-in does not fit in, which `among_nodes` would hide.
        return self.among_nodes(line, names) or parse(line, where)

    def among_nodes(self, line: str, names: Mapping[str, Group]) -> Command | None:
        """Parse the line again, knowing the cluster's names: a word such as `and` or `the` is then taken for no node.

        Returns None if the line has no such reading.
        """
        try:
            return parse(line, names=bare_names(self.spec, (*self.world.names, *names)))
        except BadInput:
            return None

    def repeat(self, recorded: Intervention, where: str) -> Done:
        """Carry out a recorded command now, and keep how it was typed. Raises BadInput like `do`."""
        done = self._carry_out(self._read(recorded.text, where, {}), recorded.typed, recorded.names)
        if recorded.lasts:
            self.note_duration(recorded.lasts)
        return done

    def note_duration(self, lasts: int) -> None:
        """Note that the last command was given with `for` and this time (us)."""
        self.interventions[-1] = msgspec.structs.replace(self.interventions[-1], lasts=lasts)

    def note_name(self, name: str, who: Who, node: str) -> None:
        """Note that `name` denotes `node` from now on because `who` did, for the commands that use the name."""
        self._names[name, (Named(node),)] = Name(name, len(self.interventions), self.world.now, write_who(who))

    def _carry_out(self, given: Command, typed: str, names: tuple[Name, ...]) -> Done:
        """Resolve, record and perform a command.

        It is recorded before it is performed, so that the recording reproduces an exception that it causes.
        """
        self.world.run_until(self.world.now)
        resolved = self._resolved(given)
        if isinstance(resolved, Ask):
            resolved = self._read_in(resolved)
        text = write(resolved)
        nodes = concerned(resolved)
        if nodes:
            self._names[IT, nodes] = Name(IT, len(self.interventions))
        self.interventions.append(Intervention(self.world.now, text, "", "" if typed == text else typed, names))
        if isinstance(resolved, Ask):
            return Done(text, self._ask(resolved), nodes, resolved.client)
        if isinstance(resolved, SetLoad):
            set_load(self.world, self.spec, resolved.factor)
        for fault in faults_of(resolved):
            self.world.inject(fault)
            if isinstance(fault, WipeDisk):
                reinstall(self.world, self.spec, fault.node)
        self.world.end_faults()
        return Done(text, nodes=nodes)

    def _resolved(self, command: Command) -> Command:
        """The command with nodes in place of its selectors, chosen with the random stream of its text."""
        text = write(command)
        rng = self._rng.get(text) or RandomStream(self.seed, "command", text)
        state = rng.state
        try:
            return resolve(command, self.world, self.spec, rng)
        finally:
            if rng.state != state:  # Most commands choose nothing, and their texts can be long, so keep no others.
                self._rng[text] = rng

    def feed(self, client: str, service: str, event: SocketEvent) -> Done:
        """Record what has happened on a real client's socket, and pass it to the gateway on the node `client`.

        `do` with the recorded text has the same effect, and takes longer.
        """
        self.world.run_until(self.world.now)
        if type(event) is SocketData:
            text = data_line(event, client, service)
        else:
            text = write(Ask(as_request(event), client, service))
        self.interventions.append(Intervention(self.world.now, text))
        self.world.tell(client, service, event)
        return Done(text)

    def pick(self, who: Who) -> str:
        """The single node that `who` denotes now. Raises BadInput if there is none."""
        return resolve_node(who, self.world, self.spec, self._rng_of(write_who(who)))

    def _rng_of(self, text: str) -> RandomStream:
        rng = self._rng.get(text)
        if rng is None:
            rng = self._rng[text] = RandomStream(self.seed, "command", text)
        return rng

    def _ask(self, ask: Ask) -> int | None:
        assert ask.client is not None, "A resolved request names its client."
        assert ask.service is not None, "A resolved request names its service."
        row = request_of(type(ask.request))
        if row is not None and row.makes_node:
            for who in nodes_of(ask.request):
                self._make_node(who)
        if is_left_to_cluster(self.spec, ask):
            self.answers.done_at_once(ask, len(self.interventions) - 1)
            return None
        command = self.system(ask.service).command_of(ask, self)
        if isinstance(command, Unanswered):
            self.world.tell(ask.client, ask.service, command.message)
            return None
        node, command = (command.node, command.command) if isinstance(command, AtServer) else (ask.client, command)
        request_id = self.world.ask(node, ask.service, command)
        self.answers.asked(request_id, ask, len(self.interventions) - 1)
        return request_id

    def _make_node(self, who: Who) -> None:
        """Create and boot a node with a server of every service, unless a node of this name exists."""
        assert isinstance(who, Named), f"{who} has not been resolved."
        if who.name not in self.world.names:
            add_server(self.world, self.spec, who.name)
            self.world.boot(who.name)

    def _read_in(self, ask: Ask) -> Ask:
        """Add to the request the data that it needs from a file on this machine."""
        row = request_of(type(ask.request))
        if row is None or row.read_in is None:
            return ask
        return msgspec.structs.replace(ask, request=row.read_in(ask.request, self))

    def run_until(self, at: int) -> None:
        """Run the world until `at` (true time, microseconds)."""
        # A job in the background goes in strides, so that it can report its progress and be cancelled.
        while checkpoint(self.world.now) and self.world.now + JOB_STRIDE < at:
            self.world.run_until(self.world.now + JOB_STRIDE)
        self.world.run_until(at)

    def outcome(self, request_id: int) -> Record | None:
        """The outcome of a request, or None while it is in progress. It can be taken only once."""
        outcome = self.world.outcomes.pop(request_id, None)
        if outcome is not None:
            self.answers.ended(request_id, outcome)
        return outcome

    def remarks(self, warnings: bool = False) -> tuple[str, ...]:
        """What completed requests have to report, in their order: either their warnings, or the rest."""
        rows = ((number, request_of(type(ask.request))) for number, ask in self.answers.requests.items())
        return tuple(filter(None, (self.remark(number) for number, row in rows if row and row.warns == warnings)))

    def remark(self, request_id: int) -> str:
        """What a completed request has to report, such as whether a file came back unchanged; usually nothing."""
        self.answers.look(self.world)
        ask = self.answers.requests.get(request_id)
        outcome = self.answers.outcome(request_id)
        row = request_of(type(ask.request)) if ask is not None else None
        if ask is None or outcome is None or row is None or row.returned is None:
            return ""
        return row.returned(ask.request, outcome, self)

    def state(self, service: str) -> ServiceState:
        """What the service looks like now. It is valid until the world goes on."""
        return self.timelines[service].state()

    def leader(self, service: str) -> str | None:
        """The leader of `service` with the newest term; None if there is none."""
        return next(iter(self.system(service).inspection.in_role(self.world, service, "leader")), None)

    def fork(self) -> Session:
        """A copy that continues from the same state with the same random choices, without the observers."""
        other = copy(self)
        other.interventions = list(self.interventions)
        other._names = dict(self._names)
        other.answers = self.answers.copy()
        kept = (self.world, self._rng, self.timelines, self.ledgers)
        other.world, other._rng, other.timelines, other.ledgers = pickle.loads(pickle.dumps(kept))
        other.attach_ledgers()
        return other

    def recording(self) -> Recording:
        """The run so far. A request that did not succeed carries its reason."""
        self.answers.look(self.world)
        reasons = self.answers.reasons()
        told = (
            msgspec.structs.replace(intervention, reason=reasons[place]) if place in reasons else intervention
            for place, intervention in enumerate(self.interventions)
        )
        return Recording(self.recorded_spec(), self.seed, tuple(told), self.world.now, self.plant)

    def recorded_spec(self) -> Spec:
        """The spec with what else the systems need to repeat this run, such as the output of foreign programs."""
        services = tuple(
            system_of(service.kind).user_code.recorded(self.world, service) or service for service in self.spec.services
        )
        return msgspec.structs.replace(self.spec, services=services)


def replay(recording: Recording, until: int | None = None, observers: tuple[Observer | Watch, ...] = ()) -> Session:
    """Repeat a run, with its planted bug, up to `until` (true time; by default the end of the recording)."""
    with with_bug(recording.plant):
        session = Session(recording.spec, recording.seed, observers)
        play_again(session, recording, until)
    return session


def play_again(session: Session, recording: Recording, until: int | None = None) -> None:
    """Repeat the recorded commands up to `until`, in a session that is at an earlier moment of the same run."""
    end = recording.until if until is None else until
    done = len(session.interventions)
    for number, intervention in enumerate(recording.interventions[done:], done + 1):
        if intervention.at > end:
            break
        session.run_until(intervention.at)
        session.repeat(intervention, f"recording, intervention {number}")
    session.run_until(end)

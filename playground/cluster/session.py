"""Holds a running cluster, executes commands on it, and records them so that the run can be replayed.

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

A *service* is a named instance of a *system*, such as Raft. An `Ask` is a command that sends a client's request to a
service, and its *form*, from `request_of`, holds the hooks that the system declares for that type of request. A command
can also use names that stand for nodes: those that a scenario defines with `let`, and `it` for the nodes of the
previous command.

A command takes effect after all other events of the same instant. So the spec (the cluster's configuration), the seed,
the interventions and any planted bug reproduce the same history. Times are microseconds of virtual time.
"""

from __future__ import annotations

import pickle
from collections.abc import Callable, Mapping
from copy import copy
from typing import Any

import msgspec

from algorithms.machine import Record
from nodes.draws import Draw
from nodes.faults import Calm, Fault, Heal, WipeDisk
from nodes.observation import Observer, Watch
from nodes.random_streams import RandomStream
from nodes.world import World
from playground.cluster.assembly import add_server, build_world, reinstall
from playground.cluster.recording import Intervention, Name, Recording
from playground.cluster.requests import Answers
from playground.cluster.timelines import timelines_of
from playground.health import ServiceState
from playground.io import BadInput, checkpoint, consent
from playground.language import (
    IT,
    affected_nodes,
    bare_names,
    bind,
    faults_of,
    is_left_to_cluster,
    parse,
    parser,
    resolve_command,
    resolve_node,
    write_command,
    write_who,
)
from playground.model import (
    BUDGET,
    Ask,
    Command,
    Group,
    Named,
    SetLoad,
    Several,
    SocketData,
    SocketEvent,
    Spec,
    Who,
    as_request,
    data_line,
    nodes_of,
    request_of,
    set_load,
    verb_of,
)
from playground.model.catalogue import plugins_in_use
from playground.system_api import AtServer, Done, Ledger, System, Unanswered, planted_now, system_of, with_bug

JOB_STRIDE = 10_000
"""The interval of virtual time, in microseconds, at which a background job can report progress or be cancelled."""


class Session:
    """A running cluster and the commands executed on it. Its observers receive every `Observation` of the run.

    `given` is the path of the file that commands refer to as `input`. If it is empty, the file is generated from the
    seed. If `drawn` is a list, the world appends its named random choices to it.

    A new session has already run through the spec's `head_start`, and is at time 0. With `stops_at_boot`, the caller
    must call `play_head_start` instead. That lets it first attach observers that need the session itself.

    After that, alternate `run_until`, which advances time, with `do`, which executes a command at the current time.
    `do` does not wait for the response to a request: keep the `request_id` of its result, advance time, and collect the
    response with `outcome`. `recording` and `fork` can be called at any point, and a session needs no closing.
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
        """The name of the planted bug (a deliberately broken rule of an algorithm) at the start of the run, if any."""
        self.answers = Answers()
        """The client requests that commands have sent, and their outcomes. `copy_outcomes_from` updates it."""
        self.interventions: list[Intervention] = []
        """The commands so far, resolved, with their times."""
        self.healed: dict[int, tuple[str, ...]] = {}
        """By index in `interventions`: the nodes that had started impaired, and that this command has healed."""

        if (budget := BUDGET.get()) is not None:
            observers = (*observers, budget.count_event)
        self.world: World = build_world(spec, seed, observers, drawn)
        self.timelines = timelines_of(self.world, spec)
        """The past states of each service, by the service's name."""
        self.ledgers: dict[str, Ledger] = {}
        """By service name, the observer with which the service's system keeps its own records, if it has one."""
        self._create_ledgers()
        self.attach_ledgers()

        self._rng: dict[str, RandomStream] = {}
        """One random stream per command text, so that adding or removing a command does not affect other commands."""
        self._names: dict[tuple[str, Group], Name] = {}
        """How each name, such as `it` or one from `let`, was bound. The key is the name and its nodes."""
        self.kept: dict[str, Any] = {}
        """Data that systems keep outside the world, under keys of their choice. Forks share it, so only add entries."""
        self.recorder: object | None = None
        """The recorder from which conditions read metrics and verdicts, if any. Get it with `full_recorder_of`."""
        self.check_fault: Callable[[Fault], None] | None = None
        """If set, it gets each fault of a command before that is recorded, and can reject it by raising BadInput."""

        if not stops_at_boot:
            self.play_head_start()

    def __getstate__(self) -> dict[str, Any]:
        """Omit the recorder from copies, as the world omits its observers. Also omit `kept`, which copies share."""
        return {**vars(self), "recorder": None, "check_fault": None, "kept": {}}

    def play_head_start(self) -> None:
        """Run to time 0, if the spec boots the cluster earlier than that.

        Without a head start nothing happens, so the events of time 0 are still to come.
        """
        if self.world.now < 0:
            self.world.run_until(0)

    def run_until(self, at: int) -> None:
        """Advance the simulation to the virtual time `at`, in microseconds. Skewed node clocks do not affect `at`."""
        if (budget := BUDGET.get()) is not None:
            budget.check_time(at)

        # Short strides let a slow command show its progress, and let a background job be cancelled.
        # `checkpoint` does both, and returns False if neither applies.
        while checkpoint(self.world.now) and self.world.now + JOB_STRIDE < at:
            self.world.run_until(self.world.now + JOB_STRIDE)
        self.world.run_until(at)

    # ------------------------------------------------------------ observers

    def _create_ledgers(self) -> None:
        """Create the ledger of each service whose system has one."""
        for service in self.spec.services:
            ledger = system_of(service.kind).inspection.ledger(self.world, service.name, self.spec.clients)
            if ledger is not None:
                self.ledgers[service.name] = ledger

    def attach_ledgers(self) -> None:
        """Register the timelines and ledgers as observers. A copied world needs this, because it has no observers."""
        for timeline in self.timelines.values():
            timeline.attach()
        for service, ledger in self.ledgers.items():
            self.watch(service, ledger.observe, only_servers=getattr(ledger, "sees_only_servers", False))

    def watch(self, service: str, observer: Observer, only_servers: bool) -> None:
        """Call `observer` for each event that a service handles. `only_servers` excludes the events of its clients."""
        nodes = self.timelines[service].servers if only_servers else None
        self.world.add_observer(Watch(observer, service, nodes))

    # ------------------------------------------------------------ executing commands

    def do(self, command: str | Command, where: str = "console", names: Mapping[str, Group] | None = None) -> Done:
        """Execute a command now. Raises BadInput if it cannot be parsed, or is impossible at the moment.

        `where` names the command's source in error messages. `names` maps `it` and the names from `let` to their nodes.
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
            typed = write_command(command)

        # The recording keeps the command as it was typed, with the origin of each name that it uses.
        used_names = _names_used_by(parsed, names)
        origins = tuple(self._names[binding] for binding in used_names.items() if binding in self._names)
        bound = bind(parsed, used_names) if used_names else parsed
        if len(origins) < len(used_names):
            # The typed text cannot be repeated with a name of unknown origin, so keep the nodes in its place.
            typed = write_command(bound)
            origins = ()
        return self._execute(bound, typed, origins)

    def repeat(self, recorded: Intervention, where: str) -> Done:
        """Execute a recorded command now, and preserve how it was typed. Raises BadInput like `do`."""
        command = self._parse(recorded.text, where, {})
        done = self._execute(command, recorded.typed, recorded.names)
        if recorded.lasts:
            self.note_duration(recorded.lasts)
        return done

    def feed(self, client: str, service: str, event: SocketEvent) -> Done:
        """Record an event on a real client's socket, and deliver it to the gateway that relays it, the node `client`.

        Calling `do` with the recorded text has the same effect, but is slower.
        """
        self._finish_instant()
        if type(event) is SocketData:
            text = data_line(event, client, service)
        else:
            text = write_command(Ask(as_request(event), client, service))
        self.interventions.append(Intervention(self.world.now, text))
        self.world.tell(client, service, event)  # A one-way message, which gets no response.
        return Done(text)

    def note_duration(self, lasts: int) -> None:
        """Record that the last command had a duration, as in `kill n1 for 2s`. `lasts` is in microseconds.

        Call this directly after that command. It only annotates the recording, and does not end the fault.
        """
        self.interventions[-1] = msgspec.structs.replace(self.interventions[-1], lasts=lasts)

    def note_name(self, name: str, who: Who, node: str) -> None:
        """Record that `let` has bound `name` to `node` through the selector `who`, for the commands that use it."""
        origin = Name(name, place=len(self.interventions), at=self.world.now, selector=write_who(who))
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
        """Parse a line using the cluster's names, so that a word such as `and` or `the` is not mistaken for a node.

        Return None if the line is invalid with these names.
        """
        try:
            known_names = bare_names(self.spec, (*self.world.names, *names))
            return parse(line, names=known_names)
        except BadInput:
            return None

    def _resolve(self, command: Command) -> Command:
        """Replace the command's selectors by nodes. Random choices come from the stream of the command's text."""
        text = write_command(command)
        rng = self._rng.get(text)
        if rng is None:
            rng = RandomStream(self.seed, "command", text)

        state_before = rng.state
        try:
            return resolve_command(command, self.world, self.spec, rng)
        finally:
            # Most commands choose nothing, and their texts can be long. So a stream is kept only once it is used.
            if rng.state != state_before:
                self._rng[text] = rng

    def pick(self, who: Who) -> str:
        """Choose the single node that the selector `who` denotes now, advancing that selector's random stream.

        Raises BadInput if it denotes no node, or several.
        """
        text = write_who(who)
        if text not in self._rng:
            self._rng[text] = RandomStream(self.seed, "command", text)
        return resolve_node(who, self.world, self.spec, self._rng[text])

    def choose_like(self, other: Session) -> None:
        """Share the random streams and name bindings of `other`, so that selectors choose as they would there.

        A replayed session needs this: its commands were already resolved, so it has not advanced its random streams.
        Nothing is copied, so further choices in either session affect both.
        """
        self._rng = other._rng
        self._names = other._names

    # ------------------------------------------------------------ recording and performing

    def _execute(self, command: Command, typed: str, name_origins: tuple[Name, ...]) -> Done:
        """Resolve, record and perform a command."""
        self._finish_instant()  # Selectors must see the state on which the command will act.
        resolved = self._resolve(command)
        if isinstance(resolved, Ask):
            if isinstance(resolved.request, Several):
                verb = verb_of(resolved.request)
                raise BadInput(f'a session takes one request at a time; repeat "{verb}" for each one')
            resolved = self._with_file_data(resolved)
        elif self.check_fault is not None:
            for fault in faults_of(resolved):
                self.check_fault(fault)

        # Record the command before performing it, so that the recording reproduces any exception that it causes.
        text = write_command(resolved)
        nodes = affected_nodes(resolved)
        if nodes:
            self._names[IT, nodes] = Name(IT, place=len(self.interventions))  # The intervention appended below.
        typed_if_different = "" if typed == text else typed
        self.interventions.append(Intervention(self.world.now, text, typed=typed_if_different, names=name_origins))

        if isinstance(resolved, Ask):
            request_id = self._send_request(resolved)
            return Done(text, request_id=request_id, nodes=nodes, client=resolved.client)
        if isinstance(resolved, SetLoad):
            set_load(self.world, self.spec, resolved.factor)
        self._inject_faults(resolved)
        return Done(text, nodes=nodes)

    def _finish_instant(self) -> None:
        """Handle the remaining events of this instant, so that a command always comes after all of them."""
        self.world.run_until(self.world.now)

    def _with_file_data(self, ask: Ask) -> Ask:
        """Return the request with any data that it needs from a local file added."""
        form = request_of(type(ask.request))
        if form is None or form.read_in is None:
            return ask
        is_generated = form.needs_input is not None and form.needs_input(ask.request) and not self.given
        if BUDGET.get() is not None and not is_generated:
            raise BadInput("a link may not read files")
        if self.given:
            with consent.named():  # The recording of this run names the file, and should need no consent for it.
                consent.require(consent.Access("read", self.given), "--input")
        return msgspec.structs.replace(ask, request=form.read_in(ask.request, self))

    def _inject_faults(self, command: Command) -> None:
        """Inject the faults of a resolved command into the world, and reinstall any node whose disk was wiped."""
        for fault in faults_of(command):
            if isinstance(fault, Heal | Calm) and (impaired := self.world.impaired_machines()):
                self.healed[len(self.interventions) - 1] = tuple(node for node, _ in impaired)
            self.world.inject(fault)
            if isinstance(fault, WipeDisk):
                reinstall(self.world, self.spec, fault.node)
        self.world.end_faults()  # Notifies the observers that the command is complete; it does not undo the faults.

    def _send_request(self, ask: Ask) -> int | None:
        """Deliver the request that was just recorded. Return its id, or None if no response will come."""
        assert ask.client is not None, "A resolved request names its client."
        assert ask.service is not None, "A resolved request names its service."

        form = request_of(type(ask.request))
        if form is not None and form.makes_node:
            for who in nodes_of(ask.request):
                self._make_node(who)

        intervention_index = len(self.interventions) - 1
        if is_left_to_cluster(self.spec, ask):  # An `add node` or `remove node` that no service takes part in.
            self.answers.done_at_once(ask, intervention_index)
            return None

        command = self.system(ask.service).command_of(ask, self)
        if isinstance(command, Unanswered):
            self.world.tell(ask.client, ask.service, command.message)
            return None

        if isinstance(command, AtServer):  # The request bypasses the client, and goes directly to one server.
            request_id = self.world.ask(command.node, ask.service, command.command)
        else:
            request_id = self.world.ask(ask.client, ask.service, command)
        self.answers.asked(request_id, ask, intervention_index)
        return request_id

    def _make_node(self, who: Who) -> None:
        """Create and boot a node with a server of every service, unless a node of this name exists."""
        assert isinstance(who, Named), f"{who} has not been resolved."
        if who.name not in self.world.names:
            add_server(self.world, self.spec, who.name)
            self.world.boot(who.name)

    # ------------------------------------------------------------ inspecting the run

    def outcome(self, request_id: int) -> Record | None:
        """Remove and return the outcome of a request. Return None while it is in progress, or if already removed."""
        outcome = self.world.outcomes.pop(request_id, None)
        if outcome is not None:
            self.answers.ended(request_id, outcome)
        return outcome

    def remarks(self, warnings: bool = False) -> tuple[str, ...]:
        """Return the `remark` of each completed request in order: only the warnings, or only the other remarks."""
        remarks = []
        for request_id, ask in self.answers.requests.items():
            form = request_of(type(ask.request))
            if form is None or form.warns != warnings:
                continue
            if remark := self.remark(request_id):
                remarks.append(remark)
        return tuple(remarks)

    def remark(self, request_id: int) -> str:
        """Return a note on a completed request, such as whether a file was read back intact. Most requests have ""."""
        self.answers.copy_outcomes_from(self.world)  # Copies new outcomes, and leaves them in the world for `outcome`.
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
        """Return the current state of a service. The result is valid only until the simulation advances."""
        return self.timelines[service].state()

    def leader(self, service: str) -> str | None:
        """Return the leader of `service` with the newest term, or None if there is none."""
        leaders = self.system(service).inspection.in_role(self.world, service, "leader")
        return next(iter(leaders), None)

    # ------------------------------------------------------------ copying and saving

    def fork(self) -> Session:
        """Return a copy that continues from the same state with the same random choices, without the observers."""
        other = copy(self)
        other.kept = self.kept
        other.interventions = list(self.interventions)
        other.healed = dict(self.healed)
        other._names = dict(self._names)
        other.answers = self.answers.copy()

        # One pickle copies these together, so that their references to each other point to the copies.
        pickled = pickle.dumps((self.world, self._rng, self.timelines, self.ledgers))
        other.world, other._rng, other.timelines, other.ledgers = pickle.loads(pickled)
        other.attach_ledgers()
        return other

    def recording(self) -> Recording:
        """Return the run so far in the form that `replay` takes. A request that did not succeed carries its reason."""
        self.answers.copy_outcomes_from(self.world)
        reasons = self.answers.reasons()
        unknown_indexes = self.answers.unknown_outcome_indexes(with_declined=not self.spec.production)

        interventions = []
        for index, intervention in enumerate(self.interventions):
            if index in reasons:
                is_unknown = index in unknown_indexes
                intervention = msgspec.structs.replace(intervention, reason=reasons[index], is_unknown=is_unknown)
            interventions.append(intervention)
        return Recording(self.recorded_spec(), self.seed, tuple(interventions), self.world.now, self.plant)

    def recorded_spec(self) -> Spec:
        """Return the spec plus any data that the systems need for a replay, such as the output of external programs."""
        services = []
        for service in self.spec.services:
            recorded = system_of(service.kind).user_code.recorded(self.world, service)
            services.append(service if recorded is None else recorded)
        return msgspec.structs.replace(self.spec, services=tuple(services))


def _names_used_by(command: Command, names: Mapping[str, Group]) -> dict[str, Group]:
    """Return those of the `names` that the command uses. It uses a name if binding that name changes the command."""
    return {name: nodes for name, nodes in names.items() if bind(command, {name: nodes}) != command}


def replay(recording: Recording, until: int | None = None, observers: tuple[Observer | Watch, ...] = ()) -> Session:
    """Replay a run in a new session, with its planted bug, up to the time `until` (default: the recording's end)."""
    with with_bug(recording.plant):
        session = Session(recording.spec, recording.seed, observers)
        play_again(session, recording, until)
    return session


def play_again(session: Session, recording: Recording, until: int | None = None) -> None:
    """Replay the remaining commands up to `until`, in a session that is at an earlier moment of the same run."""
    end = recording.until if until is None else until
    already_played = len(session.interventions)
    remaining = recording.interventions[already_played:]
    for number, intervention in enumerate(remaining, start=already_played + 1):
        if intervention.at > end:
            break
        session.run_until(intervention.at)
        session.repeat(intervention, f"recording, intervention {number}")
    session.run_until(end)

"""One run of the programs without faults, and what can be seen in it."""

from collections import Counter
from collections.abc import Sequence
from itertools import product
from typing import Any

from msgspec.structs import replace

from algorithms.machine import Answer, Received, Send
from algorithms.units import SECOND
from nodes.observation import Observation, Turn, Watch
from playground.io import TimeIsUp, read_duration
from playground.meters import LOOK
from playground.model.catalogue import PROGRAM
from playground.nemesis import Life, Lives, machine_on
from playground.runner import Run
from playground.serve import Gateway
from playground.usercode.hosts.program import ProgramMachine, Steps, output_files, telling_caught
from playground.usercode.hosts.variables.names import AUTO
from playground.usercode.testing.programs.elections import Proposal, leader_pattern
from playground.usercode.testing.programs.observations import SLOWEST, STEADY, NodeIo, ProgramObservations
from playground.usercode.testing.programs.setup import CLIENTS, Setup, scenario_of
from playground.usercode.testing.programs.transcript import Printed, Transcript
from playground.usercode.testing.slowness import SlowDryRun
from playground.usercode.testing.sources import has_elections

HORIZON = 30 * SECOND
"""A program that has not ended by then is taken for a service, which runs until it is stopped."""
LONGEST = 600 * SECOND
"""Like `HORIZON`, for a program that is known to end."""
QUIET = 3 * SECOND
"""After this long, a consumer has subscribed to its topics, or has processed its input."""
ENOUGH = 2_000
"""After so many turns, a cluster that works has been seen."""
TOO_MANY = 8_000
"""After so many turns, a cluster that does not work has been seen."""
MOST_IDLE = 40_000
"""Turns, for programs that have said nothing to each other yet. They may be polling their clocks."""
SERVICE_PORTS = {9092, 2181, 6379}
"""The ports of Kafka, ZooKeeper and Redis. Loading their adapters would take longer than the dry run."""
ANY = "0.0.0.0"
LOOPBACK = "127.0.0.1"


class DryRun:
    """A run without faults, which is not checked."""

    def __init__(self, setup: Setup, longest: int = 0, stops_for: Sequence[str] = ()) -> None:
        """Play it, for `longest` (us) at most if that is given, or until a service in `stops_for` lacks a request."""
        self._setup = setup
        transcript = Transcript()
        self.crashes: list[Printed] = []
        """Each time that a program has failed, with the exception as its text."""
        self._heard = Counter[str]()
        self._start = setup.start  # It reads the sources, which is too slow for each look.
        if not setup.systems():
            setup = replace(setup, promises={"variables": AUTO, **setup.promises})
        scenario = scenario_of(setup, with_faults=False)
        with telling_caught(bool(setup.input)), Run.guarded(scenario, observers=(transcript.watch,)) as self._run:
            self._world = self._run.session.world
            spec = self._run.session.spec
            self._lives = Lives[Life](self._world, PROGRAM)
            self.services = spec.services
            servers = spec.nodes if setup.servers else ()
            has_services = len(spec.services) > 1
            self.seen = ProgramObservations(
                programs=(*servers, *setup.program_nodes()),
                servers=servers,
                has_services=has_services,
                has_elections=not has_services and has_elections(setup.sources()),
                lines=transcript.lines,
                lives=self._lives.all,
            )
            self._world.add_observer(Watch(Steps(self._world, self.seen.steps.append).observe, PROGRAM))
            if has_services or setup.promises.get("output_files"):
                self.seen.io = {node: NodeIo() for node in self.seen.programs}
                self._world.add_observer(Watch(self._record_traffic, PROGRAM))
            try:
                self._play(longest, stops_for)
            except TimeIsUp:
                raise SlowDryRun(scenario) from None
            self._read_files()
        self._finish()

    @property
    def setup(self) -> Setup:
        return self._setup

    def _record_traffic(self, turn: Observation) -> None:
        if type(turn) is not Turn or turn.node not in self.seen.io:
            return
        io = self.seen.io[turn.node]
        if type(turn.event) is Received:
            io.received.append(getattr(turn.event.message, "data", b""))
        for effect in turn.effects:
            match effect:
                case Send(message=message) | Answer(result=message):  # The second is addressed to a gateway.
                    io.sent.append(getattr(message, "data", b""))
                    io.sent_at.append(turn.at)

    def _read_files(self) -> None:
        for node, io in self.seen.io.items():
            machine = machine_on(self._world, node, PROGRAM)
            if isinstance(machine, ProgramMachine):
                machine.drain_buffers()
                io.files = output_files(machine.journal)
                io.log_files = machine.activity.log_files

    def _finish(self) -> None:
        self._look_for_a_leader()
        self.seen.operations = self._run.operations
        if self._setup.client:
            self.seen.functions = getattr(self._world.view(CLIENTS[0], PROGRAM), "commands", ())
        gateways = self._gateways(*(service.name for service in self.services))
        self.seen.intakes = tuple(gateway.intake for gateway in gateways)
        self.seen.workers = tuple(filter(self._has_taken_a_job, self.seen.programs))
        self.seen.leases = tuple(gateway.leases for gateway in gateways)
        sentences = (sentence for gateway in gateways for sentence in gateway.unreal_timeouts())
        self.seen.unreal_timeouts = tuple(dict.fromkeys(sentences))

    def _has_taken_a_job(self, node: str) -> bool:
        machines = (self._world.machine(node, service.name) for service in self.services)
        return any(isinstance(machine, Gateway) and machine.intake.has_job for machine in machines)

    def _play(self, longest: int, stops_for: Sequence[str]) -> None:
        setup = self._setup
        seen = self.seen
        nodes = list(self._setup.program_nodes())
        must_end = setup.promises.get("ends", ())
        end_of_input = setup.window.stop + QUIET
        end = self._start + (longest or max(LONGEST if must_end else HORIZON, 2 * (setup.duration or 0)))
        next_count = ENOUGH // 4
        while (now := seen.now) < end or (not longest and self._is_worth_waiting()):
            self._run.play_to(now + LOOK)
            self._look()
            if any(not is_optional for service in stops_for for _, is_optional in self.unserved(service)):
                return
            if setup.one_host and not seen.has_services and self._wants_a_service():
                return
            # A client that has come before its servers were ready tells nothing of those.
            is_early = setup.one_host and not setup.warm_up and seen.listeners - {crash.node for crash in self.crashes}
            if (seen.has_crashed and not is_early) or (nodes and all(node in seen.ended for node in must_end or nodes)):
                return
            is_fed = now > end_of_input and not seen.lacks_records  # A stage of a pipeline may send in batches.
            if not must_end and (is_fed if setup.input else self._waits_for_input(now)):
                return
            if seen.turns > next_count and not seen.has_services and self._has_had_time():
                next_count += ENOUGH // 4
                if {*seen.programs} <= {*seen.listeners, *seen.ended, *seen.prompts} and (
                    self._works() or self._is_spent
                ):
                    return

    def _has_had_time(self) -> bool:
        """Whether to ask if a cluster works. Its variables tell that sooner than its traffic does."""
        seen = self.seen
        if seen.steps and (elected := seen.first_election) is not None:
            return seen.now > max(elected, self._setup.warm_up) + max(SECOND, elected // 2)
        return seen.turns > ENOUGH and seen.now > QUIET + LOOK

    def _has_taken_writes(self) -> bool:
        """Whether several were sent, and committed if that can be seen. The first entry may be the leader's own."""
        commits = {step.reading.commit for step in self.seen.consensus_steps} - {None}
        return sum(life.writes for _, life in self.seen.lives) > STEADY and (not commits or len(commits) > 2)

    def _look(self) -> None:
        self.seen.now = self._world.now
        self.seen.turns = self._world.turns
        now = self.seen.now
        may_restart = self._setup.restart
        roles = {node: getattr(self._world.view(node, PROGRAM), "role", "") for node in self._world.names}
        for node, role in roles.items():
            if role == "ended" or (role == "failed" and not may_restart):
                self.seen.ended.setdefault(node, now)
        self.seen.has_crashed = "failed" in roles.values() and not may_restart
        for node, life in self._lives.look():
            known = sum(crash.node == node for crash in self.crashes)
            self.crashes += (Printed(now, node, failure, False) for failure in life.crashes[known:])
        self.seen.opened_at = dict.fromkeys(sorted(self.seen.listeners), now) | self.seen.opened_at
        before = self._heard
        self._heard = self._lives.heard()
        for node in self._heard - before:
            self.seen.talk.setdefault(node, []).append(now)
        for node, service in product(self.seen.programs, self.services):
            gateway = self._world.machine(node, service.name)
            if isinstance(gateway, Gateway) and gateway.intake.topics:
                self.seen.consumers[node] = gateway.intake

    def _is_worth_waiting(self) -> bool:
        """Whether to go on past the horizon. Some programs have timeouts of 40 s, or jobs that are due in minutes."""
        patience = self._setup.promises.get("patience")
        waited = self.seen.now - self._start
        if waited > max(SLOWEST, read_duration(patience) if patience else 0) or (self._is_spent and not patience):
            return False
        if waited % HORIZON >= LOOK:  # This is asked at every look, so the costly part is done only once per horizon.
            return True
        is_cluster = not self.seen.has_services and (len(self.seen.listeners) > 1 or self._setup.client)
        return bool(self.seen.silent_patterns(self._setup)) or bool(is_cluster and not self._works())

    @property
    def _is_spent(self) -> bool:
        has_begun = self.seen.talk or any(life.has_tried for _, life in self.seen.lives)
        return self.seen.turns > (TOO_MANY if has_begun else MOST_IDLE)

    def _works(self) -> bool:
        """Whether a cluster has done all that can be expected of it."""
        self._look_for_a_leader()
        needs_leader = self.seen.has_roles or self.seen.has_elections or self._setup.promises.get("leader")
        answered = {call.f for call in self._run.operations if call.outcome == "ok"}
        is_served = not self._setup.client or answered >= {"get", "put"}
        if (self._setup.commands or self._setup.typed) and not self._has_taken_writes():
            return False
        is_known = any(len(times) > STEADY for times in self.seen.talk.values())
        return (
            is_known
            and is_served
            and not (needs_leader and self.seen.first_election is None)
            and not self.seen.silent_patterns(self._setup)
        )

    def _look_for_a_leader(self) -> None:
        if self.seen.leader is not None or self.seen.has_services:
            return
        if pattern := self._setup.promises.get("leader"):
            claims = (text for _, life in self.seen.lives for text in life.claiming_lines)
            first = next(claims, None)
            self.seen.leader = next((Proposal(pattern, line) for line in self.seen.lines if line.text == first), None)
        elif not any(step.is_elected for step in self.seen.consensus_steps):
            self.seen.leader = leader_pattern(self.seen.lines)

    def meets_at_localhost(self) -> bool:
        """Whether a program has tried an address that is no other node's, at a port that only another has opened."""
        used = [(node, address) for node, life in self.seen.lives for address in life.addresses]
        bound = {(address.host, address.port, address.is_tcp, node) for node, address in used if address.is_bound}
        for node, tried in used:
            is_local = tried.host.startswith("127.") or tried.host == ANY
            hosts = {tried.host, *([ANY, LOOPBACK] if is_local else [])}
            owners = {owner for host, *port, owner in bound if host in hosts and port == [tried.port, tried.is_tcp]}
            if not tried.is_bound and owners and node not in owners:
                return True
        return False

    def is_self_contained(self) -> bool:
        """Whether the programs need no service, and meet at localhost or else not at all."""
        are_strangers = not self.seen.talk and len(self.seen.listeners) > (0 if self._setup.writes else 1)
        return not self._wants_a_service() and (
            self.meets_at_localhost() or (are_strangers and not self.seen.has_crashed)
        )

    def _wants_a_service(self) -> bool:
        used = [address for _, life in self.seen.lives for address in life.addresses]
        missed = {address.port for address in used} - {address.port for address in used if address.is_bound}
        return bool(self.imported() or missed & SERVICE_PORTS)

    def _waits_for_input(self, now: int) -> bool:
        """Whether the programs only read topics that nobody writes. If they differ, one may be a slow producer."""
        alike = len({*self._setup.programs}) == 1
        return alike and not self._setup.scenario and now > self._start + QUIET and bool(self.unwritten_topics())

    def topics(self) -> list[str]:
        """The topics that exist, also because a program has asked for them."""
        session = self._run.session
        systems = ((service.name, session.system(service.name)) for service in session.spec.services)
        return [
            topic for name, system in systems for topic in system.inspection.completions(self._world, name, "TOPIC")
        ]

    def unwritten_topics(self) -> list[str]:
        written = {operation.key for operation in self._run.operations if operation.f in ("produce", "transact")}
        return [topic for topic in self.topics() if topic not in written]

    def _gateways(self, *services: str) -> list[Gateway[Any]]:
        machines = (self._world.machine(node, service) for node in self._world.names for service in services)
        return [machine for machine in machines if isinstance(machine, Gateway)]

    def unserved(self, service: str) -> Counter[tuple[str, bool]]:
        """How often the service has refused each request that it lacks, by its name and whether it is optional."""
        return sum((gateway.unserved for gateway in self._gateways(service)), Counter())

    def instead(self, service: str, request: str) -> str:
        """What to use in place of a request that is not served; empty if nothing is known."""
        gateways = self._gateways(service)
        return next((gateway.instead[request] for gateway in gateways if request in gateway.instead), "")

    def dialled(self) -> set[str]:
        """The services to which a program has tried to connect."""
        return set(getattr(self._world.wiring, "dialled", ()))

    def imported(self) -> set[str]:
        """The client libraries that a program has imported."""
        return {name for _, life in self.seen.lives for name in life.imported}

    def is_recent(self, at: int) -> bool:
        """Whether the instant is in the second half of the programs' time."""
        return 2 * (at - self._start) > self._world.now - self._start

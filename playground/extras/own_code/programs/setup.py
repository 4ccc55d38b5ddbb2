"""The simulation that runs plain programs, and the scenario that follows from it."""

from __future__ import annotations

import os
import re
import shlex
from collections.abc import Iterator, Mapping
from itertools import count
from pathlib import Path
from typing import Any

import msgspec
import tomli_w
from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.checks.log_anomalies import consequences_of
from playground.extras.hosts.program.checks import DURABLE_OUTPUT
from playground.extras.hosts.program.keyboard import KEY, VALUE
from playground.extras.hosts.program.start_line import CURL, start_line
from playground.extras.hosts.variables.safety import OF_LOGS, ONE_VOTE
from playground.extras.own_code.options import Options
from playground.extras.serving.cluster import NODES, SETTLE, allowing, for_real_clients, served_scenario
from playground.io.errors import BadInput, nearest
from playground.io.escaping import brief, visible
from playground.io.fresh.libraries import has_unknown_imports, libraries_of
from playground.io.input_file import read_text
from playground.io.notices import warn
from playground.io.python_sources import own_sources
from playground.io.tables import read_toml
from playground.runs.chaos.profiles import CONSUMERS, DEPLOYMENTS, LEASES, PEERS, PROFILES, PROGRAMS, SINKS
from playground.runs.playing.run import check_names
from playground.runs.scenarios.built_in import is_built_in, source_of
from playground.runs.scenarios.scenario import Scenario, load, read_scenario
from playground.session.language import read_duration, write_duration, write_step
from playground.session.language.grammar import is_bare
from playground.session.language.names import IT
from playground.session.language.quoting import write_value
from playground.session.plugin.catalogue import PROGRAM, names
from playground.session.plugin.registry import system_of
from playground.session.recording import cluster_table
from playground.session.spec_tables import LONGEST_NAME
from playground.session.timings import REAL_SETTLE, REAL_START

OPERATOR = "admin"
"""The client that creates topics and produces the input."""
READY = 1_500 * MS
"""By then the servers have elected their leaders, and the programs start."""
CREATING = 300 * MS
"""This much earlier the topics are created."""
JOINED = 2 * SECOND
"""This much later a consumer has joined its group, and the input begins."""
REAL_JOINED = 5 * SECOND
"""The same with real timings."""
RECORD = '{"id": "{id}"}'
RECORDS = 40
KEYS = 6
BURSTS = (1, 3, 1, 5)
"""Records arrive in bursts, because many bugs need a batch of several."""
LOSSES = ("lost-write",)
"""The checks of a service that fail when it loses what `lossy` allows it to."""
RESTART = 1 * SECOND
PROMISES = (
    "acknowledged", "processed", "exactly_once", "in_order", "acquired", "released", "never", "eventually", "sometimes",
    "progress", "patience", "leader", "variables", "rules", "applied", "output_files",
)  # fmt: skip
"""The settings of the programs' service that a user can state."""
TEST = "test"
"""The node of a test that has the marker `simulated`."""
CLIENTS = ("c1", "c2", "c3")
"""The nodes that run the `client`."""
SHARES = {"get": 4, "put": 3, "cas": 2, "append": 1}
KEYS_OF_CLIENTS = 2
LEAST_WRITE_TIMEOUT = 3 * SECOND


class Setup(msgspec.Struct, frozen=True, kw_only=True):
    """It begins as what the user has said, and the plan fills in the rest. Times are microseconds."""

    programs: tuple[str, ...] = ()
    """Command lines, each for a client node of its own."""
    servers: tuple[str, ...] = ()
    """The command line of a program that runs on every server node, or one for each."""
    client: str = ""
    """The command line of a script that defines `get` and `put`, with which clients use the servers."""
    writes: tuple[str, ...] = ()
    """The templates of `--write`."""
    scenario: str = ""
    """A scenario whose cluster, steps and faults take the place of the usual ones."""
    services: tuple[str, ...] = ()
    """Systems or their protocols. By default, those whose client libraries the programs import."""
    nodes: int | None = None
    topics: tuple[str, ...] = ()
    """Created before the programs start."""
    input: tuple[str, ...] = ()
    """Topics that are fed with records."""
    record: str = RECORD
    """The value of such a record, in which `{id}` stands for its name."""
    is_record_given: bool = False
    """Whether the user has given it, so that a crash on it is no fault of ours."""
    duration: int | None = None
    """For how long faults begin and input arrives."""
    env: tuple[str, ...] = ()
    restart: bool | None = None
    """Whether a program that crashes is started again. Only a failed `assert` then fails the test."""
    lossy: bool = False
    """Whether Redis may lose acknowledged writes, as it usually can."""
    real_timings: bool = False
    """Whether Kafka and ZooKeeper have their own timeouts."""
    allow: tuple[str, ...] = ()
    """Checks that may fail."""
    spare: tuple[str, ...] = ()
    """Nodes that are never killed."""
    promises: Mapping[str, Any] = {}
    """Further settings of the programs' service, as a scenario has them."""
    names: tuple[str, ...] = ()
    """The nodes of the first programs. The others are named after their scripts."""
    imports_of: tuple[str, ...] = ()
    """Further files whose imports choose the services."""

    # What the dry run concludes about programs that talk to each other.
    one_host: bool = False
    """Whether they do so at `localhost`."""
    peers: tuple[str, ...] = ()
    """The nodes of those `programs` that are the servers."""
    in_turn: tuple[str, ...] = ()
    """The nodes whose programs each start when the one before listens."""
    commands: tuple[str, ...] = ()
    """The `writes` that are commands, each for a client node of its own."""
    typed: tuple[tuple[str, str], ...] = ()
    """The other `writes`, each after the node at whose prompt it is typed."""
    pace: int = 400 * MS
    """About the election timeout of the servers."""
    warm_up: int = 0
    """By then they are ready, and the other programs start."""
    timeout: int = 30 * SECOND
    """For a request of the `client`."""
    functions: tuple[str, ...] = ("get", "put")
    """The functions that the `client` defines."""

    has_consumers: bool = False
    """Whether the dry run has seen a program fetch from a topic."""
    has_leases: bool = False
    """Whether the dry run has seen programs compete for a lock that expires."""

    @property
    def client_profile(self) -> str:
        """The profile of random faults, unless the programs are a cluster."""
        if self.has_leases:
            return LEASES
        if self.has_consumers:
            return SINKS if self.promises.get("output_files") else CONSUMERS
        return DEPLOYMENTS

    @property
    def is_cluster(self) -> bool:
        """Whether the faults aim at servers that are programs, and not at the clients of some servers."""
        has_peers = len(self.peers) > 1 or bool(self.peers and (self.client or self.writes))
        has_servers = has_peers or bool(self.servers and not self.programs)
        return has_servers and not self.scenario and not self.systems()

    @property
    def states_more(self) -> bool:
        """Whether the user has stated a property."""
        return any(self.promises.get(key) for key in PROMISES if key not in ("patience", "variables"))

    def sources(self) -> list[bytes]:
        """The content of the programs' own files."""
        return [source.content for source in own_sources(Path(_script(line)) for line in self.lines)]

    def folders(self) -> list[Path]:
        """Where the programs find their own modules."""
        return [Path() if words_of(line)[0] == "-m" else Path(_script(line)).parent for line in self.lines]

    @property
    def lines(self) -> tuple[str, ...]:
        """All command lines."""
        return *self.programs, *self.servers, *filter(None, [self.client])

    @property
    def has_input(self) -> bool:
        """Whether a command line has `< FILE`."""
        return any(start_line(line).input for line in self.lines)

    def in_words(self) -> str:
        """What is tested, for a heading."""
        servers = [f"{self.servers[0]} on each server"] if len(self.servers) == 1 else self.servers
        lines = self.programs
        if len(self.lines) > 1:  # Quotes show where each command line ends. A single one also names files.
            lines = tuple(f"'{line}'" if " " in line else line for line in lines)
        return ", ".join((*lines, *servers))

    @property
    def start(self) -> int:
        """When the programs start."""
        if self.real_timings:
            return REAL_START
        return READY if self.scenario or self.systems() else 0

    @property
    def window(self) -> range:
        """When faults begin and input arrives."""
        begin = self.start + self.warm_up
        if self.is_cluster:
            return range(begin, begin + (self.duration or self.pace))
        if self.input:
            begin += REAL_JOINED if self.real_timings else JOINED
        return range(begin, begin + (self.duration or PROFILES[PROGRAMS].times.duration))

    @property
    def write_gap(self) -> int:
        """A leader should get a few writes in an election timeout. Each command starts a process, which is costly."""
        return self.pace // (2 if len(self.commands) > 1 else 3) // MS * MS

    def systems(self) -> tuple[str, ...]:
        """The systems to run beside the programs. Raises BadInput."""
        if self.services:
            return tuple(dict.fromkeys(map(_system, self.services)))
        scripts = map(_script, self.lines)
        used = {name.partition(".")[0] for script in (*scripts, *self.imports_of) for name in libraries_of(script)}
        return tuple(system for system in names() if used & {*system_of(system).client_libraries}) if used else ()

    def hides_imports(self) -> bool:
        """Whether only a run can tell which services the programs use, because their scripts do not."""
        scripts = [*map(_script, self.lines), *self.imports_of]
        if self.imports_of:  # The first program only calls the test in that file.
            del scripts[0]
        return any(map(has_unknown_imports, scripts)) or not (self.servers or self.systems())

    def program_nodes(self) -> dict[str, str]:
        """The command line of each program, by the name of its node."""
        # The steps of a scenario for real clients name its gateways, so the programs run there.
        given = (load(self.scenario).spec.gateways if self.scenario else ()) or self.names
        stems = [*given, *map(stem_of, self.programs[len(given) :])][: len(self.programs)]
        stems = _told_apart(stems, self.programs) if self.one_host else stems
        found: dict[str, str] = {}
        for stem, line in zip(stems, self.programs, strict=True):
            is_free = stems.count(stem) == 1 and is_bare(stem) and stem not in (IT, OPERATOR, PROGRAM, *names())
            separator = "_" if stem[-1].isdigit() else ""
            numbered = (f"{stem}{separator}{number}" for number in range(1, 2 * len(stems) + 1))
            node = stem if is_free else next(name for name in numbered if name not in (*found, *stems))
            found[node] = line
        return found


def setup_of(options: Options) -> Setup:
    """Raises BadInput."""
    record = options.record or RECORD
    duration = read_duration(options.duration) if options.duration else None
    if "{id}" not in record:
        raise BadInput(f'invalid record "{brief(record)}": it must contain {{id}}, as in "order {{id}}"')
    for template in options.writes:
        if VALUE not in template:
            raise BadInput(
                f'invalid --write template "{brief(template, 200)}": it must contain {VALUE}, as in "set {KEY} {VALUE}"'
            )
    if duration is not None and duration < MS:
        raise BadInput(f"--duration takes a time such as 10s, not {brief(options.duration)}")
    same = ("scenario", "services", "nodes", "topics", "input", "env", "restart", "allow", "spare", "lossy")
    options = replace(options, rules=options.rules and shlex.quote(options.rules))
    setup = Setup(
        programs=tuple(map(_command_line, options.programs)),
        servers=tuple(map(_command_line, options.servers)),
        client=_command_line(options.client),
        writes=options.writes,
        record=record,
        is_record_given=bool(options.record),
        duration=duration,
        promises={key: value for key in PROMISES if (value := getattr(options, key))},
        real_timings=options.real_timings,
        **{key: getattr(options, key) for key in same},
    )
    if not options.test_file:
        return setup
    setup = replace(setup, names=(TEST,), imports_of=(options.test_file,))
    node = next(iter(setup.program_nodes()))
    return replace(setup, promises={**setup.promises, "ends": [node]}, spare=(node, *setup.spare))


def _command_line(argument: str) -> str:
    """A path may have spaces or backslashes."""
    return shlex.quote(argument) if os.path.isfile(argument) else argument


def scenario_of(setup: Setup, with_faults: bool) -> Scenario:
    """The scenario that runs the programs, with random faults or without. Raises BadInput."""
    tables = _given_tables(setup) if setup.scenario else _usual_tables(setup)
    cluster = tables["cluster"]
    nodes = setup.program_nodes()
    on_servers = {node: nodes.pop(node) for node in setup.peers}
    if len(setup.servers) > 1:
        on_servers = dict(zip(_server_names(cluster, len(setup.servers)), setup.servers, strict=True))
    late = write_duration(setup.warm_up)
    on_clients = {node: {"program": line, "start": late} for node, line in nodes.items()}
    writers = _writers(setup, nodes)
    on_clients |= writers
    if setup.client:
        client = {"program": setup.client, "timeout": write_duration(setup.timeout)}
        on_clients = dict.fromkeys(CLIENTS, client) | on_clients
        tables["workload"] = _workload(setup)
    cluster["clients"] = [*dict.fromkeys((*cluster["clients"], *on_clients))] or [OPERATOR]
    cluster["services"] = [*cluster["services"], PROGRAM]
    cluster[PROGRAM] = {
        "program": setup.servers[0] if len(setup.servers) == 1 else "",
        "on": [f"{node}: {line}" for node, line in on_servers.items()],
        "client": on_clients,
        "one_host": setup.one_host,
        "in_turn": setup.in_turn,
        "typed": [f"{node}: {line}" for node, line in setup.typed],
        "writers": [*writers],
        "typing_start": write_duration(setup.warm_up),
        "write_gap": write_duration(setup.write_gap),
        "env": setup.env,
        "start": write_duration(setup.start),
        "restart": write_duration(RESTART if setup.restart else 0),
        "real_connections": True,
        **setup.promises,
    }
    # Raft's checks exist only once the dry run has found its variables.
    absent: list[str] = []
    if not setup.promises.get("commit_index"):
        absent += OF_LOGS
        if not setup.promises.get("consensus"):
            absent.append(ONE_VOTE)
    if not setup.promises.get("output_files"):
        absent.append(DURABLE_OUTPUT)
    allowed = (
        *(check for check in setup.allow if check not in absent),
        *(LOSSES if setup.lossy else ()),
        *(["steps"] if with_faults and bool(setup.input) else []),
    )
    expect = tables.get("expect", {})
    settle = SETTLE
    if setup.real_timings:
        cluster["real_timings"] = True
        settle = REAL_SETTLE
    tables["expect"] = {
        "settle": expect.get("settle", write_duration(settle)),
        "may_fail": [*expect.get("may_fail", ()), *allowed],
    }
    if not with_faults:
        tables.pop("chaos", None)
    elif "chaos" in tables and setup.spare:
        tables["chaos"] |= {"spare": setup.spare}
    where = "the test"
    try:
        scenario = read_scenario(tomli_w.dumps(tables), PROGRAM, where)
    except (TypeError, BadInput) as error:  # The line is one of a text that nobody has seen.
        raise BadInput(re.sub(rf'^{where}(, line \d+(, column \d+)?)?: ("(program|on)": )?', "", str(error))) from None
    scenario = allowing(scenario, [check for check in consequences_of(allowed) if check in check_names(scenario.spec)])
    if scenario.chaos is None or setup.scenario:
        return scenario
    # The user has stated none of these tables. But the time in which a program must end was measured with them.
    stated = ("network", "disk") if setup.promises.get("ends") else ()
    return replace(scenario, chaos=replace(scenario.chaos, stated=stated))


def _writers(setup: Setup, clients: dict[str, str]) -> dict[str, dict[str, str]]:
    """The tables of the client nodes that write. They take turns, so that the writes are spread evenly."""
    taken = setup.program_nodes()
    free = (name for number in count(1) if (name := f"writer{number}") not in taken)
    lines = {node: clients[node] for node, _ in setup.typed if node in clients}
    lines |= {next(free): command for command in setup.commands}
    starts = (write_duration(setup.warm_up * 2 // 3 + number * setup.write_gap // len(lines)) for number in count())
    is_curl = all(start_line(line).words[0] == CURL for line in lines.values())  # It neither sleeps nor retries.
    timeout = write_duration(max(SECOND if is_curl else LEAST_WRITE_TIMEOUT, 2 * setup.pace))
    return {node: {"program": line, "start": next(starts), "timeout": timeout} for node, line in lines.items()}


def is_command(template: str) -> bool:
    """Whether a shell would run this template of a write. Otherwise it is a line for a prompt."""
    try:
        line = start_line(template)
    except ValueError:
        return template.startswith((f"{CURL} ", "python"))
    return bool(line.interpreter) or line.words[0] in (CURL, "-m") or line.words[0].endswith(".py")


def _server_names(cluster: dict[str, Any], wanted: int) -> list[str]:
    """The names of the cluster's servers. Raises BadInput unless it has as many as `wanted`."""
    given = cluster["nodes"]
    found = [f"n{number}" for number in range(1, given + 1)] if isinstance(given, int) else list(given)
    if len(found) != wanted:
        raise BadInput(f"--server names {wanted} programs for {len(found)} servers; give one for each, or one for all")
    return found


def _workload(setup: Setup) -> dict[str, Any]:
    """The requests for the `client`. Few keys make it likely that a read meets a write that a fault has hit."""
    times = {"think": write_duration(setup.pace // 2), "start": write_duration(setup.start + setup.warm_up // 2)}
    shares = {function: share if function in setup.functions else 0 for function, share in SHARES.items()}
    return {"service": PROGRAM, "clients": CLIENTS, "keys": KEYS_OF_CLIENTS, **times, **shares}


def _usual_tables(setup: Setup) -> dict[str, Any]:
    if len(setup.servers) > 1 and setup.nodes is None:
        setup = replace(setup, nodes=len(setup.servers))
    servers = setup.peers or setup.nodes or (NODES if setup.servers else 1)
    cluster: dict[str, Any] = {"nodes": servers, "services": []}
    adapters = {system: system_of(system).load_adapter() for system in setup.systems()}
    if setup.lossy and not any(adapter.lossy for adapter in adapters.values()):
        raise BadInput("--lossy applies only to redis-server, which this test does not use; add --service redis-server")
    if systems := tuple(adapters):
        usual = NODES if setup.servers or setup.lossy else max(adapter.servers for adapter in adapters.values())
        spec = served_scenario(systems, setup.nodes or usual, (), warn).spec
        cluster = {key: value for key, value in cluster_table(spec).items() if key != "gateways"}
        for system, adapter in adapters.items():
            if len(spec.nodes) >= NODES:
                cluster[system] |= adapter.durable
            if setup.lossy:
                cluster[system] |= adapter.lossy
    elif setup.topics or setup.input:
        raise BadInput("no program imports a Kafka client, so there are no topics; add --service kafka")
    window = setup.window
    steps = list(_topic_steps(setup))
    last_step = setup.start - CREATING if setup.topics else 0
    if setup.input:
        last_step = window.start + _arrivals(setup)[-1]
    profile = setup.client_profile
    chaos = {"profile": profile, "start": write_duration(window.start), "duration": write_duration(len(window))}
    return {
        "title": "Random faults",
        "steps": "\n".join((*steps, f"wait {write_duration(window.stop - last_step)}")),
        "cluster": cluster | {"clients": [OPERATOR] if systems else []},
        "chaos": chaos | ({"profile": PEERS, "gap": write_duration(setup.pace)} if setup.is_cluster else {}),
    }


def _given_tables(setup: Setup) -> dict[str, Any]:
    for option in ("services", "nodes", "topics", "input", "duration", "lossy", "client", "writes"):
        if getattr(setup, option):
            raise BadInput(f"a scenario defines its own cluster and steps, so it cannot be combined with {option}")
    path = setup.scenario
    scenario = load(path)
    spec = scenario.spec
    if any(PROGRAM in (service.name, service.kind) for service in spec.services):
        raise BadInput(f'{visible(path)} defines its own programs; test it with "playground sweep {visible(path)}"')
    tables: dict[str, Any]
    if scenario.is_script:
        steps = "\n".join(write_step(line.step) for line in scenario.lines)
        expect = {"settle": write_duration(scenario.expect.settle)}
        tables = {"title": scenario.title, "seed": scenario.seed, "steps": steps, "expect": expect}
    else:
        tables = read_toml(source_of(path) if is_built_in(path) else read_text(path), path).values
    return tables | {"cluster": cluster_table(for_real_clients(spec, only_limits=True))}


def _topic_steps(setup: Setup) -> Iterator[str]:
    for topic in dict.fromkeys((*setup.topics, *setup.input)):
        yield f"at {write_duration(setup.start - CREATING)} topic create {write_value(topic)}"
    for number, offset in enumerate(_arrivals(setup) if setup.input else (), 1):
        topic = topic_of_record(setup.input, number)
        value = setup.record.replace("{id}", f"record-{number}")
        at = write_duration(setup.window.start + offset)
        yield f"at {at} produce {write_value(topic)} key-{number // 2 % KEYS + 1} {write_value(value)}"


def topic_of_record(topics: tuple[str, ...], number: int) -> str:
    """Where the record of this number goes."""
    return topics[number % len(topics)]


def _arrivals(setup: Setup) -> list[int]:
    """When each record of the input arrives, from the start of the window."""
    bursts = BURSTS * (RECORDS // sum(BURSTS))
    gap = len(setup.window) // len(bursts) // MS * MS
    return [place * gap for place, size in enumerate(bursts) for _ in range(size)]


def _system(word: str) -> str:
    """A system that speaks to real clients, by its own name, its protocol's or a client library's."""
    speaking = [system for system in names() if system_of(system).adapter]
    if word.lower().replace("-", "_") in speaking or word in speaking:
        return word if word in speaking else word.lower().replace("-", "_")
    known = {library: system for system in speaking for library in system_of(system).client_libraries}
    if word.lower() not in known:
        for system in dict.fromkeys(known.values()):
            known[system_of(system).load_adapter().protocol.lower()] = system
    if word.lower() not in known:
        hint = nearest(word, (*speaking, *known)) or f"; valid services: {', '.join(speaking)}"
        raise BadInput(f'unknown service "{brief(word)}" for programs{hint}')
    return known[word.lower()]


def words_of(line: str) -> list[str]:
    """The script of a command line, and its arguments. Raises BadInput."""
    try:
        words = [*start_line(line).words]
    except ValueError as error:
        raise BadInput(f'invalid command line "{brief(line)}": {str(error).lower()}') from None
    if not words or words == ["-m"]:
        raise BadInput('specify a Python script and any arguments, as in "consumer.py --group g"')
    return words


def _script(line: str) -> str:
    first, *rest = words_of(line)
    if first != "-m":
        return first.partition("::")[0]
    path = rest[0].replace(".", os.sep)
    return f"{path}.py" if os.path.isfile(f"{path}.py") else os.path.join(path, "__main__.py")


def _told_apart(stems: list[str], lines: tuple[str, ...]) -> list[str]:
    """`raft.py 0` and `raft.py 1` become `raft0` and `raft1`, since their output will speak of 0 and 1."""
    alike = (start_line(line) for stem, line in zip(stems, lines, strict=True) if stems.count(stem) > 1)
    arguments = ((*(text.partition("=")[2] for text in line.variables), *line.words[1:]) for line in alike)
    for column in zip(*arguments, strict=False):  # The first argument that is short and differs in all of them.
        if len({*column}) == len(column) and all(re.fullmatch(r"\w{1,6}", word, re.ASCII) for word in column):
            words = iter(column)
            named = [f"{stem}_{next(words)}" if stems.count(stem) > 1 else stem for stem in stems]
            return [re.sub(r"(?<=[a-z]{2})_(?=\d+$)", "", name)[:LONGEST_NAME] for name in named]
    return stems


def stem_of(line: str) -> str:
    """A name for the program with this command line that a node can have. Raises BadInput."""
    path = Path(_script(line))
    stem = re.sub(r"\W+", "_", path.parent.name if path.stem == "__main__" else path.stem, flags=re.ASCII).strip("_")
    return (stem if stem[:1].isalpha() and not re.fullmatch(r"[nc]\d+", stem) else f"app_{stem}")[: LONGEST_NAME - 4]

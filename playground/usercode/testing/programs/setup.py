"""Describe a test of plain programs, and turn that description into a scenario.

A *plain program* is an ordinary Python script, as opposed to a node class or a Maelstrom program. `Setup` holds the
command lines to run, the services that they need and the properties to check. `setup_of` creates it from the user's
options, and planning completes it with the results of the *dry run*, a first run without faults.

`scenario_of` then builds the *tables* of a scenario file (its parsed TOML) and loads them with the ordinary scenario
reader, which validates them. The programs run as one more service of the cluster, named `PROGRAM`. The *chaos* table
configures the random faults, and its *profile* selects their kinds. A *writer* is a client that is not under test, and
only sends the `--write` templates. An *adapter* lets real client libraries talk to a simulated system.

All times are in microseconds. A run has this timeline:

    start - CREATING    the topics are created
    start               the programs start; those on client nodes wait for a further `warm_up`
    window              faults start and input arrives; with input, consumers first get time to join
"""

import os
import re
import shlex
from collections.abc import Container, Iterable, Iterator, Mapping
from itertools import count
from pathlib import Path
from typing import Any

import msgspec
import tomli_w
from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.checks.log_anomalies import consequences_of
from playground.config import REAL_SETTLE, REAL_START, cluster_table
from playground.io import (
    BadInput,
    brief,
    consent,
    nearest,
    own_sources,
    read_duration,
    read_text,
    read_toml,
    visible,
    warn,
    write_duration,
)
from playground.io.fresh.libraries import has_unknown_imports, libraries_of
from playground.language import IT, is_bare, write_step, write_value
from playground.model.catalogue import PROGRAM, names
from playground.nemesis import CONSUMERS, DEPLOYMENTS, LEASES, PEERS, PROFILES, PROGRAMS, RESPONSES, SINKS
from playground.runner import check_names
from playground.scripts.files import Scenario, is_built_in, load, read_scenario, source_of
from playground.serve import NODES, SETTLE, allowing, for_real_clients, served_scenario
from playground.system_api import system_of
from playground.usercode.hosts.program import CURL, DURABLE_OUTPUT, KEY, VALUE, parse_start_line
from playground.usercode.hosts.variables.safety import OF_LOGS, ONE_VOTE
from playground.usercode.testing.options import Options
from playground.usercode.testing.programs.command_lines import (
    distinguish_by_arguments,
    import_root,
    script_path,
    stem_of,
)

OPERATOR = "admin"
"""The client that creates topics and produces the input."""
READY = 1_500 * MS
"""When the programs start. By then the simulated services have elected their leaders."""
CREATING = 300 * MS
"""How long before the programs start the topics are created."""
JOINED = 2 * SECOND
"""How long a consumer is given to join its group before the input starts."""
REAL_JOINED = 5 * SECOND
"""The value of `JOINED` under `real_timings`."""
RECORD = '{"id": "{id}"}'
"""The default template for the value of an input record."""
RECORDS = 40
"""The number of input records."""
KEYS = 6
"""The number of distinct keys among the input records."""
BURSTS = (1, 3, 1, 5)
"""The repeating sizes of the bursts in which records arrive. Many bugs need a batch of several records."""
LOSSES = ("lost-write",)
"""The checks of a service that may fail when `Setup.lossy` allows it to lose writes."""
RESTART = 1 * SECOND
"""The delay before a crashed program is restarted."""
PROMISES = (
    "acknowledged", "processed", "exactly_once", "in_order", "acquired", "released", "never", "eventually", "sometimes",
    "progress", "patience", "leader", "variables", "rules", "applied", "output_files",
)  # fmt: skip
"""The options with which a user states what to check. Each is passed on as a setting of the programs' service."""
_PROMISE_MODIFIERS = ("patience", "variables")
"""The `PROMISES` that only configure other checks: the recovery timeout, and where a server keeps its state."""
TEST = "test"
"""The node that runs a pytest test with the `simulated` marker."""
CLIENTS = ("c1", "c2", "c3")
"""The nodes that run `Setup.client`."""
SHARES = {"get": 4, "put": 3, "cas": 2, "append": 1}
"""The relative frequency of each operation in the clients' workload."""
KEYS_OF_CLIENTS = 2
"""The number of keys in that workload. With few keys, a read is likely to see a write that a fault affected."""
LEAST_WRITE_TIMEOUT = 3 * SECOND
"""The minimum timeout of a writer, which leaves time for a client that sleeps and retries."""

_COPIED_OPTIONS = ("scenario", "services", "nodes", "topics", "input", "env", "restart", "allow", "spare", "lossy")
"""The fields that `Setup` takes unchanged from `Options`."""
_SCENARIO_CONFLICTS = ("services", "nodes", "topics", "input", "duration", "lossy", "client", "writes")
"""The fields of `Setup` that cannot be combined with `scenario`."""
_MAX_QUOTED_TEMPLATE = 200
"""The number of characters at which a template in an error message is truncated."""

_Table = dict[str, Any]


class Setup(msgspec.Struct, frozen=True, kw_only=True):
    """The programs to test, their environment and the properties to check. Times are in microseconds.

    The first group of fields comes from the user's options. Planning fills in the rest from the dry run.
    """

    programs: tuple[str, ...] = ()
    """Command lines, each for a client node of its own."""
    servers: tuple[str, ...] = ()
    """The command line of a program that runs on every server node, or one for each."""
    client: str = ""
    """The command line of a script that defines `get` and `put`, with which clients use the servers."""
    writes: tuple[str, ...] = ()
    """The `--write` templates, each a command or a line for a prompt that sends one write to the servers."""
    scenario: str = ""
    """The name or path of a scenario whose cluster, steps and faults replace the defaults."""
    services: tuple[str, ...] = ()
    """The systems to simulate, by name or protocol. By default, those whose client libraries the programs import."""
    nodes: int | None = None
    """The number of server nodes, or None for the default."""
    topics: tuple[str, ...] = ()
    """Topics that are created before the programs start."""
    input: tuple[str, ...] = ()
    """Topics that are fed with records."""
    record: str = RECORD
    """The template for the value of an input record, in which `{id}` stands for the record's name."""
    is_record_given: bool = False
    """Whether the user chose `record`. If so, a crash on a record cannot be blamed on the default template."""
    duration: int | None = None
    """The length of `window`, or None for the default."""
    env: tuple[str, ...] = ()
    """The environment variables of the programs."""
    restart: bool | None = None
    """Whether a program that crashes is started again. Only a failed `assert` then fails the test."""
    lossy: bool = False
    """Whether Redis may lose acknowledged writes, as it usually can."""
    real_timings: bool = False
    """Whether Kafka and ZooKeeper use the timeouts of the real systems."""
    allow: tuple[str, ...] = ()
    """Checks that may fail."""
    spare: tuple[str, ...] = ()
    """Nodes that are never killed."""
    promises: Mapping[str, Any] = {}
    """The settings of the programs' service that state what to check, in the form of a scenario file.

    Besides the `PROMISES`, the keys include settings that the playground adds, such as `ends` (the nodes whose programs
    must exit), `consensus` and `commit_index`.
    """
    names: tuple[str, ...] = ()
    """The node names of the first programs. The remaining nodes are named after their scripts."""
    imports_of: tuple[str, ...] = ()
    """Additional files whose imports determine the services."""

    # What the dry run concludes about programs that talk to each other.
    one_host: bool = False
    """Whether the programs reach each other at `localhost`."""
    peers: tuple[str, ...] = ()
    """The nodes of the `programs` that act as servers."""
    in_turn: tuple[str, ...] = ()
    """The nodes whose programs start in sequence, each once the previous one is listening."""
    commands: tuple[str, ...] = ()
    """The `writes` that are commands, each for a client node of its own."""
    typed: tuple[tuple[str, str], ...] = ()
    """The `writes` that are typed at a program's prompt, as pairs of node and template."""
    pace: int = 400 * MS
    """The approximate election timeout of the servers, which sets the rate of faults and requests."""
    warm_up: int = 0
    """How long the servers take to become ready. The other programs start after this delay."""
    timeout: int = 30 * SECOND
    """The timeout of each request of the `client`."""
    functions: tuple[str, ...] = ("get", "put")
    """The functions that the `client` defines."""

    # What the dry run concludes about clients of a service.
    has_consumers: bool = False
    """Whether the dry run has seen a program fetch from a topic."""
    has_leases: bool = False
    """Whether the dry run has seen programs compete for a lock that expires."""

    @property
    def client_profile(self) -> str:
        """The name of the fault profile to use, unless `is_cluster` holds."""
        if self.has_leases:
            return LEASES
        if self.has_consumers:
            return SINKS if self.promises.get("output_files") else CONSUMERS
        return DEPLOYMENTS

    @property
    def is_cluster(self) -> bool:
        """Whether the programs are themselves the servers that faults target, rather than clients of a service."""
        has_peers = len(self.peers) > 1 or bool(self.peers and (self.client or self.writes))
        has_servers = has_peers or bool(self.servers and not self.programs)
        return has_servers and not self.scenario and not self.systems()

    @property
    def has_stated_property(self) -> bool:
        """Whether the user has stated a property to check."""
        return any(self.promises.get(key) for key in PROMISES if key not in _PROMISE_MODIFIERS)

    def sources(self) -> list[bytes]:
        """Return the contents of the programs' scripts and of the user's modules that they import."""
        scripts = (Path(script_path(line)) for line in self.lines)
        return [source.content for source in own_sources(scripts)]

    def folders(self) -> list[Path]:
        """Return the directory from which each program imports the user's modules."""
        return [import_root(line) for line in self.lines]

    @property
    def lines(self) -> tuple[str, ...]:
        """The command lines of the programs, the servers and the client."""
        lines = (*self.programs, *self.servers)
        return (*lines, self.client) if self.client else lines

    @property
    def has_input(self) -> bool:
        """Whether any command line redirects its standard input with `< FILE`."""
        return any(parse_start_line(line).input for line in self.lines)

    def describe(self) -> str:
        """Describe the programs under test, for a heading."""
        servers = [f"{self.servers[0]} on each server"] if len(self.servers) == 1 else self.servers
        programs = self.programs
        # Quotes show where each command line ends. A single one stays bare, because it is also used to name files.
        if len(self.lines) > 1:
            programs = tuple(map(_quote_if_spaced, programs))
        return ", ".join((*programs, *servers))

    @property
    def start(self) -> int:
        """When the programs start."""
        if self.real_timings:
            return REAL_START
        return READY if self.scenario or self.systems() else 0

    @property
    def window(self) -> range:
        """The period in which faults start and input arrives."""
        begin = self.start + self.warm_up
        if self.is_cluster:
            return range(begin, begin + (self.duration or self.pace))
        if self.input:
            begin += REAL_JOINED if self.real_timings else JOINED
        return range(begin, begin + (self.duration or PROFILES[PROGRAMS].times.duration))

    @property
    def write_gap(self) -> int:
        """The interval between writes, rounded down to milliseconds.

        A leader should receive a few writes per election timeout. Several commands get a longer interval, because each
        write starts a process, which is expensive.
        """
        writes_per_timeout = 2 if len(self.commands) > 1 else 3
        return self.pace // writes_per_timeout // MS * MS

    def systems(self) -> tuple[str, ...]:
        """Return the systems to simulate alongside the programs. Raises BadInput for an unknown service."""
        if self.services:
            return tuple(dict.fromkeys(map(_resolve_system, self.services)))

        packages: set[str] = set()
        for script in (*map(script_path, self.lines), *self.imports_of):
            packages.update(module.partition(".")[0] for module in libraries_of(script))
        if not packages:
            return ()
        return tuple(system for system in names() if not packages.isdisjoint(system_of(system).client_libraries))

    def hides_imports(self) -> bool:
        """Return whether the scripts' imports do not reveal the services that they use, so that only a run can."""
        scripts = [*map(script_path, self.lines), *self.imports_of]
        if self.imports_of:  # The first program only calls the test in that file.
            del scripts[0]
        return any(map(has_unknown_imports, scripts)) or not (self.servers or self.systems())

    def program_nodes(self) -> dict[str, str]:
        """Return the command lines of the `programs`, keyed by a unique node name for each."""
        # The steps of a scenario for real clients refer to its gateways, so the programs run on those nodes.
        gateways = load(self.scenario).spec.gateways if self.scenario else ()
        fixed_names = gateways or self.names
        derived_names = map(stem_of, self.programs[len(fixed_names) :])
        stems = [*fixed_names, *derived_names][: len(self.programs)]
        if self.one_host:
            stems = distinguish_by_arguments(stems, self.programs)

        lines_by_node: dict[str, str] = {}
        for stem, line in zip(stems, self.programs, strict=True):
            lines_by_node[_unique_node_name(stem, stems, lines_by_node)] = line
        return lines_by_node


def _quote_if_spaced(line: str) -> str:
    return f"'{line}'" if " " in line else line


def _unique_node_name(stem: str, all_stems: list[str], assigned: Container[str]) -> str:
    """Return `stem` if it is a unique and valid node name, and otherwise `stem` with the first unused number."""
    # The stem must need no quotes in a script, and must differ from the keyword `it`, the operator and every system.
    if all_stems.count(stem) == 1 and is_bare(stem) and stem not in (IT, OPERATOR, PROGRAM, *names()):
        return stem

    # The other stems and the assigned names block fewer than twice as many numbers as there are stems.
    separator = "_" if stem[-1].isdigit() else ""
    candidates = (f"{stem}{separator}{number}" for number in range(1, 2 * len(all_stems) + 1))
    return next(name for name in candidates if name not in assigned and name not in all_stems)


# ---------------------------------------------------------------- from options to a setup


def setup_of(options: Options) -> Setup:
    """Return the setup that the user's options describe. Raises BadInput if an option is invalid."""
    record = options.record or RECORD
    duration = read_duration(options.duration) if options.duration else None
    _validate_templates(record, options.writes)
    if duration is not None and duration < MS:
        raise BadInput(f"--duration takes a time such as 10s, not {brief(options.duration)}")

    if options.rules:
        options = replace(options, rules=shlex.quote(options.rules))
    promises = {key: getattr(options, key) for key in PROMISES if getattr(options, key)}
    copied_fields = {key: getattr(options, key) for key in _COPIED_OPTIONS}
    setup = Setup(
        programs=tuple(map(_command_line, options.programs)),
        servers=tuple(map(_command_line, options.servers)),
        client=_command_line(options.client),
        writes=options.writes,
        record=record,
        is_record_given=bool(options.record),
        duration=duration,
        promises=promises,
        real_timings=options.real_timings,
        **copied_fields,
    )
    if not options.test_file:
        return setup

    # The first program runs a pytest test, so it must finish and must never be killed.
    setup = replace(setup, names=(TEST,), imports_of=(options.test_file,))
    test_node = next(iter(setup.program_nodes()))
    return replace(setup, promises={**setup.promises, "ends": [test_node]}, spare=(test_node, *setup.spare))


def _validate_templates(record: str, writes: tuple[str, ...]) -> None:
    """Raise BadInput if the template of the input records or of a write is missing its placeholder."""
    if "{id}" not in record:
        raise BadInput(f'invalid record "{brief(record)}": it must contain {{id}}, as in "order {{id}}"')
    for template in writes:
        if VALUE not in template:
            quoted = brief(template, _MAX_QUOTED_TEMPLATE)
            raise BadInput(f'invalid --write template "{quoted}": it must contain {VALUE}, as in "set {KEY} {VALUE}"')


def _command_line(argument: str) -> str:
    """Convert an argument to a command line. The path of a file is quoted, as it may contain spaces or backslashes."""
    return shlex.quote(argument) if os.path.isfile(argument) else argument


# ---------------------------------------------------------------- from a setup to a scenario


def scenario_of(setup: Setup, with_faults: bool) -> Scenario:
    """Build the scenario that runs the programs, with or without random faults. Raises BadInput if it is invalid."""
    tables = _tables_from_scenario(setup) if setup.scenario else _default_tables(setup)
    _add_programs(tables, setup)
    if setup.real_timings:
        tables["cluster"]["real_timings"] = True

    allowed = _allowed_failures(setup, with_faults)
    expect = tables.get("expect", {})
    default_settle = REAL_SETTLE if setup.real_timings else SETTLE
    tables["expect"] = {
        "settle": expect.get("settle", write_duration(default_settle)),
        "may_fail": [*expect.get("may_fail", ()), *allowed],
    }
    if not with_faults:
        tables.pop("chaos", None)
    elif "chaos" in tables and setup.spare:
        tables["chaos"] |= {"spare": setup.spare}

    # An allowed failure can make other checks fail too. Which of those exist is known only once the scenario is loaded.
    scenario = _load_tables(tables)
    scenario = replace(scenario, expect=replace(scenario.expect, needs_property=False))
    consequences = [check for check in consequences_of(allowed) if check in check_names(scenario.spec)]
    scenario = allowing(scenario, consequences)
    if scenario.chaos is None or setup.scenario:
        return scenario

    # The user wrote none of these tables, so the fault profile may vary them. The exception is a program that must
    # end, because its time limit was measured with this network and disk.
    fixed_tables = ("network", "disk") if setup.promises.get("ends") else ()
    return replace(scenario, chaos=replace(scenario.chaos, stated=fixed_tables))


def _add_programs(tables: _Table, setup: Setup) -> None:
    """Add the service that runs the programs to `tables`, with its client nodes and its workload."""
    cluster = tables["cluster"]
    client_lines = setup.program_nodes()
    server_lines = {}
    for node in setup.peers:  # Peers move from the client nodes to the server nodes.
        server_lines[node] = client_lines.pop(node)
    if len(setup.servers) > 1:
        server_lines = dict(zip(_server_names(cluster, len(setup.servers)), setup.servers, strict=True))

    warm_up = write_duration(setup.warm_up)
    client_tables = {node: {"program": line, "start": warm_up} for node, line in client_lines.items()}
    writer_tables = _writer_tables(setup, client_lines)
    client_tables |= writer_tables
    if setup.client:
        workload_client = {"program": setup.client, "timeout": write_duration(setup.timeout)}
        client_tables = dict.fromkeys(CLIENTS, workload_client) | client_tables
        tables["workload"] = _workload_table(setup)

    client_nodes = list(dict.fromkeys((*cluster["clients"], *client_tables)))
    cluster["clients"] = client_nodes or [OPERATOR]
    cluster["services"] = [*cluster["services"], PROGRAM]

    shared_server_line = setup.servers[0] if len(setup.servers) == 1 else ""
    restart_delay = RESTART if setup.restart else 0
    cluster[PROGRAM] = {
        "program": shared_server_line,
        "on": _prefix_with_nodes(server_lines.items()),
        "client": client_tables,
        "one_host": setup.one_host,
        "in_turn": setup.in_turn,
        "typed": _prefix_with_nodes(setup.typed),
        "writers": list(writer_tables),
        "typing_start": warm_up,
        "write_gap": write_duration(setup.write_gap),
        "env": setup.env,
        "start": write_duration(setup.start),
        "restart": write_duration(restart_delay),
        "real_connections": True,
        **setup.promises,
    }


def _prefix_with_nodes(lines: Iterable[tuple[str, str]]) -> list[str]:
    """Format pairs of node and line as `NODE: LINE`."""
    return [f"{node}: {line}" for node, line in lines]


def _allowed_failures(setup: Setup, with_faults: bool) -> tuple[str, ...]:
    """Return the checks that may fail, omitting any in `setup.allow` that this setup does not enable."""
    disabled: list[str] = []
    if not setup.promises.get("commit_index"):  # Raft's checks exist only once the dry run has found its variables.
        disabled += OF_LOGS
        if not setup.promises.get("consensus"):
            disabled.append(ONE_VOTE)
    if not setup.promises.get("output_files"):
        disabled.append(DURABLE_OUTPUT)

    allowed = [check for check in setup.allow if check not in disabled]
    if setup.lossy:
        allowed += LOSSES
    if with_faults and setup.input:  # A fault can make the step that produces a record fail.
        allowed.append("steps")
    return tuple(allowed)


def _load_tables(tables: _Table) -> Scenario:
    """Read the tables as a scenario file. Raises BadInput, without a position, since the user never sees that file."""
    file_name = "the test"
    try:
        with consent.named():
            return read_scenario(tomli_w.dumps(tables), PROGRAM, file_name)
    except (TypeError, BadInput) as error:
        # Matches a prefix such as `the test, line 3, column 5: "program": `.
        position = rf'^{file_name}(, line \d+(, column \d+)?)?: ("(program|on)": )?'
        raise BadInput(re.sub(position, "", str(error))) from None


def _writer_tables(setup: Setup, client_lines: dict[str, str]) -> dict[str, dict[str, str]]:
    """Return the settings of each client node that sends writes. Their starts are staggered to spread the writes."""
    program_nodes = setup.program_nodes()
    numbered_names = (f"writer{number}" for number in count(1))
    free_names = (name for name in numbered_names if name not in program_nodes)
    lines = {node: client_lines[node] for node, _ in setup.typed if node in client_lines}
    lines |= {next(free_names): command for command in setup.commands}

    only_curl = all(parse_start_line(line).words[0] == CURL for line in lines.values())
    min_timeout = SECOND if only_curl else LEAST_WRITE_TIMEOUT  # curl neither sleeps nor retries.
    timeout = write_duration(max(min_timeout, 2 * setup.pace))

    first_start = setup.warm_up * 2 // 3
    tables = {}
    for index, (node, line) in enumerate(lines.items()):
        start = first_start + index * setup.write_gap // len(lines)
        tables[node] = {"program": line, "start": write_duration(start), "timeout": timeout}
    return tables


def is_command(template: str) -> bool:
    """Return whether a `--write` template is a shell command, as opposed to a line to type at a prompt."""
    try:
        line = parse_start_line(template)
    except ValueError:
        return template.startswith((f"{CURL} ", "python"))
    if line.interpreter:
        return True
    first_word = line.words[0]
    return first_word in (CURL, "-m") or first_word.endswith(".py")


def _server_names(cluster: _Table, program_count: int) -> list[str]:
    """Return the names of the cluster's servers. Raises BadInput unless there is one for each server program."""
    nodes = cluster["nodes"]  # Either a count or a list of names.
    if isinstance(nodes, int):
        nodes = [f"n{number}" for number in range(1, nodes + 1)]
    if len(nodes) != program_count:
        raise BadInput(
            f"--server names {program_count} programs for {len(nodes)} servers; give one for each, or one for all"
        )
    return list(nodes)


def _workload_table(setup: Setup) -> _Table:
    """Return the workload of random requests, limited to the functions that `setup.client` defines."""
    workload: _Table = {
        "service": PROGRAM,
        "clients": CLIENTS,
        "keys": KEYS_OF_CLIENTS,
        "think": write_duration(setup.pace // 2),
        "start": write_duration(setup.start + setup.warm_up // 2),
    }
    for function, share in SHARES.items():
        workload[function] = share if function in setup.functions else 0
    return workload


def _default_tables(setup: Setup) -> _Table:
    """Return the cluster, steps and random faults for a test in which the user names no scenario."""
    cluster = _default_cluster(setup)
    window = setup.window

    # A final wait extends the script from its last step to the end of the window.
    steps = list(_topic_steps(setup))
    if setup.input:
        last_step_at = window.start + _arrival_offsets(setup)[-1]
    elif setup.topics:
        last_step_at = setup.start - CREATING
    else:
        last_step_at = 0
    steps.append(f"wait {write_duration(window.stop - last_step_at)}")

    chaos = {
        "profile": setup.client_profile,
        "start": write_duration(window.start),
        "duration": write_duration(len(window)),
    }
    if setup.is_cluster:
        chaos |= {"profile": RESPONSES if setup.client else PEERS, "gap": write_duration(setup.pace)}
    return {"title": "Random faults", "steps": "\n".join(steps), "cluster": cluster, "chaos": chaos}


def _default_cluster(setup: Setup) -> _Table:
    """Return the servers and the simulated services that the programs need. Raises BadInput for unusable options."""
    node_count = setup.nodes
    if len(setup.servers) > 1 and node_count is None:
        node_count = len(setup.servers)

    adapters = {system: system_of(system).load_adapter() for system in setup.systems()}
    if setup.lossy and not any(adapter.lossy for adapter in adapters.values()):
        raise BadInput("--lossy applies only to redis-server, which this test does not use; add --service redis-server")
    if not adapters:
        if setup.topics or setup.input:
            raise BadInput("no program imports a Kafka client, so there are no topics; add --service kafka")
        default_count = NODES if setup.servers else 1
        nodes = setup.peers or node_count or default_count  # The table accepts either names or a count.
        return {"nodes": nodes, "services": [], "clients": []}

    preferred_count = max(adapter.servers for adapter in adapters.values())
    default_count = NODES if setup.servers or setup.lossy else preferred_count
    spec = served_scenario(tuple(adapters), nodes=node_count or default_count, settings=(), notice=warn).spec
    # Gateways connect clients from outside the simulation, whereas these programs run inside it.
    cluster = {key: value for key, value in cluster_table(spec).items() if key != "gateways"}
    for system, adapter in adapters.items():
        if len(spec.nodes) >= NODES:
            cluster[system] |= adapter.durable
        if setup.lossy:
            cluster[system] |= adapter.lossy
    return cluster | {"clients": [OPERATOR]}


def _tables_from_scenario(setup: Setup) -> _Table:
    """Return the tables of the user's scenario. Raises BadInput if it conflicts with the options or has programs."""
    for option in _SCENARIO_CONFLICTS:
        if getattr(setup, option):
            raise BadInput(f"a scenario defines its own cluster and steps, so it cannot be combined with {option}")

    path = setup.scenario
    scenario = load(path)
    spec = scenario.spec
    if any(PROGRAM in (service.name, service.kind) for service in spec.services):
        raise BadInput(f'{visible(path)} defines its own programs; test it with "playground sweep {visible(path)}"')

    tables: _Table
    if scenario.is_script:
        steps = "\n".join(write_step(line.step) for line in scenario.lines)
        expect = {"settle": write_duration(scenario.expect.settle)}
        tables = {"title": scenario.title, "seed": scenario.seed, "steps": steps, "expect": expect}
    else:
        text = source_of(path) if is_built_in(path) else read_text(path)
        tables = read_toml(text, path).values
    return tables | {"cluster": cluster_table(for_real_clients(spec, only_limits=True))}


def _topic_steps(setup: Setup) -> Iterator[str]:
    """Yield the script steps that create the topics and produce the input records."""
    for topic in dict.fromkeys((*setup.topics, *setup.input)):
        yield f"at {write_duration(setup.start - CREATING)} topic create {write_value(topic)}"
    if not setup.input:
        return

    for number, offset in enumerate(_arrival_offsets(setup), start=1):
        topic = topic_of_record(setup.input, number)
        key_number = number // 2 % KEYS + 1  # Consecutive records share a key in pairs.
        value = setup.record.replace("{id}", f"record-{number}")
        at = write_duration(setup.window.start + offset)
        yield f"at {at} produce {write_value(topic)} key-{key_number} {write_value(value)}"


def topic_of_record(topics: tuple[str, ...], number: int) -> str:
    """Return the topic that receives the input record `number`. Records are distributed round-robin."""
    return topics[number % len(topics)]


def _arrival_offsets(setup: Setup) -> list[int]:
    """Return the arrival time of each input record, relative to the start of the window."""
    burst_sizes = BURSTS * (RECORDS // sum(BURSTS))
    gap = len(setup.window) // len(burst_sizes) // MS * MS
    offsets = []
    for index, size in enumerate(burst_sizes):
        offsets += [index * gap] * size
    return offsets


def _resolve_system(service: str) -> str:
    """Return the system that `service` refers to by its name, its protocol or one of its client libraries.

    Only systems that serve real clients qualify. Raises BadInput if none matches.
    """
    systems = [system for system in names() if system_of(system).adapter]
    alias = service.lower()
    for spelling in (service, alias.replace("-", "_")):
        if spelling in systems:
            return spelling

    systems_by_alias: dict[str, str] = {}
    for system in systems:
        systems_by_alias |= dict.fromkeys(system_of(system).client_libraries, system)
    if alias not in systems_by_alias:  # Protocol names are tried last, because they require loading the adapters.
        for system in dict.fromkeys(systems_by_alias.values()):
            protocol = system_of(system).load_adapter().protocol
            systems_by_alias[protocol.lower()] = system

    if alias not in systems_by_alias:
        hint = nearest(service, (*systems, *systems_by_alias)) or f"; valid services: {', '.join(systems)}"
        raise BadInput(f'unknown service "{brief(service)}" for programs{hint}')
    return systems_by_alias[alias]

"""The rows of the one table of limits, made from the constants that enforce them. A system adds its own in `limits`."""

from collections.abc import Iterator
from importlib import import_module

from playground.checks.histories import edn
from playground.cli import placement
from playground.cluster.origin import MOST_KEPT
from playground.config.spec_tables import LONGEST_NAME
from playground.debugger.sharing import script_links
from playground.io import amounts, input_file, ranges, tables, unpacking
from playground.io.limits import Limit, size
from playground.io.ranges import MOST_JOBS
from playground.io.release import PACKAGES
from playground.language import grammar
from playground.model import untrusted
from playground.scripts.files.script_comments import MOST_CAPTIONS
from playground.serve import experience, http_server
from playground.serve.ports import Limits
from playground.teaching.lessons import grading, tasks


def limits() -> Iterator[Limit]:
    """The limits of files, clusters, commands and real clients, then those of each system and protocol."""
    yield from (*_of_files(), *_of_clusters(), *_of_commands(), *_of_real_clients(Limits()))
    for pattern in ("systems/*/limits.py", "usercode/hosts/*/limits.py", "protocols/*/limits.py"):
        for file in sorted((PACKAGES / "playground").glob(pattern), key=lambda file: file.parts):
            yield from import_module(".".join(file.relative_to(PACKAGES).with_suffix("").parts)).LIMITS


def _of_files() -> Iterator[Limit]:
    yield Limit("a scenario, a lesson, a node's Python file or a file of settings", size(input_file.TEXT))
    yield Limit("parts of a dotted key in TOML", f"{tables.DEEPEST}")
    yield Limit("a recording", size(input_file.RECORDING))
    growth = f"{unpacking.GROWTH} times its size, but at least {size(unpacking.ALWAYS_ALLOWED)}"
    yield Limit("a recording or a share line, after decompression", growth)
    yield Limit("the recording inside a share line", size(input_file.RECORDING))
    kept = "Only as many successive lines as fit are kept."
    yield Limit("the history, the event log and the report inside a recording", f"{size(MOST_KEPT)} each", kept)
    yield Limit("a history, unpacked if it is a gzip file", size(input_file.HISTORY))
    yield Limit("one line of a history", size(input_file.HISTORY_LINE))
    yield Limit("nesting of a value in EDN", f"{edn.DEEPEST} levels")
    yield Limit("the solution or record of a lesson", size(grading.LARGEST))
    yield Limit("simulated time of a lesson's solution", f"{grading.LONGEST // 1_000_000} s")
    yield Limit("options of a question in a lesson", f"{tasks.MOST_OPTIONS}")
    yield Limit("captions in a walkthrough", f"{MOST_CAPTIONS}")
    yield Limit("the script in a link, after decompression", size(script_links.MOST_BYTES))
    yield Limit("simulated events of a link's script, in all its runs", f"{untrusted.MOST_EVENTS:,}")
    yield Limit("simulated time of one run of a link's script", f"{untrusted.LONGEST_RUN // 1_000_000} s")
    yield Limit("real time to prepare a link's script", f"{untrusted.MOST_SECONDS} s")
    yield Limit("memory to prepare a link's script, outside a browser", size(untrusted.MOST_MEMORY))
    yield Limit("waiting for the writer of a named pipe", f"{input_file.PIPE_TIMEOUT:g} s")


def _of_clusters() -> Iterator[Limit]:
    yield Limit("servers of a cluster", f"{ranges.NODES.most}")
    yield Limit("clients of a cluster", f"{ranges.CLIENTS.most}")
    yield Limit("services of a cluster", f"{ranges.SERVICES.most}")
    yield Limit("the capacity of a server", f"{ranges.CAPACITY.most:,} replica reads or writes per second")
    yield Limit(
        "the traffic to a service from all clients and topics together, also under `load`",
        f"{ranges.TRAFFIC.most:,} requests per second",
    )
    yield Limit("the name of a node or service", f"{LONGEST_NAME} characters")
    yield Limit("entries of a preset log", f"{ranges.PRESET_ENTRIES.most:,}")
    yield Limit("a comparison", f"{ranges.DESIGNS.most} configurations and {ranges.COMPARED_SEEDS.most:,} seeds")
    yield Limit("lines of steps in a scenario", f"{ranges.STEPS.most:,}")


def _of_commands() -> Iterator[Limit]:
    yield Limit("one line of the script language", f"{grammar.LONGEST_SENTENCE:,} characters, excluding quoted strings")
    nesting = "nesting of `not`, `and`, `or`, `+`, `-` and calls in a script line; parentheses alone add no level"
    yield Limit(nesting, f"{grammar.DEEPEST} levels")
    yield Limit("an integer", f"64 bits, written with {amounts.LONGEST_NUMBER} digits at most")
    yield Limit("a time or duration", f"{ranges.CENTURY // (365 * 24 * 3_600_000_000)} years")
    yield Limit("`--jobs`", f"{MOST_JOBS}; Windows uses 61 at most")
    yield Limit("`playground placement`", f"{placement.MOST_NODES:,} nodes and {placement.MOST_KEYS:,} keys")


def _of_real_clients(served: Limits) -> Iterator[Limit]:
    slowed = f"slowed to {size(served.ration)} per second"
    yield Limit("connections of real clients", f"{served.connections}", "Further connections are closed.")
    unread = f"{size(served.unsent)}, or {served.patience:g} s"
    yield Limit("replies that a real client does not read", unread, "The client is disconnected.")
    yield Limit(
        "the buffers of all connections", size(served.memory), "The connection with the largest buffer is closed."
    )
    yield Limit("total data sent over one connection", size(served.allowance), f"That connection is {slowed}.")
    closed = f"Every connection is {slowed}. At {size(served.run)} the ports close."
    yield Limit("the stores, history and recording of a served run", size(served.run // 2), closed)
    yield Limit(
        "clients that a report names, for each service", f"{experience.MOST_CLIENTS}", "The others share a line."
    )
    sizes = f"{size(http_server.LARGEST_HEAD)} of headers, {size(http_server.LARGEST_BODY)} of body"
    yield Limit("a request to the control API", f"{sizes}, sent within {http_server.REQUEST_TIMEOUT:g} s each")
    yield Limit("concurrent requests to the control API", f"{http_server.MOST_KNOWN}", "A new one gets status 503.")
    yield Limit("unauthenticated control API connections", f"{http_server.MOST_UNKNOWN}", "The oldest is closed.")

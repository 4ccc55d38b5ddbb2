"""Migrates TOML scenarios, the clusters of lessons, and the text of steps."""

import re
import shlex
from typing import Any

from playground.io import Release, writer_of
from playground.migrations.retired import (
    NO_BOUNDS,
    PIN,
    PRODUCTION_EDITION,
    RUNTIME_EDITION,
    UNBOUNDED_TIMEOUTS,
    Dropped,
    drop_from_cluster,
    drop_from_service,
    former_defaults,
    imposed_for_real_clients,
    note_on,
)
from playground.model.catalogue import BUILT_IN, HOSTS, kind_called

_FIRST_WITH_REDIRECTIONS = "0.6.0"
"""Before this release, and in runtime edition 1, `<`, `>` and `&` in a program's start line were arguments."""
_FIRST_WITH_EXACT_TIMES = "2.1.0"
_SHELL_PREFIX = re.compile(r"(env|nohup|exec)\Z|[A-Za-z_]\w*=")

_RENAMED_QUESTIONS = {"reign": "zab-epoch"}
_QUOTED_OR_QUESTION = re.compile(r'"(?:\\.|[^"\\])*"|(?<![\w/-])([a-z-]+)(?=\()')


def was_saved_by_a_release(text: str) -> bool:
    """Return whether the playground wrote this script or scenario. Releases 1.3.0 and 1.4.0 marked it with a pin."""
    return writer_of(text) is not None or PIN.search(text) is not None


def keeps_script_waits(text: str) -> bool:
    """Return whether the steps of this file wait for shutdowns and for slow starts, as a person's script does.

    So do those that were saved before release 2.1.0, and steps that a user has added to them may rely on that.
    """
    writer = writer_of(text)
    return writer is None or writer.is_before(_FIRST_WITH_EXACT_TIMES)


def migrate_step(text: str) -> str:
    """Return one or more steps or conditions with today's names for their questions. Quoted text is unchanged."""
    return _QUOTED_OR_QUESTION.sub(lambda found: _RENAMED_QUESTIONS.get(found[1], found[0]), text)


def migrate_scenario(document: dict[str, Any], writer: Release | None = None) -> str:
    """Migrate the table [cluster] of a parsed scenario or lesson in place, and return the note.

    `writer` is the release that saved the file, or None if a person wrote it. A saved file omits the settings that had
    their default values, so it gets that release's defaults, unless it takes them from a preset.
    """
    cluster = document.get("cluster")
    if writer is not None and "use" not in document:
        cluster = document.setdefault("cluster", {})
    if not isinstance(cluster, dict):
        return ""

    is_pinned = PRODUCTION_EDITION in cluster and "use" in document
    dropped = drop_from_cluster(cluster)
    if writer is not None and "use" not in document:
        _fill_in_former_defaults(cluster, writer)
    for name, service in cluster.items():
        if isinstance(service, dict):
            dropped += _migrate_service(service, name, writer)
            if is_pinned and any(map(UNBOUNDED_TIMEOUTS.search, service)):
                cluster[name] = NO_BOUNDS | service
    return note_on(dropped)


def _system_of(service: dict[str, Any], name: str) -> str:
    return kind_called(str(service.get("kind", name)))


def _fill_in_former_defaults(cluster: dict[str, Any], writer: Release) -> None:
    names = cluster.get("services", [BUILT_IN[0]])
    for name in names if isinstance(names, list) else ():
        service = cluster.get(str(name), {})
        if not isinstance(service, dict):
            continue
        system = _system_of(service, str(name))
        service = former_defaults(system, writer, of_clients=False) | service
        if cluster.get("gateways"):
            service |= imposed_for_real_clients(system, writer)
        client = service.get("client", {})
        if isinstance(client, dict) and (defaults := former_defaults(system, writer, of_clients=True)):
            service["client"] = defaults | client
        if service:
            cluster[str(name)] = service


def _migrate_service(service: dict[str, Any], name: str, writer: Release | None) -> list[Dropped]:
    system = _system_of(service, name)
    tables = {name: service}
    client = service.get("client")
    if isinstance(client, dict):
        tables[f"{name}.client"] = client
        tables |= {f"{name}.client.{node}": own for node, own in client.items() if isinstance(own, dict)}

    has_literal_lines = writer.is_before(_FIRST_WITH_REDIRECTIONS) if writer else service.get(RUNTIME_EDITION) == 1
    dropped = []
    for path, table in tables.items():
        dropped += drop_from_service(table, system, path)
        if has_literal_lines and system in HOSTS:
            _quote_start_lines(table)
    return dropped


def _quote_start_lines(table: dict[str, Any]) -> None:
    """Quote the arguments in the keys `program` and `on`, so that none becomes a redirection."""
    if isinstance(table.get("program"), str):
        table["program"] = _quoted(table["program"])
    if isinstance(table.get("on"), list):
        table["on"] = [_quoted_for_node(entry) for entry in table["on"]]


def _quoted_for_node(entry: object) -> object:
    if not isinstance(entry, str) or ":" not in entry:
        return entry
    node, _, line = entry.partition(":")
    return f"{node}: {_quoted(line.strip())}"


def _quoted(line: str) -> str:
    """Quote a line's arguments. A line that starts like a shell's stays, because only a shell's rules can start it."""
    try:
        words = shlex.split(line)
    except ValueError:  # Reading the line reports it.
        return line
    if not {*line} & {*"<>&"} or _SHELL_PREFIX.match(words[0]):
        return line
    return shlex.join(words)

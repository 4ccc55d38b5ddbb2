"""What the user's files show: the kind of code, and a few facts from its syntax tree."""

import os
import re
import shlex
import shutil
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Literal, NamedTuple

from playground.io import MOST_FILES, NODES, BadInput, as_argument, bare_code, brief, own_sources, visible
from playground.usercode.hosts.maelstrom import mentions, recognise, without_comments
from playground.usercode.hosts.program import StartLine, how_to_serve, parse_start_line
from playground.usercode.testing.options import Options
from playground.usercode.testing.programs.command_lines import words_of

Kind = Literal["class", "machine", "python-program", "other-program", "programs"]
"""All but the last are the code of one server that speaks Maelstrom's protocol. `programs` are plain Python programs:
clients of Kafka, ZooKeeper or Redis, or a cluster of their own."""

IN_WORDS: dict[Kind, str] = {
    "class": "a class",
    "machine": "a state machine",
    "python-program": "a Maelstrom program",
    "other-program": "a Maelstrom program",
}
MOST_CANDIDATES = 8
LARGEST = 64_000_000
"""The bytes of a program in another language that are searched for words."""
INTERPRETERS = ("node", "deno", "bun", "ruby", "perl", "php", "lua", "java", "go", "cargo", "dotnet", "sh", "bash")
SERVICES = {"kafka": 9092, "zookeeper": 2181, "redis": 6379}
"""`playground serve` takes these words. Each has the port at which programs expect it."""
FOR_ONE_SERVER = re.compile(r"(?i)single(?!.?(decree|leader))|(?<![a-z0-9])[356]_?a(?![a-z0-9])")
"""A path that says so, or that names such a part of the Gossip Glomers exercises."""


def kind_of(options: Options) -> Kind:
    """Raises BadInput for code that `playground test` cannot take, with the command that can."""
    lines = options.programs
    stated = options.kind
    for line in filter(os.path.isdir, (*lines, *options.servers)):
        if not shutil.which(line):
            raise BadInput(f"{visible(line)} is a directory; {_candidates(Path(line))}")
    if stated == "programs" or not lines:
        return "programs"
    kinds = [_kind_of(line, is_node=stated == "node" or "workload" in options.node_settings) for line in lines]
    if len(lines) == 1:
        return "python-program" if stated == "node" and kinds[0] == "programs" else kinds[0]
    for line, kind in zip(lines, kinds, strict=True):
        if kind != "programs" or stated == "node":
            alone = f"playground test {as_argument(line)}"
            raise BadInput(f"{visible(line)} runs on every server, so it must be tested alone: {alone}")
    return "programs"


def _candidates(folder: Path) -> str:
    """Advice that names the Python files which no other one imports."""
    files = [file for file in sorted(folder.glob("*.[pP][yY]")) if not file.name.startswith(("test_", "__init__"))]
    imported = {source.path for file in files[:MOST_FILES] for source in own_sources([file])[1:]}
    names = [visible(as_argument(str(file))) for file in files if file not in imported][:MOST_CANDIDATES]
    return (
        f"specify the file to test, such as {', '.join(names)}" if names else "specify the file or the command to test"
    )


def _kind_of(line: str, is_node: bool) -> Kind:
    if kind := recognise(line):
        return kind
    if line.startswith(("env ", "nohup ")) and (is_node or recognise(shlex.join(words_of(line)))):
        return "other-program"  # Only plain programs get their variables inside the simulation.
    files = _files_in_another_language(line)
    if files is None:
        return "programs"
    source = "" if is_node else "\n".join(without_comments(_beginning(file)) for file in files)
    code = source.lower()
    for system, port in SERVICES.items():
        if re.search(rf"{system}(js)?(?![a-z])", code) and "init_ok" not in code and "maelstrom" not in code:
            how = visible(how_to_serve(system, port, line, source))
            raise BadInput(f"only Python runs in simulated time; to give {brief(line)} real ports, {how}")
    return "other-program"


def _files_in_another_language(line: str) -> list[str] | None:
    """The program's own files; None if the line starts Python, or nothing that exists."""
    try:
        given = StartLine((line,)) if os.path.isfile(line) else parse_start_line(line)
        first, *arguments = given.words
    except ValueError:
        return None
    if given.interpreter or first.lower().endswith(".py") or os.path.basename(first).startswith("python"):
        return None
    if first in INTERPRETERS:
        return [word for word in arguments if os.path.isfile(word)]
    path = first if os.path.isfile(first) else shutil.which(first)
    if path is None or b"python" in _beginning(path)[:200].partition(b"\n")[0]:
        return None
    return [path] if os.access(path, os.X_OK) else None


def _beginning(path: str) -> bytes:
    with open(path, "rb") as file:
        return file.read(LARGEST)


class NodeSyntax(NamedTuple):
    """What the code of a node shows, and a dry run may not."""

    names_cas: bool = True
    may_have_cas: bool = True
    """Whether it has anything like that name."""
    named_servers: int = 0
    """How many servers its highest name of one needs, such as 5 for `n4`."""
    saves: bool = False
    """Whether the main file saves and loads state, however rarely."""
    is_named_for_one: bool = False
    """Whether its path says that it is meant for a single server."""


def node_syntax(code: Sequence[str], command: str = "") -> NodeSyntax:
    """`code` has the files without their comments, the main one first."""
    is_named_for_one = bool(FOR_ONE_SERVER.search(command))
    if not code:
        return NodeSyntax(is_named_for_one=is_named_for_one)
    main = code[0]
    whole = "\n".join(code)
    servers = max((int(number) + 1 for number in re.findall(r"""["']n([0-9]{1,2})["']""", main)), default=0)
    return NodeSyntax(
        names_cas=mentions(whole, "cas"),
        may_have_cas=bool(re.search(r"(?i)(?<![a-z])(cas(?![etc])|compare.?and)", whole)),
        named_servers=servers if servers <= NODES.most else 0,
        saves=all(f"self.{method}(" in main and f"def {method}(" not in whole for method in ("save", "load")),
        is_named_for_one=is_named_for_one,
    )


def has_elections(sources: Iterable[bytes]) -> bool:
    """Whether plain programs have names for both votes and a leader. `leaderboard` and `upvote` are none."""
    words = {word.lower() for source in sources for word in re.findall("[A-Z]?[a-z]+|[A-Z]+", bare_code(source))}
    return "leader" in words and not words.isdisjoint(("vote", "votes", "voted"))

"""A file of `@always` rules about the programs' variables. The referee is the one that classes have."""

from functools import lru_cache, partial

from playground.checks import Findings, Seen
from playground.io import BadInput, read_text, visible, visible_lines
from playground.usercode.hosts.maelstrom import Declared, Referee, Rulebook, seen_by
from playground.usercode.hosts.program.checks import ALWAYS
from playground.usercode.hosts.variables.safety import Step


def rules_in(path: str) -> Rulebook:
    """Executes the file. Raises BadInput."""
    return _loaded(path, read_text(path))


@lru_cache(maxsize=8)
def _loaded(path: str, source: str) -> Rulebook:
    book = Rulebook(None, ((path, source),), has_own_workload=False)
    if not book.rules:
        raise BadInput(f"{visible(path)} has no rule; put @always above a function that takes servers")
    for rule in book.rules.values():
        if rule.statement.when == "in_the_end" or "requests" in rule.parameters:
            limit = "plain programs have no @in_the_end and no requests; use @always or @sometimes"
            raise BadInput(f"{visible(path)}: {rule.statement.title} is for a class, because {limit}")
    return book


class Rules:
    """Applies the rules whenever an update is complete, once each of the `servers` has variables."""

    def __init__(self, findings: Findings, path: str, servers: tuple[str, ...]) -> None:
        self._findings = findings
        self._servers = servers
        self._starts = dict.fromkeys(servers, 0)
        self._midway: set[str] = set()
        load = partial(_loaded, path, read_text(path))
        self._referee = Referee(Declared(tuple(rule.statement for rule in load().rules.values())), load, [servers])

    def take(self, step: Step) -> None:
        """A server in the middle of an update may have told others of it, so the rules wait for all servers."""
        at, node, reading, before, _ = step
        if node not in self._servers:
            return
        self._starts[node] += not before.copies and not reading.is_midway
        if reading.is_midway or reading.is_locked:
            self._midway.add(node)
            return
        self._midway.discard(node)
        copies = {name.rpartition(".")[2]: copy for name, copy in reading.copies.items()}
        self._referee.take(node, copies, copies, at, self._starts[node] - 1)
        for violation in () if self._midway else self._referee.apply(node):
            self._findings.add(ALWAYS, visible_lines(f"{node} {violation.sentence}"), (node,), which=violation.check)

    def seen(self) -> tuple[Seen, ...]:
        return seen_by(self._referee)

"""Looks in a user's code for the reason why a failure did not repeat."""

import ast
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress

from playground.checks import Remark

CAUSES = (
    (
        r"time\.(time|monotonic|perf_counter|process_time)(_ns)?|datetime\.\w+\.(now|utcnow|today)",
        "reads the real clock",
        "use self.now and set_timer",
    ),
    (
        r"os\.urandom|secrets\.\w+|uuid\.uuid[14]|random\.(SystemRandom|Random|seed)",
        "uses random numbers that do not come from the seed",
        "use the random module, as in random.random()",
    ),
    (r"threading\.(Thread|Timer)", "starts a real thread", "use set_timer"),
    (r"open", "keeps state in a real file", "use save and load"),
    (r"id|hash", "depends on a value that differs between processes", "use the server's name or a counter"),
)
"""The full name of a function, what code that calls it does, and what to do instead. The likeliest comes first."""
UNKNOWN = (
    "if your code iterates over a set of strings, sort it; otherwise this is a "
    "bug in the playground, so please report it with your file"
)


def unrepeated(fact: str, sources: Iterable[str]) -> Remark:
    """The doubt about a search in which `fact` has happened."""
    called = [name for source in sources for name in _called(source)]
    for pattern, cause, advice in CAUSES:
        if name := next((name for name in called if re.fullmatch(pattern, name)), None):
            return Remark("unrepeated", f"{fact}: your code {cause}, with {name}()", advice)
    return Remark("unrepeated", fact, UNKNOWN)


def _called(source: str) -> Iterator[str]:
    """The full names of the functions that the source calls, however it has imported them."""
    with suppress(SyntaxError, ValueError, RecursionError):
        parts = [*ast.walk(ast.parse(source))]
        imported = dict[str, str]()
        for part in parts:
            if isinstance(part, ast.Import | ast.ImportFrom):
                package = f"{part.module}." if isinstance(part, ast.ImportFrom) else ""
                imported |= {alias.asname or alias.name: package + alias.name for alias in part.names}
        for call in (part for part in parts if isinstance(part, ast.Call)):
            first, dot, rest = ast.unparse(call.func).partition(".")
            yield imported.get(first, first) + dot + rest

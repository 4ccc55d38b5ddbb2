"""Counts the work that our own code does, so that tests of growth need no clock."""

import sys
from collections import Counter
from collections.abc import Callable
from contextlib import contextmanager
from pathlib import Path
from types import CodeType

ROOT = Path(__file__).parents[2]
OURS = tuple(str(ROOT / package) for package in ("algorithms", "nodes", "playground"))
TOOL = 4
"""An id of `sys.monitoring` that is reserved for no debugger, profiler or coverage tool."""


def work_by_file(action: Callable[[], object]) -> Counter[str]:
    """Return the function calls and loop iterations of an action, by the file's path within the repository."""
    monitoring = sys.monitoring
    events = (monitoring.events.PY_START, monitoring.events.JUMP)
    by_path: Counter[str] = Counter()

    def count(code: CodeType, *_: int) -> None:
        by_path[code.co_filename] += 1

    monitoring.use_tool_id(TOOL, "counted work")
    for event in events:
        monitoring.register_callback(TOOL, event, count)
    monitoring.set_events(TOOL, sum(events))
    try:
        action()
    finally:
        monitoring.set_events(TOOL, 0)
        monitoring.free_tool_id(TOOL)
    ours = {path: steps for path, steps in by_path.items() if path.startswith(OURS)}
    return Counter({Path(path).relative_to(ROOT).as_posix(): steps for path, steps in ours.items()})


def work(action: Callable[[], object]) -> int:
    """Return the total of `work_by_file`."""
    return work_by_file(action).total()


@contextmanager
def counted_calls(*functions):
    """Yield a counter of the calls of these functions inside the block, by function. Nothing is patched."""
    by_code = {function.__code__: function for function in functions}
    calls = Counter()
    monitoring = sys.monitoring
    monitoring.use_tool_id(TOOL, "counted calls")
    monitoring.register_callback(TOOL, monitoring.events.PY_START, lambda code, _: calls.update([by_code[code]]))
    for code in by_code:
        monitoring.set_local_events(TOOL, code, monitoring.events.PY_START)
    try:
        yield calls
    finally:
        for code in by_code:
            monitoring.set_local_events(TOOL, code, 0)
        monitoring.free_tool_id(TOOL)

"""Counts the calls of functions, so that a test can limit work without a clock."""

import sys
from collections import Counter
from contextlib import contextmanager

TOOL = 4
"""An id of `sys.monitoring` that debuggers, coverage and profilers do not use."""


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

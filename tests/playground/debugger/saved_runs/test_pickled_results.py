"""A result contains only data, so it can be passed between processes without the simulator."""

import pickle
from enum import Enum
from io import BytesIO, StringIO

import pytest
from rich.console import Console

from algorithms.machine import Machine
from playground.cluster.session import Session
from playground.report.document import print_report
from playground.runner.run import Run
from playground.scripts.files.scenario import load, script_scenario


def report_of(result):
    text = StringIO()
    print_report(result, 0, Console(file=text, width=100), verbose=True)
    return text.getvalue()


def simulator_parts_in(pickled):
    """Return the classes of the world, sessions and machines, and the functions, that loading the pickle needs."""
    found = []

    class Walker(pickle.Unpickler):
        def find_class(self, module, name):
            item = super().find_class(module, name)
            if not isinstance(item, type):
                is_data = module.startswith("msgspec")
            elif module.startswith("nodes."):
                is_data = hasattr(item, "__struct_fields__") or issubclass(item, Enum)
            else:
                is_data = not issubclass(item, Session | Run) and Machine not in item.__mro__
            if not is_data:
                found.append(f"{module}:{name}")
            return item

    Walker(BytesIO(pickled)).load()
    return found


SCRIPTS = {
    "overload": 'set services=["raft"]; set nodes=3; set capacity=20; wait 1s; load 8; wait 1s',
    "balancer": 'set services=["balancer"]; set capacity=60; kill n1 for 300ms; wait 100ms',
    "failed step": 'set services=["ring"]; add node; show holdings; expect not up(n1); wait 100ms',
}
COSTLY_SCRIPTS = {
    "every system": "use dashboard; set capacity=80; add consumer; partition n1 n2 for 500ms; wait 500ms",
    "production": "use production; set capacity=100; set zones=3; add node; kill n1; wait 500ms",
}


@pytest.mark.parametrize(
    "kind",
    [*SCRIPTS, *(pytest.param(kind, marks=pytest.mark.slow) for kind in (*COSTLY_SCRIPTS, "raft-random-chaos"))],
)
def test_a_result_is_pickled_without_the_simulator_and_gives_the_same_report(kind):
    script = (SCRIPTS | COSTLY_SCRIPTS).get(kind)
    scenario = script_scenario(script.replace("; ", "\n"), "a.chaos", "a.chaos") if script else load(kind)
    run = Run(scenario).play()
    result = run.with_overview(run.result())
    pickled = pickle.dumps(result)
    assert simulator_parts_in(pickled) == []
    assert report_of(pickle.loads(pickled)) == report_of(result)

"""Withholds a pass from code that Maelstrom would fail. Other runs repeat their final reads until they are right."""

from algorithms.maelstrom.protocol import CONVERGENT, LWW_KV, SEQ_KV
from playground.checks import Remark
from playground.config import node_of
from playground.io import as_argument
from playground.runner import Run
from playground.scripts.files import Scenario
from playground.usercode.hosts.maelstrom import CONSISTENCY, hosting, settings_of

ONE_FINAL_READ = "recovery=10s"
SEEDS = 10


def stale_final_reads(scenario: Scenario) -> tuple[Remark, ...]:
    """Make a few short runs with Maelstrom's single final read, if the code names a store whose reads may be stale."""
    node = node_of(scenario.spec)
    if not node or (settings := settings_of(scenario.spec)).workload not in CONVERGENT or settings.recovery:
        return ()
    store = next((name for name in (SEQ_KV, LWW_KV) for code in hosting.code_of(node) if name in code), None)
    if store is None or len(scenario.lines) != 1:  # Further steps forbid these changes.
        return ()
    strict = hosting.varied(scenario, f"time=1s,rate=50,faults=none,{ONE_FINAL_READ}")
    for seed in range(1 if hosting.is_real_time(scenario.spec) else SEEDS):
        with Run.guarded(strict, seed) as run:
            if run.play().is_broken(CONSISTENCY):
                fact = (
                    "Maelstrom would fail this code: its single final read returned the "
                    f"wrong value, and reads from {store} may be stale"
                )
                command = f"playground test {as_argument(node)} --workload {settings.workload} --with {ONE_FINAL_READ}"
                advice = f"to reproduce: {command}"
                return (Remark("stale-final-read", fact, advice, ends_with_command=True),)
    return ()

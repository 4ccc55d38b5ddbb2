"""What a dry run shows of a class or a Maelstrom program. Plain programs have `programs.observations`.

To let `playground test` notice something new, follow `saves` through this package:

1. Add a field to `NodeObservations`, and set it in `observe_node`. For plain programs, add it to `ProgramObservations`,
   which their `DryRun` fills in. Record the fact there, not what follows from it.
2. If a run under faults may be the first to show it, count it in `Evidence`, and read that in
   `NodeObservations.updated`. The search then begins again with the wider plan.
3. Draw the conclusion in `playground/usercode/testing/node_plan.py` or `playground/usercode/testing/programs/plan.py`,
   unless a flag has settled it. Add a `Choice` with the reason and that flag. Set `narrows` if it leaves something
   untested, so that a pass says so. Set `suspect_in` if it could make correct code fail, so that the failure gives the
   flag.
4. If it switches on a check, add the words for the headline to `playground/usercode/testing/coverage.py`.
5. Add a row to `tests/playground/usercode/testing/test_plans.py`, which needs no simulation. Then test with a small
   program that the dry run does see it.

A new flag is an option in `playground/cli/test.py` and a field of `Options`.
"""

from collections.abc import Callable, Mapping
from typing import NamedTuple

from algorithms.maelstrom.protocol import INDEPENDENT
from algorithms.units import SECOND
from playground.checks import Evidence
from playground.experiments import SIZES
from playground.model import Spec
from playground.scripts.files import Scenario
from playground.usercode.hosts.maelstrom import SYSTEM, DryRun, class_in, settings_of
from playground.usercode.hosts.maelstrom.hosting import states
from playground.usercode.testing.sources import NodeSyntax

# The first election may be slow.
LONGEST = 20 * SECOND
LONGEST_IN_REAL_TIME = 5 * SECOND

FIRST_SAVE = 5 * SECOND
"""The dry run waits so long for a server to save. A later save widens the plan."""
EFFICIENT_BROADCAST = 25
"""The servers of Maelstrom's exercise on that, whose solutions often have a fixed topology."""


class NodeObservations(NamedTuple):
    """Plain data, so that a plan can be tested without a simulation."""

    workload: str
    servers: int = 3
    is_class: bool = True
    declared: tuple[str, ...] = ()
    """Which of the attributes `workload` and `faults` the class sets."""
    has_goals: bool = False
    """Whether the workload has performance goals, such as a latency or the next field."""
    must_be_available: bool = False
    needs_its_size: bool = False
    """Whether it crashes on our usual few servers, and works on `servers`."""
    talks: bool = True
    """Whether a server has sent a message to another, or to a shared service."""
    serves: bool = True
    """Whether the servers have answered more than reads."""
    serves_cas: bool = True
    refuses_cas: bool = False
    """Whether they have answered every `cas` with the error for an unknown type."""
    saves: bool = False
    is_real_time: bool = False

    def updated(self, evidence: Evidence) -> NodeObservations:
        """With what the runs under faults have shown since."""
        return self._replace(saves=self.saves or evidence.saves > 0)


def observe_node(
    scenario_with: Callable[[Mapping[str, str]], Scenario], stated: Mapping[str, str], syntax: NodeSyntax
) -> NodeObservations:
    """Play the dry run. Only code that crashes there is tried on other numbers of servers. Raises BadInput."""

    def played_on(servers: int) -> DryRun:
        return _played(scenario_with({"nodes": str(servers)}).spec, stated)

    run = usual = _played(scenario_with({}).spec, stated)
    settings = settings_of(run.spec)
    sizes = [syntax.named_servers] if syntax.named_servers > min(SIZES) else []
    sizes += [EFFICIENT_BROADCAST] if settings.workload == "broadcast" and run.has_offended() else []
    if sizes and "nodes" not in stated and played_on(min(SIZES)).has_offended():
        run = next((larger for larger in map(played_on, sizes) if not larger.has_offended()), usual)
    code = class_in(settings.node)
    requests = run.requests()
    return NodeObservations(
        workload=settings.workload,
        servers=len(run.spec.nodes),
        is_class=code is not None,
        declared=tuple(name for name in ("workload", "faults") if code and states(code.checked(), name)),
        has_goals=SYSTEM.fault_model.has_targets(settings),
        must_be_available=settings.availability > 0,
        needs_its_size=run is not usual,
        talks=run.talks,
        serves=run.serves_some(),
        serves_cas=requests.succeeded["cas"] > 0,
        refuses_cas=0 < requests.made["cas"] == run.unsupported,
        saves=run.saves(),
        is_real_time=settings.mode == "real-time",
    )


def _played(spec: Spec, stated: Mapping[str, str]) -> DryRun:
    run = DryRun(spec)
    settings = settings_of(spec)
    is_alone = len(spec.nodes) == 1 or settings.workload in INDEPENDENT
    awaits_save = "faults" not in stated and not SYSTEM.fault_model.has_targets(settings)

    def has_shown_all(now: int) -> bool:
        return (run.talks or is_alone) and run.serves_some() and (not awaits_save or run.saves() or now >= FIRST_SAVE)

    run.play(LONGEST_IN_REAL_TIME if settings.mode == "real-time" else LONGEST, has_shown_all)
    return run

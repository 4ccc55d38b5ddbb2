"""Says what a pass covers: the properties that were checked, and the faults that they were checked under."""

from collections import Counter
from collections.abc import Iterable, Sequence

from playground.checks import LEADER, Evidence
from playground.config import is_hosted
from playground.nemesis import profile_of
from playground.text import join_with_and
from playground.usercode.hosts.maelstrom import CONSISTENCY, ELECTED, declared_in, settings_of
from playground.usercode.hosts.program import CUT_SHORT, HEARTBEAT, IN_ORDER, NO_CRASH, ONE_HOLDER
from playground.usercode.hosts.variables.safety import OF_LOGS
from playground.usercode.testing.preparation import Experiment

OF_CONDUCT = {
    "no-crash": "no crashes",
    "one-leader": "one leader per term",
    ELECTED: "one leader at the end",
    "one-vote": "one vote per term",
    "one-holder": "one holder per lock",
    "progress": "progress",
    "liveness": "progress",
    "ends": "termination",
}
OF_DATA = {
    "echo": "correct echo responses",
    "unique-ids": "unique ids",
    "broadcast": "no lost broadcasts",
    "g-set": "no lost elements",
    "g-counter": "correct counts",
    "pn-counter": "correct counts",
    "kafka": "consistent logs",
    "lin-kv": "linearizability",
    "txn-list-append": "isolated transactions",
    "txn-rw-register": "isolated transactions",
    "lock": "mutual exclusion",
    "own": "responses that match your model",
    "linearizable": "linearizability",
    "same-commits": "no committed entries lost or changed",
    "same-applied": "the same value applied at each index",
    "same-store": "identical stores",
    "at-least-once": "no lost records",
    "durable-output": "durable output files",
    "at-most-once": "no duplicate records",
    "in-order": "records in order",
    "rule": "your rules",
    "always": "your rules",
    "eventually": "your rules",
}
"""Both are by the name of a check or a workload, or by the kind of a `Seen`. A user's rules may be about data."""
RESTS_ON = {"same-commits": OF_LOGS, "ends": ("eventually",), "rule": ("always",), ELECTED: ("liveness",)}
"""The checks behind a key that is not the name of its only one."""
SAME_FAULTS = {
    "lost message": "lose",
    "reordered message": "reorder",
    "copied message": "duplicate",
    "restart": "kill",
    "stalled disk": "slow-disk",
}
"""The schedule search counts faults under the names that the JSON report has. People read those of `--with`."""
ESSENTIAL_FAULTS = ("kill", "power-loss", "pause", "lose", "duplicate", "reorder")
"""No other fault stands in for one of these."""


def checked(experiment: Experiment, evidence: Evidence, excused: Iterable[str] = ()) -> list[str]:
    """The keys of what has had something to look at, was checked to the end of each run, and was not allowed to fail.

    `excused` are the checks that have failed for a known cause.
    """
    seen = ("one-leader" if part.kind == LEADER else part.kind for part in evidence.seen if part.times)
    # Only the runs show whether two records have had an order.
    planned = {*experiment.plan.checks} - {*experiment.plan.unclaimed, IN_ORDER}
    found = {*planned, *seen}
    spec = experiment.scenario.spec
    if "one-leader" in found:  # The schedule search, which counts no leaders in the end, may then be all that has run.
        found.discard(ELECTED)
    if is_hosted(spec) and (settings_of(spec).workload != "own" or declared_in(settings_of(spec)).has_model):
        found |= {settings_of(spec).workload} if evidence.succeeded else set()
    unproven = {*experiment.scenario.expect.may_fail, *excused, *(OF_LOGS if CUT_SHORT in found else ())}
    if is_hosted(spec) and CONSISTENCY in unproven:
        unproven.add(settings_of(spec).workload)
    if is_hosted(spec) and not unproven.isdisjoint(declared_in(settings_of(spec)).checks):
        unproven.add("always")
    return [key for key in OF_CONDUCT | OF_DATA if key in found and unproven.isdisjoint(RESTS_ON.get(key, [key]))]


def in_words(keys: list[str], evidence: Evidence) -> str:
    """For a headline."""
    words = OF_CONDUCT | OF_DATA
    if any(part.kind == HEARTBEAT for part in evidence.seen):  # Such a line may come from a second holder after all.
        words[ONE_HOLDER] = "no lock held by two programs"
    phrases = list(dict.fromkeys(words[key] for key in keys))
    # Negations go last, because "no crashes and progress" would read as "no progress".
    phrases.sort(key=lambda phrase: phrase.startswith("no "))
    properties = join_with_and(phrases or ["no failures"])
    if OF_DATA.keys() & keys:
        return properties
    has_seen_data = any(part.times and part.kind in OF_DATA for part in evidence.seen)
    if has_seen_data:
        return f"{properties}; the data was only partially checked"
    if keys == [NO_CRASH]:
        return f"{properties}. Nothing else was checked"
    return f"{properties}; no data was checked"


def untried_faults(experiment: Experiment, seeds: Sequence[int]) -> list[str]:
    """Describe the targeted faults that the programs call for, but that none of these seeds injects."""
    chaos = experiment.scenario.chaos
    if chaos is None:
        return []
    profile = profile_of(chaos)
    periods = {"lease expiry": profile.lease_every}
    if experiment.plan.setup.has_consumers:
        periods["a crash just after a commit"] = profile.commit_every
    if experiment.plan.setup.client:
        periods["a lost response"] = profile.lost_response_every
    return [fault for fault, period in periods.items() if period and all(seed % period for seed in seeds)]


def fault_lines(experiment: Experiment, evidence: Evidence, verbose: bool) -> list[str]:
    """The faults that were injected, and those that were planned and never came. `verbose` adds all other kinds."""
    counts = Counter[str]()
    chaos = experiment.scenario.chaos
    for kind, times in evidence.faults:
        counts[SAME_FAULTS.get(kind, kind)] += times
    # The profiles for programs aim at what the programs do, and promise no kind.
    planned = {*chaos.kinds} & {*ESSENTIAL_FAULTS} if chaos and not experiment.is_of_programs else set()
    shown = ((kind, times) for kind, times in counts.items() if times or verbose or kind in planned)
    return Evidence(faults=tuple(shown)).fault_lines()

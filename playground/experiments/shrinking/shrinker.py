"""Makes a failing run smaller while the same check fails (delta debugging: Zeller and Hildebrandt 2002).

An attempt costs as much as its run is long and busy, and a minute buys only fifty attempts at a whole run with random
faults. So time and operations go first, and each round cuts more finely than the one before. In the end the run is
freed from its seed: every draw is named, and those that the failure does not need are left out like everything else.

| what | attempts |
| --- | --- |
| time | Cut off the end and the start, shorten waits, round times. |
| operations | Turn the workload into commands; remove all, those on unrelated keys, half, a quarter, and so on. |
| faults | Remove all of one kind, half, and so on; spare single nodes. A fault stays aimed at the leader. |
| keys | Use only one, which makes a rare race likelier. |
| nodes, clients, services | Remove them. |
| settings | Reset them; lower thresholds such as `snapshot_after`, so that fewer operations reach them. |

A smaller run can violate the same property for another reason, such as a safety setting that was reset. So settings are
reset last, and only if the violation's message stays the same. With a planted bug, a smaller run must also pass without
that bug.
"""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator
from itertools import chain, combinations, pairwise
from math import inf

from msgspec.structs import replace

from algorithms.machine import counted
from algorithms.units import SECOND
from nodes.draws import Draw
from nodes.random_streams import RandomStream
from playground.checks import CheckResult
from playground.cluster import Recording
from playground.config import spec_of
from playground.debugger.sharing import settings_tables
from playground.experiments.shrinking import attempt, edits
from playground.experiments.shrinking.attempt import Attempt
from playground.experiments.shrinking.best import Player, SmallestFailure
from playground.experiments.shrinking.edits import (
    COMMANDS,
    DRAWS,
    FAULTS,
    OPERATIONS,
    REQUESTS,
    WHOLE_FAULTS,
    Items,
    is_request,
    words,
)
from playground.experiments.shrinking.halving import stretches
from playground.model import is_wire_line
from playground.scripts.files import Expectations

FINEST = 20_000
"""No shorter stretch of time is cut out (us)."""
SLACK = 200_000
"""A large run ends this long after its violation (us), which comes a little later in many smaller runs."""
WARM_UP = 1_000_000
"""A workload is under way this long after its first operation (us)."""
SMALL = 16
"""Up to this many commands, a run is worth attempts that only make it easier to read."""
MOST_DRAWS = 50
"""If the time is up while more draws are named, a run that needs its seed is the better result."""
MOST_CHANCES = 8
"""How many variants of one short stretch are tried in a round."""
LARGE = 100
"""A run with more commands than this is large."""
PERSISTENCE = 2
"""While a run is large and needs its seed, short stretches get this many times the variants."""

Steps = Iterator[str]
"""One text for each attempt: what it has achieved, or nothing."""

FAMILIES: tuple[Callable[[Draw], Hashable], ...] = (
    lambda draw: draw.verb,
    lambda draw: (draw.verb, draw.amount > 2_000),
    lambda draw: (draw.verb, draw.occasion.name),
    lambda draw: (draw.verb, draw.occasion.node),
)
"""Draws that tend to be needless together. The second tells jitter from real delays."""


class Shrinker:
    """Tries smaller and smaller runs, and keeps those that still fail.

    `best` is the smallest run so far in which `check` fails, after it has had `settle` (us) to recover.

    Without a `check`, it is the first that fails against what the scenario `expect`s. Raises BadInput if there is none.
    A `bug` is planted for every attempt, and a smaller run counts only if it passes without the bug. `play` plays one
    attempt; a caller that needs a fresh process for each passes its own.
    """

    def __init__(
        self,
        run: Recording,
        settle: int,
        check: str = "",
        bug: str | None = None,
        expect: Expectations | None = None,
        play: Player = attempt.play,
    ) -> None:
        self.settle = settle
        self.expect = replace(expect or Expectations(), settle=settle)
        stated = replace(run, spec=spec_of(settings_tables(run.spec), "the run"))
        self._best = SmallestFailure(stated, self.expect, check, bug, play)
        self.needs_bug = self._best.needs_bug
        self._follows_leader = False
        self._seeded: Attempt | None = None
        self._luck = 0
        self._least_time: int | None = None
        self._calm = next((command.at for command in run.interventions if not is_request(command)), 0)
        """Until the first fault, or until its workload is under way, a scenario sets its cluster up."""
        if self._latest.operations:
            self._calm = min(self._calm or run.until, self._latest.operations[0].at + WARM_UP)
        self._deliberate = _deliberate(run)

    @property
    def _latest(self) -> Attempt:
        return self._best.attempt

    @property
    def _run(self) -> Recording:
        return self._latest.run

    @property
    def _size(self) -> int:
        return len(self._run.interventions) + len(self._latest.operations)

    @property
    def _is_fragile(self) -> bool:
        """Whether the failure has survived neither a quiet world nor the loss of most operations."""
        return not self._run.spec.quiet and self._size > LARGE

    @property
    def _result(self) -> Attempt:
        self._best.confirm()
        return self._seeded if self._seeded and len(self._run.spec.draws) > MOST_DRAWS else self._latest

    @property
    def best(self) -> Recording:
        """The result so far. Like `size` and `violation`, it may cost two attempts, which confirm the latest gains."""
        return self._result.run

    @property
    def size(self) -> int:
        """Its commands and the operations of its workloads together."""
        return len(self.best.interventions) + len(self._result.operations)

    @property
    def violation(self) -> CheckResult:
        """How it fails."""
        return self._best.violation(self._result)

    @property
    def may_fail(self) -> tuple[str, ...]:
        """Its other checks that the scenario has allowed or expected to fail."""
        return tuple(check for check in self._best.may_fail(self.best.spec) if check != self.violation.name)

    @property
    def summary(self) -> str:
        """How much is left of the run that is being worked on."""
        run = self._run
        operations = len(REQUESTS.of(self._run)) + len(self._latest.operations)
        counts = {"fault": len(FAULTS.of(run)), "operation": operations, "random draw": len(run.spec.draws)}
        counts |= {"node": len(run.spec.nodes), "client": len(run.spec.clients)}
        return ", ".join(
            (*(counted(count, noun) for noun, count in counts.items() if count), f"{run.until / 1e6:.3f} s")
        )

    def fails_under(self, seed: int) -> bool:
        """Whether `best` also fails with another seed."""
        return self._best.fails(replace(self.best, seed=seed))

    def attempts(self, is_late: Callable[[], bool] = lambda: False) -> Steps:
        """Try one smaller run after the other, until nothing helps.

        Once `is_late()`, freeing a small run from its seed comes before making it smaller still.
        """
        yield from self._end_earlier()
        for step in self._rounds():
            yield step
            if is_late() and not self._run.spec.quiet and self._size <= SMALL:
                break
        yield from self._quieten(len(self._run.spec.nodes))
        if not self._run.spec.quiet:
            yield from self._name_draws()
        yield from self._rounds()
        yield from self._default_settings()
        yield from self._polish()
        self._best.confirm()
        self._seeded = None

    def attempts_for_programs(self, least_time: int, are_peers: bool = False) -> Steps:
        """Fewer faults and less input, in a dozen attempts. The programs and their cluster are under test, and stay.

        A run ends with its last command or its violation. It takes `least_time` (us) at least, so that programs without
        input get to work.
        """
        self._least_time = least_time
        if are_peers:
            yield from self._last_faults_only()
        yield from self._leave_out(WHOLE_FAULTS, "removed faults")
        yield from self._less_input()
        yield from self._leave_out(WHOLE_FAULTS, "removed faults")

    def _last_faults_only(self) -> Steps:
        """Leaving a fault out changes who leads, so later ones miss. Short runs can afford to try other seeds."""
        if (at := self._best.moment(self._latest)) is not None:
            yield self._try(edits.ended(self._run, at + 1_000), "ended the run earlier")
        run = self._run
        calm_at = 0
        faults = WHOLE_FAULTS.of(run)
        fresh_starts = []
        for number, (begin, *end) in enumerate(faults):
            if run.interventions[begin].at >= calm_at:
                fresh_starts.append((number, run.interventions[begin].at))
            calm_at = max(calm_at, run.interventions[end[0]].at if end else run.until)
        for number, start in reversed(fresh_starts[1:][-2:]):
            later = edits.without_time(WHOLE_FAULTS.without(run, faults[:number]), fresh_starts[0][1], start)
            if self._run is run:
                yield from self._first(self._with_luck(later, MOST_CHANCES), "started the run later")

    def _less_input(self) -> Steps:
        """Keep only the routine requests around the faults."""
        faults = [self._run.interventions[fault[0]].at for fault in WHOLE_FAULTS.of(self._run)]
        found_at = self._best.violation(self._latest).violations[0].at or 0
        last = max(faults, default=found_at)
        first = min([*faults, found_at or last])
        for bounds in ((0, last), (0, last + SECOND)), ((first - SECOND // 10, inf), (first - SECOND, inf)):
            run = self._run
            times = {place: run.interventions[place].at for place in self._routine(run)}
            outside = ([place for place, at in times.items() if not since <= at <= until] for since, until in bounds)
            yield from self._first((COMMANDS.without(run, places) for places in outside), "removed background load")

    def _rounds(self) -> Steps:
        parts = 4
        idle = 0
        while idle < 2 + min(self._size // 8, 4):
            before = self._run
            yield from self._round(parts, follows_leader=idle % 2 == 0, is_stuck=idle > 0)
            if not self._best.confirm():
                yield "reverted to a run that needs the bug" if self.needs_bug else "reverted to a larger run"
            is_finest = parts >= self._size + len(self._run.spec.draws)
            idle = idle + 1 if self._run == before and is_finest else 0
            parts *= 2

    def _polish(self) -> Steps:
        """Other settings may need less time and less luck. The commands stay, or a default might be to blame."""
        before = None
        while before != self._run:
            before = self._run
            yield from self._end_earlier()
            yield from self._close_gaps(SMALL)
            yield from self._leave_out(DRAWS, "removed random draws", 2 * MOST_DRAWS)
        yield from self._round_times()

    def _round(self, parts: int, follows_leader: bool, is_stuck: bool) -> Steps:
        self._follows_leader = follows_leader
        yield from self._leave_out(DRAWS, "removed random draws", 4 * parts)
        yield from self._spell_out()
        yield from self._fewer_services()
        yield from self._keep_to_the_point()
        yield from self._quieten(1)
        if self._size - len(FAULTS.of(self._run)) > SMALL // 2:  # They may only be there to reach a threshold.
            yield self._try(edits.with_lower_counts(self._run), "lowered thresholds")
        if self._is_fragile or (parts > 8 and self._size > SMALL):
            yield from self._use_one_key()
        if self._is_fragile:  # With fewer kinds of fault, more operations succeed and can show the failure.
            yield from self._fewer_kinds()
            yield from self._quieten(1)
        yield from self._begin_later()
        yield from self._fewer_kinds()
        yield from self._leave_out(WHOLE_FAULTS, "removed faults", parts)
        if self._size <= SMALL or is_stuck:
            yield from self._leave_out(FAULTS, "removed faults", parts)
        yield from self._leave_out(OPERATIONS, "removed operations", parts)
        yield from self._leave_out(REQUESTS, "removed requests", parts)
        yield from self._end_earlier()
        yield from self._close_gaps(parts)
        yield from self._fewer_nodes()
        if parts > 4 or self._size <= SMALL:
            yield from self._leave_out_words(parts // 2)
        if self.needs_bug and (parts > 8 or self._size <= SMALL):
            yield from self._default_settings()
        if is_stuck:
            yield from self._narrow_faults()
            yield from self._shake()

    # ------------------------------------------------------------ one attempt

    def _try(self, run: Recording, gain: str) -> str:
        """Returns `gain` if the run has become the best one, and otherwise an empty text."""
        if self._least_time is not None:
            # A run that ends before its violation would pass, and a fault that only makes it longer would seem needed.
            violation = (self._best.moment(self._latest) or 0) + 1_000
            until = min(
                run.until, max([self._least_time, violation, *(command.at for command in run.interventions[-1:])])
            )
            return gain if self._best.offer(replace(run, until=until)) else ""
        if not self._best.offer(run, self._follows_leader):
            return ""
        at = self._best.moment(self._latest)
        if at is not None and at + SLACK < self._run.until * 0.7:  # It fails sooner now, so all attempts get cheaper.
            self._best.offer(edits.ended(self._run, (at + SLACK) // 1_000 * 1_000))
        return gain

    def _first(self, runs: Iterable[Recording], gain: str) -> Steps:
        """Try these until one is taken."""
        for run in runs:
            yield (step := self._try(run, gain))
            if step:
                return

    def _with_luck(self, run: Recording, count: int) -> Iterator[Recording]:
        """The run, and variants that are as small: under new seeds or, if it is quiet, on other nodes."""
        yield run
        nodes = run.spec.nodes
        for _ in range(0 if run.spec.draws else count - 1):
            self._luck += 1
            order = sorted(nodes, key=lambda name: RandomStream(self._luck, name).state)
            swapped = dict(zip(nodes, order, strict=True))
            yield edits.with_names(run, swapped) if run.spec.quiet else replace(run, seed=self._luck)

    # ------------------------------------------------------------ time

    def _end_earlier(self) -> Steps:
        """End at the violation if it says when it was; else double the length from there, and bisect."""
        too_early = self._best.violation(self._latest).violations[0].at or 0
        end = too_early // 1_000 * 1_000 + 1_000 + (SLACK if self._size > SMALL else 0)
        if too_early and end < self._run.until:
            yield self._try(edits.ended(self._run, end), "ended the run earlier")
        while self._run.until - too_early > max(FINEST, self._run.until // 8, 2 * SLACK if self._size > SMALL else 0):
            end = min((too_early + self._run.until) // 2, 2 * too_early + 2_000_000) // 1_000 * 1_000
            yield (step := self._try(edits.ended(self._run, end), "ended the run earlier"))
            too_early = too_early if step else end

    def _begin_later(self) -> Steps:
        """Keep only the last moments. The shorter they are, the more variants they get for the price of one attempt.

        A fragile failure is found again only by luck, and a short run buys more of that than a long one.
        """
        run = self._run
        kept = 500_000
        effort = PERSISTENCE if self._is_fragile else 1
        calm = min([self._calm, *(run.interventions[place].at for place in FAULTS.of(run))])
        operations = self._latest.operations
        while calm + kept < run.until * 0.8 and self._run is run:
            cut = run.until - kept
            routine = [place for place in self._routine(run) if run.interventions[place].at < cut]
            others = [place for place, command in enumerate(run.interventions) if calm <= command.at < cut]
            late = OPERATIONS.without(
                run, ((operation.service, operation.name) for operation in operations if operation.at < cut)
            )
            lighter = (COMMANDS.without(late, places) for places in ([*routine, *others], routine))
            endings = dict.fromkeys(edits.without_time(candidate, calm, cut) for candidate in lighter)
            chances = max(1, effort * min(MOST_CHANCES, (run.until - calm) // kept) // len(endings))
            variants = zip(*(self._with_luck(ending, chances) for ending in endings), strict=False)
            yield from self._first(chain.from_iterable(variants), "started the run later")
            kept *= 2

    def _close_gaps(self, most: int) -> Steps:
        """Shorten the longest pauses between commands, the last one first."""
        run = self._run
        gaps = pairwise((0, *(command.at for command in run.interventions), run.until))
        for since, until in sorted(sorted(gaps, key=lambda gap: gap[0] - gap[1])[:most], reverse=True):
            if until - since > max(2 * FINEST, self._run.until // 8):
                cuts = ((until - since) * eighths // 8 // FINEST * FINEST for eighths in (7, 4))
                runs = (edits.without_time(self._run, until - cut, until) for cut in cuts)
                yield from self._first(runs, "shortened a wait")

    def _round_times(self) -> Steps:
        yield from self._first(
            (edits.rounded(self._run, grid) for grid in (100_000, 10_000, 1_000)), "rounded the times"
        )

    # ------------------------------------------------------------ commands and operations

    def _spell_out(self) -> Steps:
        """Take the operations from the seed, so that each can be left out."""
        best = self._latest
        works = edits.workloads(best.run.spec).values()
        forms = [(best.run, True)]
        if not all(workload.only for workload in works):
            forms += [(best.whole, True), (best.run, False)]  # The failure may need those of the settle phase.
        if works:
            yield from self._first((best.spelled_out(*form) for form in forms), "scripted the workload")

    def _leave_out(self, items: Items, gain: str, parts: int | None = None) -> Steps:
        for stretch in stretches(lambda: len(items.of(self._run)), parts):
            yield self._try(items.without(self._run, items.of(self._run)[stretch]), gain)

    @property
    def _finding(self) -> str:
        return self._best.violation(self._latest).violations[0].sentence

    def _routine(self, run: Recording) -> list[int]:
        """The places of the requests that only keep the cluster busy."""
        return [place for place in REQUESTS.of(run) if run.interventions[place].text not in self._deliberate]

    def _keep_to_the_point(self) -> Steps:
        """Of routine requests keep none, those with a word of the finding such as its key, or the last ones."""
        run = self._run
        requests = {place: words(run.interventions[place].text) for place in self._routine(run)}
        counts = Counter(word for request in requests.values() for word in request)
        told = dict.fromkeys(words(self._finding))
        hints = sorted((word for word in told if 0 < counts[word] < len(requests) / 2), key=counts.__getitem__)
        hints = [hint for hint in hints if edits.KEY.search(hint)][:1] or hints[:2]
        others = [[place for place, request in requests.items() if hint not in request] for hint in ("", *hints)]
        others.append([*requests][: len(requests) * 3 // 4])
        idle = OPERATIONS.without(run, OPERATIONS.of(run))
        runs = (COMMANDS.without(base, places) for places in others for base in dict.fromkeys((idle, run)))
        yield from self._first(runs, "removed requests")

    def _use_one_key(self) -> Steps:
        """This hardly moves any event, so the failure stays. A race that hits one key of twenty now hits more often."""
        key = next(iter(edits.KEY.findall(self._finding)), "k1")
        yield self._try(edits.with_one_key(self._run, self._routine(self._run), key), "used a single key")

    def _fewer_kinds(self) -> Steps:
        """Leave out all faults of one kind, the most frequent kind first. Ends of faults go only with their faults."""
        kinds = Counter(edits.kind_of(self._run.interventions[place]) for place in FAULTS.of(self._run))
        for kind, count in kinds.most_common():
            places = [place for place in FAULTS.of(self._run) if edits.kind_of(self._run.interventions[place]) == kind]
            if kind != "heal" and count > 1:
                yield self._try(COMMANDS.without(self._run, places), f'removed all "{kind}" faults')

    def _leave_out_words(self, most: int) -> Steps:
        """Leave out all commands with one verb, node or key. That takes a fault along with its end."""
        counts = Counter(word for command in self._run.interventions for word in dict.fromkeys(words(command.text)))
        for word, _ in counts.most_common(2 * most):
            places = [place for place, command in enumerate(self._run.interventions) if word in words(command.text)]
            yield self._try(COMMANDS.without(self._run, places), f'removed commands with "{word}"')

    def _narrow_faults(self) -> Steps:
        """Take single nodes out of the faults that hit several."""
        for place in reversed(FAULTS.of(self._run) if self._size <= SMALL else ()):
            for name in (*self._run.spec.nodes, *self._run.spec.clients):
                for command in self._run.interventions[place : place + 1]:
                    if text := edits.renamed(command.text, {name: ""}):
                        yield self._try(edits.with_command(self._run, place, text), "narrowed a fault")

    def _shake(self) -> Steps:
        """No single command can go. Two together may, or one that only brought luck."""
        for place in reversed(COMMANDS.of(self._run)):
            if place < len(self._run.interventions):
                yield from self._first(self._with_luck(COMMANDS.without(self._run, [place]), 2), "removed a command")
        pairs = (pair for pair in combinations(FAULTS.of(self._run), 2) if pair[1] - pair[0] <= 4)
        yield from self._first((COMMANDS.without(self._run, pair) for pair in pairs), "removed faults")

    # ------------------------------------------------------------ the cluster

    def _fewer_services(self) -> Steps:
        others = [service.name for service in self._run.spec.services if service.name != self._best.service]
        for names in (others, *([service] for service in others)):
            yield self._try(edits.without_names(self._run, names), "removed services")

    def _fewer_nodes(self) -> Steps:
        """Remove the nodes that the commands name least first, and two servers at once, as a majority then shrinks
        too."""
        counts = Counter(word for command in self._run.interventions for word in words(command.text))
        spec = self._run.spec
        nodes, clients = (sorted(group, key=lambda name: -counts[name])[::-1] for group in (spec.nodes, spec.clients))
        for names in (nodes[:2], *([node] for node in nodes if self._size <= SMALL)):
            yield self._try(edits.without_names(self._run, names), "removed nodes")
        idle = [client for client in clients[:-1] if not counts[client]]
        for names in (idle, *([client] for client in clients if self._size <= SMALL)):
            yield self._try(edits.without_names(self._run, names), "removed clients")

    def _default_settings(self) -> Steps:
        """A default may be less safe than the setting, and break the same rule for another reason.

        A planted bug tells the two apart. Without one, settings go last, and only if the finding stays the same.
        """
        for path in edits.settings(self._run):
            usual = edits.with_default(self._run, path)
            # By then the pauses are just long enough for the timeouts that were set.
            runs = [usual] if self.needs_bug or usual == self._run else [usual, edits.stretched(usual, 3)]
            is_taken = any(self._best.offer(candidate, same_finding=not self.needs_bug) for candidate in runs)
            yield f"reset {path[-1]}" if is_taken else ""

    # ------------------------------------------------------------ draws

    def _quieten(self, chances: int) -> Steps:
        """Many failures need no luck at all. Without it, leaving one thing out changes little else."""
        for certain in (False, True):
            if not self._run.spec.quiet:
                runs = self._with_luck(edits.quietened(self._run, certain=certain), chances)
                yield from self._first(runs, "enabled quiet mode")

    def _name_draws(self) -> Steps:
        self._best.confirm()
        self._seeded = self._latest
        run = self._run
        quiet = edits.quietened(run, self._best.draws())
        yield from self._first(
            (quiet, edits.with_spec(quiet, shuffle_ties=run.spec.shuffle_ties)), "pinned random draws"
        )
        for family in FAMILIES:
            for name, _ in Counter(map(family, self._run.spec.draws)).most_common():
                members = (draw for draw in self._run.spec.draws if family(draw) == name)
                yield self._try(DRAWS.without(self._run, members), "removed random draws")


def _deliberate(run: Recording) -> frozenset[str]:
    """The requests that set the cluster up or change it: those beside a workload, or else those with a rare verb."""
    requests = [command.text for command in run.interventions if is_request(command)]
    if edits.workloads(run.spec):
        return frozenset(requests)
    verbs = Counter(words(request)[1] for request in requests)  # The first word is the service.
    return frozenset(request for request in requests if verbs[words(request)[1]] <= 4 or is_wire_line(request))

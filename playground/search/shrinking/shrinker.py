"""Makes a failing run smaller while the same check fails (delta debugging: Zeller and Hildebrandt 2002).

An attempt costs as much as its run is long, and two minutes buy only a hundred attempts at a whole storm. So time goes
first, and each round cuts more finely than the one before. In the end the run is freed from its seed: every draw is
named, and those that the failure does not need are left out like everything else.
"""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import suppress
from hashlib import sha256
from itertools import combinations, pairwise

import msgspec
from msgspec.structs import replace

from algorithms.machine import counted
from nodes.dice import Dice
from nodes.draws import Draw
from nodes.world import MachineFailed
from playground.checks.invariants import INVARIANTS
from playground.checks.verdict import CheckResult
from playground.debug.travel.sharing import settings_tables
from playground.io.errors import BadInput, NothingFails
from playground.io.escaping import brief
from playground.search.shrinking import edits
from playground.search.shrinking.attempt import Attempt
from playground.search.shrinking.edits import COMMANDS, DRAWS, FAULTS, OPERATIONS, REQUESTS, Items, is_request, words
from playground.session.planted_bugs.catalogue import with_bug
from playground.session.recording import Recording, spec_of
from playground.session.session import Session, play_again

FINEST = 20_000
"""No shorter stretch of time is cut out (us)."""
SMALL = 16
"""Up to this many commands, a run is worth attempts that only make it easier to read."""
MOST_DRAWS = 50
"""If the time is up while more draws are named, a run that needs its seed is the better result."""
PATIENCE = 3.0
"""Seconds of processor time for judging one attempt. What is undecided by then does not fail."""

Steps = Iterator[str]
"""One text for each attempt: what it has achieved, or nothing."""

FAMILIES: tuple[Callable[[Draw], Hashable], ...] = (
    lambda each: each.verb,
    lambda each: (each.verb, each.amount > 2_000),
    lambda each: (each.verb, each.occasion.name),
    lambda each: (each.verb, each.occasion.node),
)
"""Draws that tend to be needless together. The second tells jitter from real delays."""


class Shrinker:
    """`best` is the smallest run so far in which `check` fails, after it has had `settle` (us) to recover.

    Without a `check`, it is the one that fails first. Raises BadInput if it does not fail. A `bug` is planted for every
    attempt, and a smaller run counts only if the check holds without the bug.
    """

    def __init__(self, run: Recording, settle: int, check: str = "", bug: str | None = None) -> None:
        self.settle, self._bug = settle, bug
        self._follows_leader = False
        self._service = ""
        self._tried: set[bytes] = set()
        self._seeded: Attempt | None = None
        self._luck = 0
        self._best = self._play(replace(run, spec=spec_of(settings_tables(run.spec), "the run")), bug)
        anyway = self._play(self._run, None).failed if bug and self._best.failed else {}
        chosen = _chosen(self._best, check, anyway)
        self.needs_bug = bug is not None and chosen.name not in anyway
        self._rule, self._service = _rule(chosen), chosen.service
        self._calm = next((each.at for each in run.interventions if not is_request(each)), 0)
        """Until the first fault, a scenario sets its cluster up."""

    @property
    def _run(self) -> Recording:
        return self._best.run

    @property
    def _result(self) -> Attempt:
        return self._seeded if self._seeded and len(self._run.spec.draws) > MOST_DRAWS else self._best

    @property
    def best(self) -> Recording:
        """The result so far."""
        return self._result.run

    @property
    def size(self) -> int:
        """Its commands and the operations of its workloads together."""
        return len(self.best.interventions) + len(self._result.operations)

    @property
    def violation(self) -> CheckResult:
        """How it fails."""
        return self._violation(self._result)

    @property
    def summary(self) -> str:
        """How much is left of the run that is being worked on."""
        run, operations = self._run, len(REQUESTS.of(self._run)) + len(self._best.operations)
        counts = {"fault": len(FAULTS.of(run)), "operation": operations, "draw": len(run.spec.draws)}
        counts |= {"node": len(run.spec.nodes), "client": len(run.spec.clients)}
        return f"{', '.join(counted(count, noun) for noun, count in counts.items() if count)}, {run.until / 1e6:.3f} s"

    def fails_under(self, seed: int) -> bool:
        """Whether `best` also fails with another seed."""
        return self._fails(self._play(replace(self.best, seed=seed), self._bug))

    def attempts(self, is_late: Callable[[], bool] = lambda: False) -> Steps:
        """Try one smaller run after the other, until none is left.

        Once `is_late()`, freeing the run from its seed comes before making it smaller.
        """
        yield from self._end_earlier()
        for step in self._rounds():
            yield step
            if is_late() and not self._run.spec.quiet:
                break
        yield from self._quieten(len(self._run.spec.nodes))
        yield from self._name_draws()
        yield from self._rounds()
        yield from self._round_times()
        self._seeded = None

    def _rounds(self) -> Steps:
        parts, idle = 4, 0
        while idle < 2 + min(self.size // 8, 4):
            before = self._best
            yield from self._round(parts, follows_leader=idle % 2 == 0, is_stuck=idle > 0)
            idle = idle + 1 if self._best is before and parts >= self.size + len(self._run.spec.draws) else 0
            parts *= 2

    def _round(self, parts: int, follows_leader: bool, is_stuck: bool) -> Steps:
        self._follows_leader = follows_leader
        yield from self._leave_out(DRAWS, "fewer draws", 4 * parts)
        yield from self._spell_out()
        yield from self._fewer_services()
        yield from self._quieten(1)
        yield from self._begin_later()
        yield from self._keep_to_the_point()
        yield from self._leave_out(FAULTS, "fewer faults", parts)
        yield from self._leave_out(REQUESTS, "fewer requests", parts)
        yield from self._leave_out(OPERATIONS, "fewer operations", parts)
        yield from self._end_earlier()
        yield from self._close_gaps(parts)
        yield from self._fewer_nodes()
        yield from self._leave_out_words(parts)
        if parts > 8 or self.size <= SMALL:
            for path in edits.settings(self._run):
                yield self._try(edits.with_default(self._run, path), f"the default of {path[-1]}")
        if is_stuck:
            yield from self._narrow_faults()
            yield from self._shake()

    # ------------------------------------------------------------ one attempt

    def _play(self, run: Recording, bug: str | None, follows_leader: bool = False) -> Attempt:
        deadline = 0.0

        def expired() -> bool:
            nonlocal deadline
            deadline = deadline or time.process_time() + PATIENCE
            return time.process_time() > deadline

        with with_bug(bug):
            return Attempt(run, self.settle, expired, self._service, self._best.leaders if follows_leader else {})

    def _violation(self, attempt: Attempt) -> CheckResult:
        """The verdict on the same rule of the same service. A check's name changes with the number of services."""
        same = (each for each in attempt.failed.values() if (_rule(each), each.service) == (self._rule, self._service))
        return next(same, CheckResult("", "pass", ""))

    def _fails(self, attempt: Attempt) -> bool:
        return self._violation(attempt).verdict == "fail"

    def _try(self, run: Recording, gain: str) -> str:
        """Returns `gain` if the run has become the best one, and otherwise an empty text."""
        follows = self._follows_leader and any(self._best.leaders.values()) and not run.spec.draws
        key = _identity(run)
        if key == _identity(self._run) or key + bytes(follows) in self._tried:
            return ""
        self._tried.add(key + bytes(follows))
        try:
            attempt = self._play(run, self._bug, follows)
            if follows and not attempt.has_swapped:
                self._tried.add(key)
            if not self._fails(attempt) or (self.needs_bug and self._fails(self._play(attempt.run, None))):
                return ""
        except (BadInput, MachineFailed):  # Such a cluster cannot even boot.
            return ""
        self._best = attempt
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
            order = sorted(nodes, key=lambda name: Dice(self._luck, name).state)
            swapped = dict(zip(nodes, order, strict=True))
            yield edits.with_names(run, swapped) if run.spec.quiet else replace(run, seed=self._luck)

    # ------------------------------------------------------------ time

    def _end_earlier(self) -> Steps:
        """End at the violation if it says when it was; else double the length from there, and bisect."""
        too_early = self._violation(self._best).violations[0].at or 0
        if too_early and too_early + 1_000 < self._run.until:
            yield self._try(edits.ended(self._run, too_early // 1_000 * 1_000 + 1_000), "an earlier end")
        while self._run.until - too_early > max(FINEST, self._run.until // 8):
            end = min((too_early + self._run.until) // 2, 2 * too_early + 2_000_000) // 1_000 * 1_000
            yield (step := self._try(edits.ended(self._run, end), "an earlier end"))
            too_early = too_early if step else end

    def _begin_later(self) -> Steps:
        """Keep only the last moments, with or without the faults before them. Short runs get several chances."""
        run, kept = self._run, 500_000
        calm = min([self._calm, *(run.interventions[place].at for place in FAULTS.of(run))])
        while calm + kept < run.until * 0.8 and self._run is run:
            cut = run.until - kept
            inside = [place for place, each in enumerate(run.interventions) if calm <= each.at < cut]
            requests = [place for place in inside if is_request(run.interventions[place])]
            bare, faulty = (edits.without_time(COMMANDS.without(run, each), calm, cut) for each in (inside, requests))
            chances = min(4, run.until // (calm + kept))
            yield from self._first([*self._with_luck(bare, chances), faulty], "a later beginning")
            kept *= 2

    def _close_gaps(self, most: int) -> Steps:
        """Shorten the longest pauses between commands, the last one first."""
        run = self._run
        gaps = pairwise((0, *(each.at for each in run.interventions), run.until))
        for since, until in sorted(sorted(gaps, key=lambda gap: gap[0] - gap[1])[:most], reverse=True):
            if until - since > max(2 * FINEST, self._run.until // 8):
                cuts = ((until - since) * eighths // 8 // FINEST * FINEST for eighths in (7, 4))
                runs = (edits.without_time(self._run, until - cut, until) for cut in cuts)
                yield from self._first(runs, "a shorter pause")

    def _round_times(self) -> Steps:
        yield from self._first((edits.rounded(self._run, grid) for grid in (100_000, 10_000, 1_000)), "round times")

    # ------------------------------------------------------------ commands and operations

    def _spell_out(self) -> Steps:
        """Take the operations from the seed, so that each can be left out."""
        best = self._best
        works = edits.workloads(best.run.spec).values()
        forms = [(best.run, True)]
        if not all(each.only for each in works):
            forms += [(best.whole, True), (best.run, False)]  # The failure may need those of the settle phase.
        if works:
            yield from self._first((best.spelled_out(*each) for each in forms), "operations spelled out")

    def _leave_out(self, items: Items, gain: str, parts: int) -> Steps:
        """Without all, then without each half, each quarter and so on, until there are more than `parts`.

        Later ones go first: their absence cannot change what came before.
        """
        size = len(items.of(self._run))
        while size and size * parts >= (end := len(items.of(self._run))):
            while end > 0:
                yield self._try(items.without(self._run, items.of(self._run)[max(0, end - size) : end]), gain)
                end -= size
            size = (size + 1) // 2 if size > 1 else 0

    def _keep_to_the_point(self) -> Steps:
        """Of frequent requests, keep only those with a word of the finding, such as its key."""
        run = self._run
        requests = {place: words(run.interventions[place].text) for place in REQUESTS.of(run)}
        counts = Counter(word for each in requests.values() for word in each)
        verbs = Counter(each[1] for each in requests.values())  # The first word is the service.
        told = dict.fromkeys(words(self._violation(self._best).violations[0].sentence))
        hints = sorted((each for each in told if 0 < counts[each] < len(requests) / 2), key=counts.__getitem__)
        frequent = {place: each for place, each in requests.items() if verbs[each[1]] > 4}
        others = ([place for place, each in frequent.items() if hint not in each] for hint in ("", *hints[:4]))
        yield from self._first((COMMANDS.without(run, each) for each in others), "fewer requests")

    def _leave_out_words(self, most: int) -> Steps:
        """Leave out all commands with one verb, node or key. That takes a fault along with its end."""
        counts = Counter(word for each in self._run.interventions for word in dict.fromkeys(words(each.text)))
        for word, _ in counts.most_common(2 * most):
            places = [place for place, each in enumerate(self._run.interventions) if word in words(each.text)]
            yield self._try(COMMANDS.without(self._run, places), f'no commands with "{word}"')

    def _narrow_faults(self) -> Steps:
        """Take single nodes out of the faults that hit several."""
        for place in reversed(FAULTS.of(self._run) if self.size <= SMALL else ()):
            for name in (*self._run.spec.nodes, *self._run.spec.clients):
                for each in self._run.interventions[place : place + 1]:
                    if text := edits.renamed(each.text, {name: ""}):
                        yield self._try(edits.with_command(self._run, place, text), "a narrower fault")

    def _shake(self) -> Steps:
        """No single command can go. Two together may, or one that only brought luck."""
        for place in reversed(COMMANDS.of(self._run)):
            if place < len(self._run.interventions):
                yield from self._first(self._with_luck(COMMANDS.without(self._run, [place]), 2), "other luck")
        pairs = (pair for pair in combinations(FAULTS.of(self._run), 2) if pair[1] - pair[0] <= 4)
        yield from self._first((COMMANDS.without(self._run, pair) for pair in pairs), "fewer faults")

    # ------------------------------------------------------------ the cluster

    def _fewer_services(self) -> Steps:
        others = [each.name for each in self._run.spec.services if each.name != self._service]
        for names in (others, *([each] for each in others)):
            yield self._try(edits.without_names(self._run, names), "fewer services")

    def _fewer_nodes(self) -> Steps:
        """Those that the commands name least go first, and two servers at once, as a majority then shrinks too."""
        counts = Counter(word for each in self._run.interventions for word in words(each.text))
        spec = self._run.spec
        nodes, clients = (sorted(each, key=lambda name: -counts[name])[::-1] for each in (spec.nodes, spec.clients))
        for names in (nodes[:2], *([each] for each in nodes if self.size <= SMALL)):
            yield self._try(edits.without_names(self._run, names), "fewer nodes")
        idle = [each for each in clients[:-1] if not counts[each]]
        for names in (idle, *([each] for each in clients if self.size <= SMALL)):
            yield self._try(edits.without_names(self._run, names), "fewer clients")

    # ------------------------------------------------------------ draws

    def _quieten(self, chances: int) -> Steps:
        """Many failures need no luck at all. Without it, leaving one thing out changes little else."""
        for certain in (False, True):
            if not self._run.spec.quiet:
                runs = self._with_luck(edits.quietened(self._run, certain=certain), chances)
                yield from self._first(runs, "a quiet world")

    def _name_draws(self) -> Steps:
        if self._run.spec.quiet:
            return
        self._seeded, run, drawn = self._best, self._run, list[Draw]()
        with with_bug(self._bug), suppress(MachineFailed):
            play_again(Session(run.spec, run.seed, drawn=drawn), self._best.whole)
        quiet = edits.quietened(run, drawn)
        yield from self._first((quiet, edits.with_spec(quiet, shuffle_ties=run.spec.shuffle_ties)), "draws named")
        for family in FAMILIES:
            for name, _ in Counter(map(family, self._run.spec.draws)).most_common():
                members = (each for each in self._run.spec.draws if family(each) == name)
                yield self._try(DRAWS.without(self._run, members), "fewer draws")


def _rule(check: CheckResult) -> str:
    """The lemmas are one check of many rules, and a finding ends with the source of its own."""
    return check.violations[0].sentence.rpartition("[")[2] if check.name.endswith(INVARIANTS) else check.rule


def _identity(run: Recording) -> bytes:
    commands = [(each.at, each.text) for each in run.interventions]
    return sha256(msgspec.json.encode((run.spec, run.seed, run.until, commands))).digest()


def _chosen(first: Attempt, check: str, anyway: Iterable[str]) -> CheckResult:
    """The check of this name or else the earliest, if possible not one that fails `anyway`. Raises BadInput."""
    if not first.failed:
        uncounted = "unmet steps do not count, nor does liveness while only a core is healthy"
        raise NothingFails(f"no check fails in this run, so there is nothing to shrink; {uncounted}")
    if check and check not in first.failed:
        raise BadInput(f'"{brief(check)}" does not fail in this run; {", ".join(first.failed)} can be shrunk')
    wanted = (each for each in first.failed.values() if check in ("", each.name))
    return min(wanted, key=lambda each: (each.name in anyway, each.violations[0].at or first.whole.until))

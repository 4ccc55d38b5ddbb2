"""Decides whether a smaller run fails in the same way, and keeps the best one so far.

Most of the cost of an attempt can be saved at first. A violation that has a moment of its own needs no long settle
phase, and a smaller run seldom fails without the planted bug. So a run is accepted after one short play, and `confirm`
later plays the newest one in full, with the bug and without it. If that goes wrong, it goes back to one that is sound.
"""

from collections.abc import Callable
from hashlib import sha256

import msgspec
from msgspec.structs import replace

from nodes.draws import Draw
from nodes.world import MachineFailed
from playground.checks import CheckResult
from playground.cluster import Recording
from playground.debugger import choose
from playground.experiments.causes import particulars
from playground.experiments.shrinking.attempt import Attempt, Trial
from playground.io import BadInput, NothingFails
from playground.model import Spec
from playground.model.catalogue import PROGRAM
from playground.runner import check_names
from playground.scripts.files import Expectations

GRACE = 500_000
"""A short play goes on for this long after the moment at which the violation is expected (us)."""

Player = Callable[[Trial], Attempt]
"""`attempt.play`, in this process or in another."""


class SmallestFailure:
    """`attempt` is the latest accepted run. The arguments are those of `Shrinker`. Raises BadInput."""

    def __init__(self, run: Recording, expect: Expectations, check: str, bug: str | None, play: Player) -> None:
        self._expect = expect
        self._bug = bug
        self._play = play
        self.attempt = self._sound = play(Trial(run, expect.settle, bug))
        control = play(Trial(self.attempt.run, expect.settle)) if bug and self.attempt.failed else None
        by_design = self.attempt.by_design
        broken = [*self.attempt.failed.values(), *by_design.values()]
        allowing = replace(expect, may_fail=(*expect.may_fail, *by_design))
        try:
            chosen = choose(broken, check, allowing, control.failed if control else ())
        except NothingFails as error:
            message = f"nothing to shrink: {error}. "
            if error.allowed:
                message += f"To shrink an allowed failure, add --check {error.allowed[0]}. "
            message += "Shrinking ignores failed steps, and liveness failures while only a core of servers is healthy."
            raise NothingFails(message) from None
        self._is_by_design = chosen.name in by_design
        """A bug must not shrink to a documented weakness that breaks the same check, nor the other way round."""
        self.needs_bug = control is not None and chosen.name not in self._broken(control)
        self.service = chosen.service
        self._rule = _rule(chosen)
        self._excused = control.not_passed if control else ()
        """Checks that did not pass without the bug to begin with."""
        self._unconfirmed: list[Attempt] = []
        self._tried: set[bytes] = set()
        self._is_careful = False
        """Whether every run is confirmed at once, because one has turned out to be unsound."""
        self._shows_early: bool | None = None
        """Whether a short play shows the violation; None until that has been tried."""

    def violation(self, attempt: Attempt) -> CheckResult:
        """The verdict on the same rule of the same service. A check's name changes with the number of services."""
        same = (
            check
            for check in self._broken(attempt).values()
            if (_rule(check), check.service) == (self._rule, self.service)
        )
        return next(same, CheckResult("", "pass", ""))

    def _broken(self, attempt: Attempt) -> dict[str, CheckResult]:
        return attempt.by_design if self._is_by_design else attempt.failed

    def moment(self, attempt: Attempt) -> int | None:
        """When the violation happened (us); None if it only begins somewhere, or was found when the run ended."""
        first = next(iter(self.violation(attempt).violations), None)
        return (
            first.at
            if first and first.at is not None and not first.lasting and first.at < attempt.whole.until
            else None
        )

    def may_fail(self, spec: Spec) -> tuple[str, ...]:
        """The checks that the scenario has allowed or expected to fail, by their names in this smaller cluster."""
        return _names_in(spec, (*self._expect.fails, *self._expect.may_fail))

    def fails(self, run: Recording) -> bool:
        """Whether the run fails in the same way, when it is played in full."""
        return self._fails(self._play(Trial(run, self._expect.settle, self._bug)))

    def draws(self) -> tuple[Draw, ...]:
        """Every random choice of the latest run, by name."""
        return self._play(Trial(self.attempt.run, self._expect.settle, self._bug, names_draws=True)).drawn

    def _fails(self, attempt: Attempt) -> bool:
        return self.violation(attempt).verdict == "fail"

    # ------------------------------------------------------------ accepting

    def offer(self, run: Recording, follows_leader: bool = False, same_finding: bool = False) -> bool:
        """Play the run, unless it has been tried, and accept it if it fails; with `same_finding`, in the same words."""
        if _setting_of_programs(run.spec) != _setting_of_programs(self.attempt.run.spec):
            return False
        leaders = self.attempt.leaders if follows_leader and not run.spec.draws else {}
        follows = any(leaders.values())
        key = _identity(run)
        if key == _identity(self.attempt.run) or key + bytes(follows) in self._tried:
            return False
        self._tried.add(key + bytes(follows))
        try:
            attempt = self._shown(Trial(run, self._expect.settle, self._bug, self.service, leaders))
        except BadInput, MachineFailed:  # Such a cluster cannot even boot.
            return False
        if follows and not attempt.has_swapped:
            self._tried.add(key)
        if not self._fails(attempt) or (attempt.is_cut_short and self.moment(attempt) is None):
            return False
        if same_finding and self._sentence(attempt) != self._sentence(self.attempt):
            return False
        self._unconfirmed.append(attempt)
        self.attempt = attempt
        return self.confirm() if self._is_careful else True

    def _sentence(self, attempt: Attempt) -> str:
        return self.violation(attempt).violations[0].sentence

    def _shown(self, trial: Trial) -> Attempt:
        """A short play if that can show the violation. Some checks report an earlier time than they need to notice."""
        at = self.moment(self.attempt)
        if at is None or self._shows_early is False:
            return self._play(trial)
        attempt = self._play(trial._replace(grace=max(0, at - self.attempt.run.until) + GRACE))
        if self._shows_early or not attempt.is_cut_short:
            return attempt
        if self.moment(attempt) is not None:
            self._shows_early = True
            return attempt
        attempt = self._play(trial)
        self._shows_early = False if self._fails(attempt) else None
        return attempt

    # ------------------------------------------------------------ confirming

    def confirm(self) -> bool:
        """Make `attempt` the latest accepted run that is sound. Returns whether none had to be given up."""
        doubtful = self._unconfirmed
        self._unconfirmed = []
        place = len(doubtful) - 1
        is_all_sound = True
        while doubtful:
            if (whole := self._if_sound(doubtful[place])) is not None:
                self._sound = whole
                doubtful = doubtful[place + 1 :]
            else:
                doubtful = doubtful[:place]
                is_all_sound = False
                self._is_careful = True
            place = len(doubtful) // 2
        self.attempt = self._sound
        return is_all_sound

    def _if_sound(self, attempt: Attempt) -> Attempt | None:
        """The attempt played in full, if it fails so and, without the bug, passes as its scenario expects."""
        trial = Trial(attempt.run, self._expect.settle, self._bug, self.service)
        whole = self._play(trial) if attempt.is_cut_short else attempt
        if not self._fails(whole):
            return None
        if not self.needs_bug:
            return whole
        control = self._play(trial._replace(bug=None))
        spec = attempt.run.spec
        allowed = {*self.may_fail(spec), *_names_in(spec, self._excused), *self._excused}
        return whole if not self._fails(control) and allowed.issuperset(control.not_passed) else None


def _names_in(spec: Spec, names: tuple[str, ...]) -> tuple[str, ...]:
    """The named checks that the cluster still has. A name loses its service when the other services have gone."""
    services = [service.name for service in spec.services]
    return tuple(
        name for name in check_names(spec) if name in names or any(f"{service}:{name}" in names for service in services)
    )


def _rule(check: CheckResult) -> tuple[str, str]:
    """The cause of a failure, without the name of its check."""
    return check.rule, particulars(check)


def _setting_of_programs(spec: Spec) -> object:
    """What must stay if users' programs run. Without its consumer or its brokers, any run loses records."""
    return (
        (spec.nodes, spec.clients, spec.services) if any(service.kind == PROGRAM for service in spec.services) else None
    )


def _identity(run: Recording) -> bytes:
    commands = [(command.at, command.text) for command in run.interventions]
    return sha256(msgspec.json.encode((run.spec, run.seed, run.until, commands))).digest()

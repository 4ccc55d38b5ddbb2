"""Searches for an order that explains one key's history: Wing and Gong 1993 with Lowe's memoization (2017).

A configuration consists of a position in the history, the progress of the open operations (as bits) and the state. The
search is depth-first with an explicit stack. It linearizes an operation only when it has to (Lowe's just-in-time
linearization), so the bits concern open operations only, and it skips configurations that an earlier one makes
redundant. Further rules keep it small without changing the verdict:

- An operation that changes nothing (a get, a refused cas) is linearized as soon as the state agrees with it. Waiting
  could only make it disagree.
- When a put is linearized, every other open put or append may have taken effect directly before it, unobserved. These
  are covered from then on: they may still take effect, but need not. Otherwise an outage, after which dozens of writes
  are open at once, would require a choice for each subset of them.
- An operation that need not take effect does so only if an open operation observes that next, or at its own return. If
  it took effect earlier, it could as well wait; if unobserved, it could be omitted. An operation with an unknown end
  has no return, so it can always wait.
- Of open operations with the same effect, the one that must end first is linearized first: any two of them can be
  exchanged.
- States that no remaining operation can distinguish count as one state (`model.DEAD`, `steps.Horizon`).
- A configuration in which an open operation needs a value that can no longer be written is given up at once.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from itertools import chain, islice

from playground.checks.model import DEAD, IMPOSSIBLE, NEVER, Atom, State
from playground.checks.steps import APPEND, CAS, GET, PUT, REFUSED_CAS, SPOILER, Event, Group, Problem, Step

LOOK_AT_THE_CLOCK = 256
"""The number of configurations between two looks at the clock."""
EASY = 1_000
"""Configurations beyond one for each event, after which a history counts as hard."""
LOOK_BACK = 50
"""The number of earlier configurations with the same place and state that a new one is compared with, newest first.
They nearly always include the one that makes it redundant; comparing thousands costs ten times as much as visiting one
redundant configuration."""


def never() -> bool:
    """A deadline that never expires."""
    return False


Configuration = tuple[int, int, int, int, State]
"""(number of the next event, done, taken, used, state). `done` has the open steps that may return without further
effect, `taken` those of them that took effect, and `used` the steps with an unknown end that took effect, all as
bits."""


class Search:
    """A search that can be interrupted. Calling `run` again resumes it."""

    def __init__(self, problem: Problem, expired: Callable[[], bool], easy: int | None = None) -> None:
        """After `easy` configurations the search looks ahead, which costs time and may make `end_of_prefix` later."""
        self.problem = problem
        self.expired = expired
        self.legal: bool | None = None
        """The verdict; None until there is one."""
        self.furthest = 0
        """The highest number of an event at which the search had to make a choice."""
        self.visited = 0
        self._easy = EASY + len(problem.events) if easy is None else easy
        self._stack: list[Configuration] = [(0, 0, 0, 0, problem.initial)]
        """What is still to be visited. A complemented number stands for the alternatives to `_obvious_way`."""
        self._seen: dict[tuple[int, State], dict[tuple[int, int, int], None]] = {}

    def run(self, configurations: int) -> bool | None:
        """Visit at most `configurations` more. Returns the verdict, or None if steps or time ran out."""
        stack = self._stack
        limit = self.visited + configurations
        while stack and self.visited < limit:
            if self.visited % LOOK_AT_THE_CLOCK == 0 and self.expired():
                return None
            number, done, taken, used, state = stack.pop()
            if number < 0:  # The obvious way from here has failed, so the others are needed after all.
                self._branch(~number, done, taken, used, state)
                stack.pop()  # The most promising way is the obvious one, which has been tried.
                continue
            # Pass all events that leave no choice. Getting past the last one means that a legal order exists.
            stopped = self._go_on(number, done, taken, used, state)
            if stopped is None:
                self.legal = True
                return True
            self.visited += 1
            # Give up on this branch if an earlier one covers it, or if it cannot succeed.
            if not self._is_new(stopped):
                continue
            number, done, taken, used, state = stopped
            if self.visited > self._easy and self._is_doomed(stopped):
                continue
            # Choose what takes effect next. The marker below the obvious way is only popped if that way fails.
            if way := self._obvious_way(number, done, taken, used, state):
                stack += (~number, done, taken, used, state), way
            else:
                self._branch(number, done, taken, used, state)
        if not stack:  # Every branch has failed.
            self.legal = False
        return self.legal

    @property
    def end_of_prefix(self) -> int:
        """If the verdict is False: the position in the history up to which the operations are illegal by themselves."""
        return self.problem.at(self.furthest)

    def reached(self) -> Iterator[tuple[int, State]]:
        """The states that the search has visited, each with the number of the event that follows it."""
        return iter(self._seen)

    def _go_on(self, place: int, done: int, taken: int, used: int, state: State) -> Configuration | None:
        """Pass events until one requires a choice. None means that the end was reached."""
        problem = self.problem
        events = problem.events
        for number in range(place, len(events)):
            event = events[number]
            step = event.step
            if event.returns:
                bit = step.bit
                # There is a choice if the step must still take effect, or if it may and that could be observed.
                if not done & bit or (step.free and not taken & bit and problem.matters(number, done, state)):
                    return number, done, taken, used, problem.seen_from(number, state)
                done ^= bit  # The step is over, and a later one can have its bit.
                taken &= ~bit
            elif step.agrees(state):  # An invocation that observes the present state is linearized at once.
                done |= step.bit
        return None

    def _is_new(self, configuration: Configuration) -> bool:
        """Whether no earlier configuration allows every continuation that this one allows."""
        number, done, taken, used, state = configuration
        earlier = self._seen.get((number, state))
        if earlier is None:
            self._seen[number, state] = {(done, taken, used): None}
            self.furthest = max(self.furthest, number)
            return True
        if (done, taken, used) in earlier:
            return False
        event = self.problem.events[number]
        # An earlier configuration is at least as good if it has as many steps that may return, and has spent no more.
        for its_done, its_taken, its_used in islice(reversed(earlier), LOOK_BACK):
            if not done & ~its_done and not its_taken & ~taken and _leaves_as_much(its_used, used, event):
                return False
        earlier[done, taken, used] = None
        return True

    def _obvious_way(self, number: int, done: int, taken: int, used: int, state: State) -> Configuration | None:
        """The continuation that `_branch` would put first, if it concerns only the step that returns.

        It is usually right, and then the others need never be worked out.
        """
        event = self.problem.events[number]
        step = event.step
        if done & step.bit:
            return number + 1, done ^ step.bit, taken, used, state
        if not step.changes or (after := step.after(state, self.problem.needs)) is IMPOSSIBLE:
            return None
        return number, self._behind(event, step, done, after), taken | step.bit, used, after

    def _is_doomed(self, here: Configuration) -> bool:
        """Whether an open step needs a value that no remaining step writes. Then no order gets past its return."""
        (number, done, taken, used, state) = here
        problem = self.problem
        if problem.appends or problem.horizon is None:
            return False
        steps = problem.events[number].open
        now = problem.at(number)
        possible = {state, *(step.new for step in steps if step.changes and not taken & step.bit)}
        for step in steps:
            if step.kind in (GET, CAS) and not done & step.bit and step.old not in possible:
                unknown = problem.leading_to.get(step.old, {}).values()
                if self._last_write.get(step.old, -1) < now and not any(group.bits & ~used for group in unknown):
                    returns = bisect_left(range(len(problem.events)), step.ends, key=problem.at)
                    self.furthest = max(self.furthest, returns)
                    return True
        return False

    @cached_property
    def _last_write(self) -> dict[State, int]:
        """By value: the position at which the last step with a known end that writes it is invoked."""
        writes = sorted(
            (event for event in self.problem.events if event.step.changes), key=lambda event: event.operation.began
        )
        return {write.step.new: write.operation.began for write in writes}

    def _branch(self, number: int, done: int, taken: int, used: int, state: State) -> None:
        """Push every continuation from a return onto the stack, the most promising one last."""
        event = self.problem.events[number]
        needs = self.problem.needs
        returning = event.step
        ways: list[Configuration] = []
        eyes = _Eyes(self.problem, event, done, taken)
        effects: set[tuple[int, bool]] = set()
        # Each open write may come next. They are sorted by their ends, so the first of each effect stands for all.
        for step in event.open:
            effect = step.effect, not done & step.bit
            if not step.changes or taken & step.bit or effect in effects:
                continue
            after = step.after(state, needs)
            if after is not IMPOSSIBLE and (step is returning or not step.free or eyes.see(after)):
                effects.add(effect)
                ways.append((number, self._behind(event, step, done, after), taken | step.bit, used, after))
        if event.unknown:
            known = {effect for effect, _ in effects}
            ways += self._unknown_ways(event, eyes, (number, done, taken, used, state), known)
        # Best is to pass the return as it is, or else to write the value that the returning get has read.
        if done & returning.bit:
            ways.insert(0, (number + 1, done ^ returning.bit, taken, used, state))
        elif returning.kind == GET:
            ways.sort(key=lambda way: way[4] != returning.old)
        self._stack.extend(reversed(ways))

    def _behind(self, event: Event, step: Step, done: int, state: State) -> int:
        """`done` after `step` has led to `state`: adds the steps that it covers, and every open observer that
        agrees."""
        done |= step.bit if step.ends != NEVER else 0
        if step.kind == PUT:
            done |= event.free
        for other in event.open:
            if not other.changes and not done & other.bit and other.agrees(state):
                done |= other.bit
        return done

    # ------------------------------------------------------------ operations with an unknown end

    def _unknown_ways(
        self, event: Event, eyes: _Eyes, here: Configuration, effects: set[int]
    ) -> Iterator[Configuration]:
        """Continuations that linearize a step with an unknown end. `effects` are those that steps with a known end
        provide."""
        number, done, taken, used, state = here
        problem = self.problem
        for effect, group in eyes.observable():
            step = group.next(used, event.unknown)
            if step is None or effect in effects or step.bit & event.spoilers:
                continue
            after = step.after(state, problem.needs)
            if after is not IMPOSSIBLE and eyes.see(after):
                yield number, self._behind(event, step, done, after), taken, used | step.bit, after
        # A refused cas only needs some other value, so any unused write that nobody observes will do: take the lowest.
        left = event.spoilers & ~used & ((1 << event.unknown) - 1)
        if eyes.refusing and left:
            yield number, self._behind(event, SPOILER, done, DEAD), taken, used | (left & -left), DEAD


class _Eyes:
    """The operations that could observe the next effect: open ones, and those with an unknown end."""

    def __init__(self, problem: Problem, event: Event, done: int, taken: int) -> None:
        self.problem = problem
        self.refusing = False
        """Whether an open refused cas needs a different state."""
        self.appending = problem.unknown_appends
        self.wanted = problem.unknown_olds
        wanted: dict[Atom, None] = {}
        for step in event.open:
            if step.kind == APPEND:
                self.appending = self.appending or not taken & step.bit
            elif not done & step.bit:
                if step.kind == REFUSED_CAS:
                    self.refusing = True
                elif step.kind != PUT:
                    wanted[step.old] = None
        if wanted:
            self.wanted = wanted | self.wanted

    def see(self, state: State) -> bool:
        """Whether one of them can observe, directly or through an append, that the state has become `state`."""
        if state is DEAD:
            return self.refusing or (self.problem.refused and self.problem.appends)
        return self.refusing or self.appending or state in self.wanted or self.problem.horizon is None

    def observable(self) -> Iterable[tuple[int, Group]]:
        """Groups of steps with an unknown end whose effect one of them can observe."""
        if self.refusing or self.appending:
            return self.problem.unknown.items()
        return chain.from_iterable(self.problem.leading_to.get(value, {}).items() for value in self.wanted)


def _leaves_as_much(used: int, other: int, event: Event) -> bool:
    """Whether the unknown steps `used` leave every continuation open that `other` leaves open.

    Steps that only lead to dead states are interchangeable. A step that no refused cas can contradict is worth at least
    as much as one of them.
    """
    more = used & ~other
    if not more:
        return True
    if more & ~event.spoilers:
        return False
    return more.bit_count() <= (other & ~used & (event.spoilers | event.unrefused)).bit_count()

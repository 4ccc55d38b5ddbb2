"""Does scheduling by priorities pay? Hunts the museum's bugs with PCTCP, with taPCT and with a random walk.

    python -P tests/tools/strategies.py [--seconds 3] [--depth 3] [BUG|SYSTEM...]

Both strategies need a bounded run in which any event may come next, so all three play the models of `playground
explore`. A cell has the number of runs until the first violation. Sources: Ozkan and others, "Randomized Testing of
Distributed Systems with Probabilistic Guarantees" (OOPSLA 2018) and "Trace Aware Random Testing" (OOPSLA 2019).

In these models, scheduling by priorities is little better than a random walk.
"""

from __future__ import annotations

import argparse
from collections import Counter
from collections.abc import Hashable
from contextlib import suppress
from itertools import cycle
from random import Random
from time import process_time

from playground.experiments.model_checking.catalogue import models_of
from playground.experiments.model_checking.space import Move, Space
from playground.io.errors import BadInput
from playground.system_api.planted_bugs.catalogue import PlantedBug, chosen, planted_bug
from playground.system_api.planted_bugs.mutation import planted

MOST_EVENTS = 200


def identity(move: Move) -> Hashable:
    """Equal for as long as the same event waits."""
    return move.node, move.kind, move.event if move.delivered < 0 else move.delivered


class RandomWalk:
    """The scheduler of one run. `length` is the most events that an earlier run has counted."""

    def __init__(self, rng: Random, depth: int, length: int) -> None:
        self.rng = rng
        self.events = 0
        self.priorities: list[float] = []
        """By chain."""

    def choose(self, moves: list[Move]) -> int:
        """The place of the move that comes next."""
        return self.rng.randrange(len(moves))


class Pctcp(RandomWalk):
    """Events form causal chains with random priorities. At `depth` - 1 random events, a chain drops below all others.

    Chains are found greedily: of the events that a move enables, the first continues its chain. With w chains and n
    events, a run hits a bug of depth d with a probability of at least 1 / (w * n ** (d - 1)).
    """

    def __init__(self, rng: Random, depth: int, length: int) -> None:
        super().__init__(rng, depth, length)
        self._changes = {rng.randint(1, length): -level for level in range(1, depth)}
        self._chains: dict[Hashable, int] = {}
        self._open: list[int] = []

    def counts(self, move: Move, moves: list[Move]) -> bool:
        """Whether priorities may change at this event."""
        return True

    def choose(self, moves: list[Move]) -> int:
        chains = [self._chain(each) for each in moves]
        while True:
            place = chains.index(max(chains, key=self.priorities.__getitem__))
            self.events += self.counts(moves[place], moves)
            if self.events not in self._changes:
                self._open = [self._chains.pop(identity(moves[place]))]
                return place
            self.priorities[chains[place]] = self._changes.pop(self.events)

    def _chain(self, move: Move) -> int:
        if identity(move) not in self._chains:
            if not self._open:
                self._open.append(len(self.priorities))
                self.priorities.append(self.rng.random())
            self._chains[identity(move)] = self._open.pop()
        return self._chains[identity(move)]


class TaPct(Pctcp):
    """Priorities change only at events that race with another one for their node."""

    def counts(self, move: Move, moves: list[Move]) -> bool:
        return sum(each.node == move.node for each in moves) > 1


def violates(space: Space, scheduler: RandomWalk) -> bool:
    """Play one run. As in the papers, a message arrives only once."""
    state, arrived = space.first(), set()
    for _ in range(MOST_EVENTS):
        found = [(move, after) for move, after in space.next(state) if after != state and move.delivered not in arrived]
        if not found:
            break
        move, state = found[scheduler.choose([move for move, _ in found])]
        if space.model.duplicating and move.delivered >= 0:
            arrived.add(move.delivered)
        if space.violation(state):
            return True
    return False


def hunt(wanted: PlantedBug, strategy: type[RandomWalk], depth: int, seconds: float) -> tuple[int, int]:
    """The run that caught the bug, or 0; and the weakest bound of any run, as one in so many."""
    spaces = [Space(each) for each in models_of(wanted.system).values() if not each.fails]
    lengths, rng, odds, end = dict.fromkeys(spaces, 1), Random(1), 0, process_time() + seconds
    with planted(wanted.mutation) as probe:
        for run, space in enumerate(cycle(spaces), 1):
            scheduler = strategy(rng, depth, lengths[space])
            with suppress(BadInput):  # The bug makes the model's prelude impossible.
                if violates(space, scheduler):
                    return run, odds
            lengths[space] = max(lengths[space], scheduler.events)
            odds = max(odds, len(scheduler.priorities) * lengths[space] ** (depth - 1))
            if process_time() > end - (0.8 * seconds if not probe.reached else 0):
                break
    return 0, odds


def main() -> None:
    """A row for each bug, and a line for each strategy."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bugs", nargs="*", default=["raft", "synod"])
    parser.add_argument("--seconds", type=float, default=3, help="for each cell; a fifth if the bug is not reached")
    parser.add_argument("--depth", type=int, default=3)
    asked = parser.parse_args()
    strategies = {"random": RandomWalk, "PCTCP": Pctcp, "taPCT": TaPct}
    bugs = [each for each in map(planted_bug, chosen(asked.bugs)) if not each.mutation.equivalent]
    caught, odds = Counter[str](), Counter[str]()
    print(" " * 40, *(f"{each:>7}" for each in strategies))
    for bug in bugs:
        row = {name: hunt(bug, each, asked.depth, asked.seconds) for name, each in strategies.items()}
        caught.update(name for name, (run, _) in row.items() if run)
        odds |= Counter({name: bound for name, (_, bound) in row.items()})
        print(f"{bug.mutation.name:<40}", *(f"{run or '-':>7}" for run, _ in row.values()), flush=True)
    for name in strategies:
        bound = f"; a bug of depth {asked.depth} is hit by at least 1 run in {odds[name]:,}" if odds[name] else ""
        print(f"{name}: {caught[name]} of {len(bugs)} caught{bound}")


if __name__ == "__main__":
    main()

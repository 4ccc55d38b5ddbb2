"""Takes the digests along a run with which a replay finds where it diverges."""

from nodes.observation import Observation
from playground.cluster.digest import Digest
from playground.cluster.origin import MOST_CHECKPOINTS, PREFIX, Checkpoint


class Checkpoints:
    """Takes digests at equal distances. The distance doubles as the run grows, so their number has a limit."""

    def __init__(self) -> None:
        self._digest = Digest()
        self._taken: list[Checkpoint] = []
        self._count = 0
        self._distance = 4

    def observe(self, observation: Observation) -> None:
        self._digest.observe(observation)
        self._count += 1
        if self._count % self._distance == 0:
            self._taken.append(Checkpoint(self._count, observation.at, self._digest.hexdigest()[:PREFIX]))
            if len(self._taken) == MOST_CHECKPOINTS:
                self._taken = self._taken[1::2]
                self._distance = self._distance * 2

    def up_to(self, end: int) -> tuple[Checkpoint, ...]:
        """All of them, for a run that has ended at the instant `end`."""
        earlier = (checkpoint for checkpoint in self._taken if checkpoint.count < self._count)
        return *earlier, Checkpoint(self._count, end, self._digest.hexdigest())

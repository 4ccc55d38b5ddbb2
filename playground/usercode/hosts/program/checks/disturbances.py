"""Which faults are in effect, and since when a program has had the chance to recover."""

from nodes import faults
from nodes.observation import Booted, Crashed, Injected, Observation

STATES: dict[type, str] = {
    faults.Kill: "killed",
    faults.PowerLoss: "silent",
    faults.Pause: "paused",
    faults.StopService: "stopped",
}
"""What a fault makes of its node, until that boots again."""


class Disturbances:
    """Follows the faults of a world."""

    def __init__(self) -> None:
        self._in_effect: set[tuple[str, ...]] = set()
        self.changed_at = 0
        """When a fault has last begun or ended (us)."""

    @property
    def are_over(self) -> bool:
        return not self._in_effect

    def are_bearable(self, servers: tuple[str, ...]) -> bool:
        """Whether nothing is wrong but that a minority of these servers was killed.

        Their ports refuse connections, so a client knows at once. A silent server may hold it up for a whole timeout at
        each attempt.
        """
        dead = [node for node in self.dead if node in servers]
        return len(dead) == len(self._in_effect) and 2 * len(dead) < max(1, len(servers))

    @property
    def dead(self) -> list[str]:
        return sorted(fault[1] for fault in self._in_effect if fault[0] == "killed")

    def observe(self, seen: Observation) -> None:
        match seen:
            case Injected(_, faults.Calm()) if self.are_over:
                return
            case Injected(_, fault):
                self._follow(fault)
            case Crashed(_, node):
                self._in_effect.add(("silent", node))
            case Booted(_, node):
                self._in_effect -= {(state, node) for state in STATES.values()}
            case _:
                return
        self.changed_at = seen.at

    def _follow(self, fault: faults.Fault) -> None:
        match fault:
            case faults.Calm():
                self._in_effect.clear()
            case faults.Heal():
                self._in_effect = {each for each in self._in_effect if each[0] != "link"}
            case faults.HealLink(source, target) | faults.Release(source, target):
                self._in_effect.discard(("link", source, target))
            case faults.Resume(node):
                self._in_effect.discard(("paused", node))
            case faults.Kill(node) | faults.PowerLoss(node) | faults.Pause(node) | faults.StopService(node):
                self._in_effect.add((STATES[type(fault)], node))
            case faults.Restart() | faults.Skew() | faults.When():
                pass
            case _ if isinstance(fault, faults.LinkFault):
                self._in_effect.add(("link", fault.source, fault.target))
            case _ if isinstance(fault, faults.NetworkFault):
                self._in_effect.add(("link",))
            case _ if not isinstance(fault, faults.MessageFault | faults.TimerFault):
                self._in_effect.add(("other",))  # It counts until `calm`.

"""What a load balancer and its workers go through: the sorts of their events, and their story."""

from typing import Any, ClassVar

from algorithms.balancer import rules
from algorithms.balancer.messages import Busy, Finished, Job, Request, Response
from algorithms.machine import counted
from nodes.observation import Turn
from playground.health import Health, Narrator, cites
from playground.model import Chapter, Sort, rules_in
from playground.system_api import ServiceNotes
from playground.systems.balancer.state import BalancerState
from playground.text import listed, they

BALANCER = Chapter(
    "balancer",
    rules_in(rules),
    "A load balancer passes each request to one of its workers, and probes the workers to see which are "
    "healthy. A request is named by its key, such as k1, and waits in a worker's queue as a job. The retry "
    "budget limits how many retries a balancer may send.",
    {"balancer": "n2", "worker": "n2", "workers": ("n2", "n3"), "reason": "n2 is busy"},
    of_clients=(rules.FAIL_OVER,),
)


class BalancerLog(ServiceNotes):
    """Changes of the pool stand out; single requests do not."""

    chapters = (BALANCER,)
    routine_under_load = (rules.ROUTE,)
    requests: ClassVar = (Request, Job)
    responses: ClassVar = (Response, Finished, Busy)
    notes: ClassVar = {rules.HEALTH: Sort.SUSPICION, rules.FAIL_OVER: Sort.SUSPICION, rules.POOL: Sort.EPOCH}


class BalancerNarrator(Narrator):
    cues = (rules.HEALTH, rules.POOL, rules.FAIL_OVER)

    def __init__(self, *given: Any) -> None:
        super().__init__(*given)
        self._out: list[str] = []
        self._router = ("", 0)
        """The balancer whose rotation that is, and when it booted. Another one has taken no worker back."""
        self._is_overloaded = False

    def narrate(self, state: BalancerState, turn: Turn | None) -> None:
        if turn is not None and cites(turn, rules.FAIL_OVER):
            self.say(
                f"{turn.node} gets no response and fails over to the next balancer.", (turn.node,), Health.DEGRADED
            )
        if not state.balancers:
            return
        name, balancer = next(iter(state.balancers.items()))
        if turn is not None and turn.node == name and cites(turn, rules.POOL):
            self.say(f"{name}'s pool is now {listed(list(balancer.pool), 7)}.", (name,), is_outcome=True)
        out = state.out_of_rotation(balancer)
        router = (name, self.world.node(name).booted_at)
        if router != self._router:
            self._router = router
            self._out = out
            self._is_overloaded = False
        if new := [worker for worker in out if worker not in self._out]:
            missed = f"{they(new, 'has', 'have')} missed {counted(self.settings.unhealthy_after, 'probe')}"
            self.say(
                f"{missed}, and {name} takes {'it' if len(new) == 1 else 'them'} out of rotation.",
                (name, *new),
                Health.DEGRADED,
                is_outcome=True,
            )
        if back := [worker for worker in self._out if worker in balancer.pool and worker not in out]:
            self.say(f"{name} takes {listed(back)} back into rotation.", (name, *back), is_outcome=True)
        self._out = out
        if not self._is_overloaded and (backlog := state.backlog(name)):
            self.say(backlog, (name,), Health.DEGRADED)
            self._is_overloaded = True
        elif self._is_overloaded and state.is_drained(name):
            self.say("No running worker has a backlog now.", (name,), is_outcome=True)
            self._is_overloaded = False

"""The last step of a walk through a reaction: the outcome that the service's tile gives, and when it is time for it.

The steps of a mechanism end before its effects do. Clients need a moment to find a new leader, and a lossy link shows
its cost only over many requests. So a walk watches on until the outcome has settled, or clearly will not.
"""

from algorithms.units import SECOND
from playground.cluster import Session, trouble_of
from playground.health import Stage
from playground.narration.live.monitor import Monitor
from playground.narration.live.outcome import Sign
from playground.system_api import Step, Tone
from playground.text import as_sentence, listed

GRID = 50_000
"""An outcome is costly, so it is looked at once in so much time."""
SHORTEST = SECOND
"""The least time from an action to its outcome. Before that, "no outage" would be a guess."""
SHORTEST_WHILE_HINDERED = 3 * SECOND
"""The same beside a fault that strikes only now and then, such as a lossy link."""
IDLE_TIMEOUT = 3 * SECOND
"""How long after its last step a walk still waits for another one, or for the clients to recover."""
IDLE_TIMEOUT_WHILE_STUCK = SECOND
LONGEST = 10 * SECOND
"""Under some faults, such as a link that loses most messages, the steps never end."""
LONGEST_AT_WORK = 60 * SECOND
"""The same while the service makes headway, as when it moves many keys."""
MOST_NAMES = 5
TONES: dict[Sign, Tone] = {Sign.WELL: "good", Sign.AT_WORK: "waiting", Sign.TROUBLE: "waiting", Sign.FAILURE: "bad"}


class Ending:
    """Decides when a walk has watched for long enough, and words its last step. All times are microseconds."""

    def __init__(self, session: Session, monitor: Monitor, service: str) -> None:
        watched = monitor.services[service]
        self._episode = monitor.episode
        self._world = session.world
        self._watched = watched
        self._servers = watched.timeline.servers
        self._slowest = watched.longest_reaction
        self._next_look = 0

    def answers(self, at: int) -> bool:
        """Whether the outcome is about a command of this instant or a later one. A usual request has none."""
        return self._episode.acted_at >= at

    def is_due(self, acted_at: int, last_step_at: int, is_finished: bool, is_resting: bool) -> bool:
        """The reaction `is_finished` if it has nothing left to do, and `is_resting` if it has said what it awaits."""
        now = self._world.now
        if now < max(self._next_look, acted_at + SHORTEST):
            return False
        self._next_look = now - now % GRID + GRID
        watched_for = now - acted_at
        is_hindered = self._servers.are_hindered(self._world.names)
        if is_hindered and watched_for < SHORTEST_WHILE_HINDERED:
            return False
        outcome = self._watched.outcome()
        stage = outcome.response.stage
        if stage is Stage.WORKING and not is_hindered:
            return watched_for >= LONGEST_AT_WORK + self._slowest
        if watched_for >= LONGEST + self._slowest:
            return True
        if is_finished and stage is Stage.DONE and not outcome.is_unwell:
            return True
        timeout = IDLE_TIMEOUT_WHILE_STUCK if stage is Stage.STUCK else IDLE_TIMEOUT
        if watched_for < self._slowest and not (is_finished and stage is Stage.STUCK):
            return False
        return (is_finished or is_resting) and now - last_step_at >= timeout

    def step(self, safety: str) -> Step:
        """How the service is doing now, and which faults go on. `safety` says that nothing was lost."""
        watched = self._watched
        outcome = watched.outcome()
        sentences = [as_sentence(outcome.wordings[0])]
        if watched.is_checked and not outcome.harm:
            sentences.append(safety)
        sentences.append(self._faults_in_force())
        return Step(self._world.now, " ".join(sentences), TONES[outcome.sign], is_outcome=True)

    def _faults_in_force(self) -> str:
        world = self._world
        troubled: dict[str, list[str]] = {}
        for name in world.names:
            node = world.node(name)
            if self._servers.service in node.factories and (trouble := trouble_of(node)):
                troubled.setdefault(trouble, []).append(name)
        clauses = [_clause(names, trouble) for trouble, names in troubled.items()]
        links = list(world.network.links())
        if any(link.blocked for link in links):
            clauses.append("links are still cut")
        disturbed = [link for link in links if link.is_disturbed and not link.blocked]
        if any(link.loss_share for link in disturbed):
            clauses.append("messages are still being lost")
        elif disturbed:
            clauses.append("links are still disturbed")
        if not clauses:
            return "No fault is active."
        return f"The fault persists: {listed(clauses, len(clauses))}."


def _clause(names: list[str], trouble: str) -> str:
    """`trouble` is worded for one node, as in "is still down"."""
    if len(names) == 1:
        return f"{names[0]} {trouble}"
    plural = {"is": "are", "has": "have"}
    return " ".join((listed(names, MOST_NAMES), *(plural.get(word, word) for word in trouble.split())))

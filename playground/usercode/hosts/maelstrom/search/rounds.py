"""Chooses a run round by round. In each, one server takes over with a majority, and then few hear what it does.

This finds the bugs that need several leaders, coordinators or proposers in turn. Random packets seldom line up so. Nor
do rounds that are drawn independently, so each run keeps to one theme.
"""

from collections import deque
from collections.abc import Collection, Iterable, Sequence
from functools import partial
from typing import NamedTuple

from playground.usercode.hosts.maelstrom.search.clients import WRITE
from playground.usercode.hosts.maelstrom.search.driver import Driver

ALONE, MINORITY, MAJORITY, ALL = range(4)


class Round(NamedTuple):
    """The choices for how many hear the actor, and for how many requests it gets."""

    audience: tuple[int, ...]
    requests: tuple[int, ...]


class Theme(NamedTuple):
    """A kind of run, which aims at one family of bugs.

    The last round of the `script` is repeated as needed. A run draws one number from each of the other fields.
    """

    script: tuple[Round, ...]
    rounds: tuple[int, ...]
    restarts: tuple[float, ...] = (0,)
    """The share of those who took part in a round that restart after it."""
    unaware: tuple[float, ...] = (0,)
    """How often a deposed leader goes on as if it still led."""
    copies: tuple[float, ...] = (0,)
    """The share of the packets that arrive twice at once."""
    echoes: tuple[float, ...] = (0,)
    """How often the audience gets old messages."""
    loss: tuple[float, ...] = (0,)
    """How often links break in the middle of a round, and the share of the packets that they lose otherwise."""


# Logs of different lengths are the hard case, and the later of two is seldom the shorter by chance.
MANY = (1, 2, 2, 3, 3)
FEW = (0, 1, 1, 1, 2)
UNSEEN = (ALONE, MINORITY)

NO_MAJORITIES = Theme(
    (Round((MINORITY,), MANY), Round((ALONE, *[MINORITY] * 7), FEW)), (3, 3, 3, 4), copies=(0, 0, 0, 1)
)
"""No request may succeed, so any success is a wrong count."""
CONFLICT = Theme((Round(UNSEEN, MANY), Round(UNSEEN, (1, 1, 2)), Round((MAJORITY,), (0, 0, 1))), (3,))
"""Two servers leave work unfinished. One of them comes back and finishes it, and then the other comes back."""
CHANGES = Theme(
    (Round((*UNSEEN, ALONE, MAJORITY), (0, *MANY)), Round((*UNSEEN, *[MAJORITY] * 3), FEW)),
    (2, 2, 3, 4, 6),
    restarts=(0, 0, 0, 0.2),
    unaware=(0, 0, 0.5),
    copies=(0, 0, 0, 0.3),
    loss=(0, 0.2, 0.5),
)
"""Work that few have seen meets work that is done."""
AMNESIA = Theme(
    (Round((ALONE, ALONE, ALONE, MAJORITY), (0, 0, 1, 2)), Round((ALONE, *[MAJORITY] * 7), (0, 1, 1, 1, 1, 2))),
    (2, 3, 3, 3, 4),
    restarts=(0.5, 1, 1),
    unaware=(0.3, 1, 1),
)
"""Servers restart between what they promise and what they are asked next."""
ECHOES = Theme(
    (Round((MINORITY, MAJORITY, MAJORITY), MANY), Round((MINORITY, MAJORITY, MAJORITY, ALL), FEW)),
    (1, 2, 3),
    echoes=(0.5, 1),
    loss=(0, 0.3),
)
"""Old messages come back."""


class Rounds:
    """Plays one run of this strategy. It needs a node that survives the loss of messages."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._cluster = driver.cluster
        self._rng = driver.rng
        allows = driver.allows
        rate = driver.rate
        themes = [CHANGES] * 3 + [CONFLICT] + [NO_MAJORITIES] * (4 if driver.majority > 2 else 0)
        if allows.restarts:
            themes += [AMNESIA] * 3
        if allows.delays:
            themes.append(ECHOES)
        self._theme = theme = self._rng.choice(themes)
        self._rivals = self._rng.sample(driver.names, 2) if driver.chance(0.85) else []
        """Two servers that take turns, since most bugs need one that comes back."""
        self._restarts = rate(allows.restarts, *theme.restarts)
        self._unaware = rate(True, *theme.unaware)
        self._echoes = rate(allows.delays, *theme.echoes)
        self._loss = rate(True, *theme.loss)
        driver.copies = rate(allows.copies, *theme.copies)
        self._stalls = rate(allows.loses_power and bool(self._restarts), 0, 0, 0, 0.5)
        self._has_stragglers = allows.delays and driver.chance(0.7)
        """Whether a new actor gets the answers to its earlier rounds."""
        self._first_phase = self._rng.choice((0, 2, 2, 2, 4))
        """Without a leader, each request may have a phase of so many hops that needs a majority."""
        self._spared = self._rivals if driver.chance(0.6) else []
        """The servers that do not restart."""
        self._restarted: list[str] = []
        self._actors: list[str] = []
        self._voters: list[str] = []
        self._audience: list[str] = []

    def play(self) -> None:
        driver = self._driver
        rng = self._rng
        script = self._theme.script
        if driver.needs_a_leader() and driver.chance(0.8):
            self._first_phase = 0
        count = rng.choice(self._theme.rounds)
        for number in range(count):
            actor = self._actor(number)
            choices = script[min(number, len(script) - 1)]
            requests = rng.choice(choices.requests)
            if self._goes_on_unaware(actor):
                self._act(actor, Round((ALL, ALL, ALL, MINORITY, MAJORITY), FEW))
            elif self._take_over(actor, may_ask=requests > 0):  # A new request would cover up what is unfinished.
                self._act(actor, choices._replace(requests=(requests,)))
                if driver.chance(0.1):
                    self._act(actor, script[-1])
        if self._cluster.clients.succeeded or self._theme is not NO_MAJORITIES:
            first = self._actor(count) if self._theme is CONFLICT or driver.chance(0.3) else ""
            driver.audit(rng.choice((1, 2)), self._outside(self._audience), first)

    def _actor(self, number: int) -> str:
        is_rival = self._rivals and self._driver.chance(0.95)
        return self._rivals[number % 2] if is_rival else self._rng.choice(self._driver.names)

    def _outside(self, *groups: Collection[str]) -> list[str]:
        return [name for name in self._driver.names if not any(name in group for group in groups)]

    def _goes_on_unaware(self, actor: str) -> bool:
        has_acted = self._driver.leads(actor) is not False and actor in self._actors
        return has_acted and self._driver.chance(self._unaware)

    def _take_over(self, actor: str, may_ask: bool) -> bool:
        """Let the actor win a majority, mostly of servers that have missed the last round or may have forgotten it.

        Returns whether the round goes on. Sometimes it does although the actor has not won.
        """
        driver = self._driver
        driver.loss = 0
        if actor in self._actors:
            driver.learn_news(actor, [voter for voter in self._voters if voter != actor])
        for _ in range(2):
            prefers_restarted = self._restarted and not self._spared and driver.chance(0.7)
            preferred = self._restarted if prefers_restarted else self._outside(self._audience)
            size = driver.majority - driver.chance(driver.copies / 2)  # A copy must not count as another vote.
            voters = driver.around(actor, size, preferred if driver.chance(0.85) else ())
            self._stall(voters)
            stragglers = partial(self._stragglers, actor, self._cluster.now)
            has_taken_over = driver.take_over(actor, voters, stragglers if driver.chance(0.2) else None, may_ask)
            self._restart(voter for voter in voters if self._cluster.hosts[voter].is_stalled)
            stragglers()
            if has_taken_over or driver.leads(actor):
                self._voters = voters
                self._actors.append(actor)
                return True
        return driver.chance(0.2)

    def _act(self, actor: str, choices: Round) -> None:
        """The actor gets requests, and repeats itself, while a group hears it."""
        driver = self._driver
        rng = self._rng
        audience = self._choose_audience(actor, rng.choice(choices.audience))
        self._stall(audience)
        earlier = list(self._cluster.fresh)
        newest = self._cluster.clients.newest
        for _ in range(rng.choice(choices.requests)):
            driver.ask(actor, WRITE if driver.workload == "lin-kv" and driver.chance(0.5) else "")
        if driver.leads(actor) is None and driver.chance(0.9):
            driver.talk(self._voters if driver.chance(0.7) else driver.names, self._first_phase)
        if earlier and driver.chance(self._loss):  # The links break, and only what was under way before arrives.
            self._cluster.fresh = deque(earlier)
            driver.talk(audience, 2)
        else:
            driver.loss = self._loss if driver.chance(0.5) else 0
            driver.talk(audience)
            for _ in range(rng.choice((0, 1, 1, 1, 2)) if audience[1:] else 0):
                driver.time_out(actor)
                driver.talk(audience)
        self._audience = audience
        if self._has_stragglers and driver.chance(0.3) and driver.time_out(actor):  # Its answers come in a later round.
            driver.talk(audience, 1)
        if self._cluster.clients.newest != newest:
            self._ask_former_actors(actor)
        self._end_round()

    def _ask_former_actors(self, actor: str) -> None:
        """Read at the actors of earlier rounds, which may still answer from their own copies."""
        for former in dict.fromkeys(self._actors):
            if former != actor and self._driver.leads(former) is not False:
                self._stragglers(former, self._cluster.now, self._driver.rng.choice((0, 0.5)))
                self._driver.read_at((former,))

    def _choose_audience(self, actor: str, size: int) -> list[str]:
        """Who hears the actor: by preference its rival, those that have not voted, or those that have restarted."""
        rivals = self._rivals
        bystanders = self._outside(self._rivals, self._voters)
        preferences: list[Sequence[Collection[str]]] = [(bystanders, self._outside(rivals)), (self._outside(rivals),)]
        if self._theme is AMNESIA:
            preferences = [preferences[0]] * 4 + [(self._restarted,), ()]
        elif self._audience and self._theme is not CONFLICT:
            preferences += [(rivals,), (rivals,), ()]
        count = (1, self._driver.majority - 1, self._driver.majority, len(self._driver.names))[size]
        return self._driver.around(actor, count, *self._rng.choice(preferences))

    def _end_round(self) -> None:
        driver = self._driver
        for listener in self._audience:
            if driver.chance(self._echoes):
                driver.echo(listener)
        concerned = (name for name in dict.fromkeys((*self._audience, *self._voters)) if name not in self._spared)
        self._restarted = [name for name in concerned if driver.chance(self._restarts)]
        self._restart(self._restarted)
        self._restart(listener for listener in self._audience if self._cluster.hosts[listener].is_stalled)
        if driver.changes and driver.chance(0.5):
            driver.change_members()
        driver.audit_if_suspicious()

    def _stall(self, group: list[str]) -> None:
        if self._driver.chance(self._stalls):
            self._cluster.stall(self._rng.choice(group))

    def _restart(self, nodes: Iterable[str]) -> None:
        for node in nodes:
            self._driver.restart(node)

    def _stragglers(self, actor: str, before: int, share: float = 0.8) -> None:
        if self._has_stragglers:
            self._driver.deliver_stragglers(actor, before, share)

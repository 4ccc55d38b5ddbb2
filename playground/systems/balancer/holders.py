"""Which workers are in rotation and get the jobs, and how a node joins or leaves their pool."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from typing import TYPE_CHECKING

from algorithms.balancer.messages import Job, Pool
from algorithms.balancer.view import BalancerView
from algorithms.machine import Note, Send
from nodes.observation import Turn
from nodes.world import World
from playground.checks import queued_commands
from playground.health import Held, Holders, Holding, Shares, Timeline
from playground.system_api import Farewell, Welcome
from playground.systems.balancer.report import BalancerLedger, views
from playground.systems.balancer.state import BalancerState
from playground.text import they

if TYPE_CHECKING:
    from playground.cluster import Session


class BalancerHolders(Holders):
    """Workers store nothing, so their shares are the jobs that they have been sent."""

    changes_with_faults = False

    def __init__(self, session: Session, service: str) -> None:
        self._timeline = session.timelines[service]
        self._ledger = _ledger(session.world, service)
        self._rotation: list[str] = []

    def notices(self, turn: Turn) -> bool:
        """A balancer explains each change of its rotation."""
        if self._rotation and not any(type(effect) is Note for effect in turn.effects):
            return False
        state = BalancerState(self._timeline)
        pools = ({*balancer.pool} - {*state.out_of_rotation(balancer)} for balancer in state.balancers.values())
        used = {name for pool in pools for name in pool}
        rotation = [name for name in state.world.names if name in used]
        is_new = bool(state.balancers) and rotation != self._rotation
        if is_new:
            self._rotation = rotation
        return is_new

    def holdings(self) -> Iterator[Holding]:
        yield Holding.of_members(Held.WORKERS, self._rotation)
        yield Holding(Shares(Held.JOBS, self._ledger.jobs()), holders={})

    def workers_in(self, turn: Turn) -> Collection[str]:
        return [effect.target for effect in turn.effects if type(effect) is Send and type(effect.message) is Job]


def _ledger(world: World, service: str) -> BalancerLedger:
    owners = (getattr(observer, "__self__", None) for observer in world.observers)
    return next(owner for owner in owners if isinstance(owner, BalancerLedger) and owner.service == service)


def _pool(world: World, service: str) -> list[str]:
    """The workers that were last asked for, since that request may not have reached the balancers yet."""
    if queued := [
        question.command for question in queued_commands(world, service) if isinstance(question.command, Pool)
    ]:
        return list(queued[-1].workers)
    timeline = Timeline.of(world, service)
    first = (timeline.spec.members or _ledger(world, service).first_servers)[timeline.spec.settings.balancers :]
    return list(_ledger(world, service).asked_pool or first)


def _members(service: str, workers: Iterable[str]) -> str:
    return f"{service}: members {' '.join(workers)}"


def welcome(world: World, service: str, node: str) -> Welcome:
    return Welcome(f"{node} joins the pool of workers.", (_members(service, (*_pool(world, service), node)),))


def left_outside(world: World, service: str, added: Collection[str], removed: Collection[str]) -> tuple[str, str]:
    pool = _pool(world, service)
    if not (outside := [name for name in added if name not in pool]):
        return "", ""
    clause = f"{they(outside, 'was added, but is', 'were added, but are')} not in the balancer's pool"
    return clause, _members(service, (name for name in (*pool, *outside) if name not in removed))


def farewell(world: World, service: str, node: str, removed: Collection[str]) -> Farewell | None:
    if node in views(world, service, BalancerView):
        return Farewell(fixed_role=f"{node} is removed, but is still a balancer")
    if node not in (pool := _pool(world, service)):
        return None
    if not (staying := [name for name in pool if name not in removed]):
        return Farewell(fixed_role=f"{node} is removed, but is the last worker")
    return Farewell((_members(service, staying),))

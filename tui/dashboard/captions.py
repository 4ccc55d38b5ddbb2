"""What the strip of machines says below a server's name. Each function gives its wordings from long to short."""

from __future__ import annotations

from weakref import WeakKeyDictionary

from nodes.node import KILLED, SHUT_DOWN
from playground.debugger.time_travel import progress_of
from playground.health import degradation
from playground.text import lasting, listed
from tui.dashboard.picture import Picture
from tui.live.live import LiveRun
from tui.systems.registry import display_of

REMOVED = "has left"
"""The shortest wording of a departure, which does not name the systems."""
LEAVING = "leaving"
"""The same while the server is still handing over its data."""

MEMBERS_STAY = 250_000
"""While time runs, a service's former members are looked up once in so much virtual time (us)."""

_FORMER_MEMBERS: WeakKeyDictionary[LiveRun, dict[str, tuple[tuple[int, ...], dict[str, bool]]]] = WeakKeyDictionary()


def fault_of(picture: Picture, name: str) -> tuple[str, ...]:
    """How and when a machine has stopped running; empty if it runs. No other part tells the age of a fault."""
    node = picture.run.session.world.node(name)
    if node.up and not node.paused:
        return ()
    state = "paused" if node.paused else "down"
    cause = node.down_reason if node.down_reason in (KILLED, SHUT_DOWN) else state
    age = picture.run.now - picture.run.log.stopped_at.get(name, picture.run.now)
    if not age:
        return cause, state
    whole = f"down for {lasting(age)}" if cause == "down" else f"{cause} {lasting(age)} ago"
    return whole, f"{state} {lasting(age)}", cause, state


def degradation_of(picture: Picture, name: str) -> tuple[str, ...]:
    """What hinders a server that runs."""
    node = picture.run.session.world.node(name)
    if stopped := [picture.display_name(service) for service in node.factories if service not in node.machines]:
        return f"{listed(stopped)} stopped", *(("partly stopped", "part off") if node.machines else ("stopped",))
    words = degradation(node) or ("disk lies" if node.disk.lying else "")
    return (words, words.replace("disk", "").strip()) if words else ()


def departure_of(picture: Picture, name: str) -> tuple[str, ...]:
    """The visible systems that a server is leaving or has left, although it still runs."""
    run = picture.run
    left = [service for service in picture.view.tiles if name in _former_members(run, service)]
    if not left:
        return ()
    titles = listed([run.monitor.title(service) for service in left])
    names = ", ".join(map(picture.display_name, left))
    if any(_former_members(run, service)[name] for service in left):
        return f"leaving {titles}", f"leaving {names}", LEAVING
    return f"left {titles}", f"left {names}", REMOVED


def _former_members(run: LiveRun, service: str) -> dict[str, bool]:
    """Return the servers that have been removed from a service, and whether each still has data to hand over.

    That takes too long to find out for every frame.
    """
    moment = progress_of(run.session) if run.is_time_stopped else (run.now // MEMBERS_STAY,)
    known = _FORMER_MEMBERS.setdefault(run, {})
    if service not in known or known[service][0] != moment:
        display = run.log.displays[service]
        former = display.former_members(run.session, service)
        holders = display.data_holders(run.session, service) if former else ()
        known[service] = moment, {name: name in holders for name in former}
    return known[service][1]


def role_of(picture: Picture, name: str) -> tuple[str, ...]:
    """What a server leads, its special job, or that it is new."""
    session = picture.run.session
    if led := [picture.display_name(service) for service in picture.view.tiles if _leads(picture, name, service)]:
        return f"leads {listed(led)}", f"leads {led[0]}", "leader"
    for service in (candidate for candidate in session.spec.services if candidate.name in picture.view.tiles):
        machine = session.world.machine(name, service.name)
        if machine is not None and (caption := display_of(service.kind).caption(machine)):
            return caption
    if name not in session.spec.nodes:
        return "new node", "new"
    return ()


def _leads(picture: Picture, name: str, service: str) -> bool:
    """A broker cluster's controller is of little interest to its clients, and has no role."""
    timeline = picture.run.session.timelines[service]
    if timeline.leader != name:
        return False
    has_roles = bool(picture.run.session.system(service).inspection.roles)
    return has_roles and timeline.state().leader == name

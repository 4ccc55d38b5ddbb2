"""The function `tui.tiles.member.with_timers` of release 1.1.0."""

from collections.abc import Sequence

from tui.frame.moment import Bar, timer_of
from tui.frame.scene import Scene
from tui.tiles.member import Member


def with_timers(scene: Scene, members: Sequence[Member]) -> list[Member]:
    """Return the members with the current values of their election timers.

    All bars have one scale, the longest timeout, so a timer that has drawn a shorter one begins with a shorter bar.
    """
    longest = getattr(scene.spec.settings, "election_timeout_longest", 0)

    def timed(member: Member) -> Member:
        timer = timer_of(scene.world.now, scene.world.node(member.name), scene.spec.name, "election")
        if timer is None:
            return member
        return member._replace(timer=Bar(timer.name, timer.left, max(timer.whole, longest)).fraction)

    return [member if member.timer is None else timed(member) for member in members]

"""Names the systems that run without a tile, for the keys that offer to show them."""

from __future__ import annotations

from collections.abc import Container

from tui.dashboard.layout import USUAL_TILES
from tui.live.live import LiveRun


def other_systems(run: LiveRun, tiles: Container[str]) -> list[str]:
    """Return the names by which users know the systems that have no tile, now or by default, such as "ZooKeeper"."""
    names = []
    for service in run.session.spec.services[USUAL_TILES:]:
        if service.name not in tiles:
            heading = run.monitor.services[service.name].timeline.kind.heading_with(service.settings)
            names.append(heading.model if heading else run.monitor.title(service.name).removeprefix("the "))
    return list(dict.fromkeys(names))

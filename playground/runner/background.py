"""The services without a tile in the preset `dashboard`. They are checked, but a brief report leaves them out."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from playground.checks.verdict import CheckResult
from playground.cluster.recording import Intervention
from playground.config.default_cluster import DASHBOARD, TILES, named_cluster
from playground.language.names import words_in
from playground.language.write import write_step
from playground.scripts.files.scenario import Scenario
from playground.scripts.files.script_comments import tiles_in


def in_background(
    scenario: Scenario, commands: Iterable[Intervention], checks: Sequence[CheckResult]
) -> tuple[str, ...]:
    """The services that no step, command or tile names, with their usual settings, and whose checks all hold."""
    if scenario.cluster != DASHBOARD:
        return ()
    spec = scenario.spec
    usual = named_cluster(scenario.cluster, scenario.where)
    lines = (*(write_step(line.step) for line in scenario.lines), *(command.text for command in commands))
    named = {word for line in lines for word in words_in(line)}
    named.update(tiles_in(scenario.script_text))
    troubled = {check.service for check in checks if not check.holds}
    unchanged = (
        service.name
        for service in usual.services[TILES:]
        if service in spec.services[TILES:] and spec.work(service.name) == usual.work(service.name)
    )
    return tuple(name for name in unchanged if name not in named | troubled)

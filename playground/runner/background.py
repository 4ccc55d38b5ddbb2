"""The services without a tile in the preset `dashboard`. They are checked, but a brief report leaves them out."""

from collections.abc import Iterable, Sequence

from playground.checks import CheckResult
from playground.cluster import Intervention
from playground.config import DASHBOARD, TILES, named_cluster
from playground.language import words_in, write_step
from playground.scripts.files import Scenario, tiles_in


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

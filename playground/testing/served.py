"""What is behind the fixtures `served_cluster` and `served_cluster_factory`: a cluster with ports, which is checked at
teardown."""

import warnings
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager
from typing import Any

import pytest

from playground.checks import Evidence
from playground.debugger.saved_runs import how_to_replay
from playground.io import BadInput, mistakes_in
from playground.record import RunRecord
from playground.report import summary_lines
from playground.runner import evidence_of, with_evidence_verdict
from playground.serve import Served, serving, ways_out
from playground.testing.markers import beside

OPTIONS = ("nodes", "settings", "chaos", "seed", "real_timings", "may_fail", "allow")


class UntestedWarning(UserWarning):
    """A test has passed without a client, or without one of the faults that it asked for."""


def served_for(item: pytest.Item) -> Iterator[Served]:
    """Serve what the test's marker names."""
    marker = item.get_closest_marker("served_cluster")
    what, options = (marker.args, marker.kwargs) if marker else ((), {})
    cluster = [beside(item.path, argument) for argument in what]
    with _checked(cluster, options, item.config, f"the marker served_cluster of {item.name}", item.warn) as served:
        yield served


def factory_for(config: pytest.Config) -> Callable[..., AbstractContextManager[Served]]:
    """What serves a cluster for a `with` block, so that a user's fixture of any scope can hold one."""

    def serve(*what: object, **options: Any) -> AbstractContextManager[Served]:
        return _checked([*map(str, what)], options, config, "served_cluster_factory", warnings.warn)

    return serve


@contextmanager
def _checked(
    what: list[str], given: Mapping[str, Any], config: pytest.Config, where: str, warn: Callable[[Warning], None]
) -> Iterator[Served]:
    """Serve with the addresses in the environment. A test that calls `finish` itself takes over the verdict."""
    with ExitStack() as stack:
        try:
            served = stack.enter_context(serving(what, **_options(given, config)))
        except BadInput as mistake:
            raise pytest.fail.Exception(f"{where}: " + "\n".join(mistakes_in(mistake)), False) from None
        patch = stack.enter_context(pytest.MonkeyPatch.context())
        for name, value in served.environment().items():
            patch.setenv(name, value)
        yield served
        is_ours_to_check = served.result is None
        result = served.finish()
        result = with_evidence_verdict(result, _evidence(served, result, bool(given.get("chaos"))))
        if is_ours_to_check and result.verdict != "pass":
            failed = [f"{check.name}: {check.printable}" for check in result.checks if check.verdict != "pass"]
            remedies = ways_out(result.checks, served.run.session.spec, lambda name: f'may_fail=["{name}"]')
            lines = ("The served cluster failed its checks.", *failed, *summary_lines(result), *remedies)
            pytest.fail("\n".join((*lines, how_to_replay(served.run.recording, result))), pytrace=False)
        for sentence in _untested(served):
            warn(UntestedWarning(sentence))


def _evidence(served: Served, result: RunRecord, wants_faults: bool) -> Evidence | None:
    """None for a test that has left the cluster alone and asked for no faults, as under a fixture for all tests."""
    if not served.server.ports.accepted and not wants_faults:
        return None
    return evidence_of(served.run, result, wants_faults=wants_faults)


def _options(given: Mapping[str, Any], config: pytest.Config) -> dict[str, Any]:
    """The marker `simulated` says `allow`, and the marker `cluster` says `may_fail`. Raises BadInput."""
    if unknown := [option for option in given if option not in OPTIONS]:
        raise BadInput(f'unknown option "{unknown[0]}"; valid options: {", ".join(OPTIONS)}')
    if "allow" in given and "may_fail" in given:
        raise BadInput("allow is another name for may_fail; give only one of them")
    options = {"may_fail" if name == "allow" else name: value for name, value in given.items()}
    return options if config.option.chaos_seed is None else options | {"seed": config.option.chaos_seed}


def _untested(served: Served) -> Iterator[str]:
    """Why a pass says less than it seems to. A slow host is left out: with `-W error` it would fail tests by chance."""
    ports = served.server.ports
    if not ports.accepted:
        yield f"No client connected to the served cluster. Its addresses are in {', '.join(ports.variables())}."
    yield from served.server.in_vain

"""Runs a test that has Hypothesis's `@given`, with a fresh cluster and fresh checks for each example.

Hypothesis lets a plugin replace `test.hypothesis.inner_test`, which it calls once for each example. It is imported only
for such a test, because the playground does not depend on it.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial, wraps
from typing import Any, NamedTuple

import pytest

from playground.testing.tracebacks import from_call_of
from playground.testing.trial import Trial

FIXTURE = "cluster"
SETTINGS = "_hypothesis_internal_use_settings"
"""Where a test has its `@settings`. There is no public way to amend them, so Hypothesis's own plugin does this too."""


class Example(NamedTuple):
    """The arguments of one call of a test, including its fixtures."""

    positional: tuple[object, ...]
    keywords: Mapping[str, object]


BODY = pytest.StashKey[Callable[..., Any]]()
"""The user's async function, from before pytest-trio has wrapped it."""
LAST_EXAMPLE = pytest.StashKey[Example]()
"""After a failure, this is the smallest example, because Hypothesis runs that one last."""


def is_property(item: pytest.Function) -> bool:
    """Whether the test has `@given`."""
    return hasattr(item.obj, "hypothesis")


def body_of(item: pytest.Function) -> Any:
    """The function that the user has written."""
    return item.obj.hypothesis.inner_test if is_property(item) else item.obj


def prepare(item: pytest.Function) -> None:
    """Turn off those features of Hypothesis that do not suit a cluster. Call it before the test is called."""
    from hypothesis import HealthCheck, Phase, settings

    item.stash.setdefault(BODY, body_of(item))
    fixtures = {name: definitions[-1] for name, definitions in item._fixtureinfo.name2fixturedefs.items()}
    for name, fixture in fixtures.items():
        if FIXTURE in fixture.argnames and name != FIXTURE:
            remedy = "make it a function that the test calls"
            pytest.fail(f"each example gets a new cluster, so the fixture `{name}` cannot use it; {remedy}", False)
    test = item.function
    given: settings = getattr(test, SETTINGS, settings())
    suppressed = list(given.suppress_health_check)
    others = (fixtures[name] for name in item._fixtureinfo.argnames if name in fixtures and name != FIXTURE)
    parameters = item.callspec.params if hasattr(item, "callspec") else {}
    # Any other fixture is still shared by all examples, so the warning about that stays.
    if all(fixture.scope != "function" or fixture.argname in (*parameters, "chaos_seed") for fixture in others):
        suppressed.append(HealthCheck.function_scoped_fixture)
    # The usual deadline is 200 ms of real time, which a simulation meets or misses with the load of the computer.
    deadline = None if given.deadline == settings().deadline else given.deadline
    # The phase `explain` traces every line of the simulator, and then lists some of them as the cause.
    phases = [phase for phase in given.phases if phase is not Phase.explain]
    setattr(test, SETTINGS, settings(given, suppress_health_check=suppressed, deadline=deadline, phases=phases))


def try_examples(item: pytest.Function, fixtures: Mapping[str, object], new_trial: Callable[[], Trial]) -> None:
    """Let Hypothesis search. Raises what the smallest failing example raises."""
    __tracebackhide__ = True
    body = item.stash[BODY]

    @wraps(body)
    def run_example(*positional: object, **keywords: object) -> None:
        __tracebackhide__ = True
        item.stash[LAST_EXAMPLE] = Example(positional, keywords)
        _run(body, item.stash[LAST_EXAMPLE], new_trial())

    item.obj.hypothesis.inner_test = run_example
    try:
        item.obj(**fixtures)
    except BaseException as error:
        raise from_call_of(body, error) from error.__cause__
    finally:
        item.obj.hypothesis.inner_test = body


def repeat_last_example(item: pytest.Function, fixtures: Mapping[str, object], trial: Trial) -> None:
    """Run only the example that has failed, as for shrinking its faults. The `trial` tells how that has ended."""
    from hypothesis import HealthCheck, Phase, given, settings, strategies

    body = item.obj.hypothesis.inner_test = item.stash[BODY]
    last = item.stash[LAST_EXAMPLE]

    # It is a property with a single input, because `assume` and `note` work only inside one.
    @settings(
        max_examples=1, phases=[Phase.generate], database=None, deadline=None, suppress_health_check=[*HealthCheck]
    )
    @given(strategies.none())
    def once(_: None) -> None:
        with suppress(Exception, pytest.fail.Exception):
            _run(body, Example(last.positional, {**last.keywords, **fixtures}), trial)

    once()


def _run(body: Callable[..., Any], example: Example, trial: Trial) -> None:
    __tracebackhide__ = True
    trial.run(partial(body, *example.positional, **{**example.keywords, FIXTURE: trial.cluster}))

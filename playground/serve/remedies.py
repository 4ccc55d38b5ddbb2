"""What a user can do about a check that real clients have made fail: change the program, or allow the failure."""

from collections.abc import Callable, Iterator

from playground.checks import CheckResult
from playground.model import Spec
from playground.system_api import system_of


def remedy_for(check: CheckResult, spec: Spec) -> str:
    """The change of a client that prevents the failure; empty if none is known."""
    systems = (system_of(service.kind) for service in spec.services if service.name == check.service)
    adapters = (system.load_adapter() for system in systems if system.adapter)
    return next((adapter.remedies.get(check.name.rpartition(":")[2], "") for adapter in adapters), "")


def ways_out(checks: tuple[CheckResult, ...], spec: Spec, allowing: Callable[[str], str]) -> Iterator[str]:
    """A line for each failed check that a client may cause. `allowing` writes the option for the name of a check."""
    for check in checks:
        if check.verdict == "fail" and (remedy := remedy_for(check, spec)):
            yield f"To prevent {check.name}, {remedy}. If your program tolerates it, add {allowing(check.name)}."

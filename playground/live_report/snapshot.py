"""The whole record of a run on the screen, with the verdict of its live checks. Nothing is simulated for it."""

from collections.abc import Iterator

from msgspec.structs import replace

from playground.checks import CheckResult
from playground.config import cluster_line, short_timeouts
from playground.language import checks_of
from playground.live_report.so_far import record_so_far
from playground.meters import LiveRecorder, leaders_of, unserved
from playground.record import RunRecord, Stats
from playground.runner import account_of, client_warnings, expected, is_fault, is_simulated, sections_of, setup_of
from playground.scripts.files import Scenario
from playground.scripts.steps import Script
from playground.system_api import system_of

NOT_CHECKED = "The final checks have not run, so the verdict is that of the dashboard's live checks."
ONLY_TOTALS = "The session was too long for a timeline, so this report has only its totals."
UNNAMED_CHECK = "live-check"
"""Stands for the check of a violation that a plug-in's watcher reports only as a sentence."""


def failed_live_checks(recorder: LiveRecorder, may_fail: tuple[str, ...]) -> tuple[CheckResult, ...]:
    """Return the checks that the watchers have seen fail, under the names that the final checks have."""
    failed: dict[str, CheckResult] = {}
    for check in _violated(recorder):
        is_excused = check.name in may_fail or all(finding.weakness for finding in check.violations)
        failed.setdefault(check.name, expected(check, (), (check.name,) if is_excused else ()))
    return tuple(failed.values())


def _violated(recorder: LiveRecorder) -> Iterator[CheckResult]:
    spec = recorder.session.spec
    names = checks_of(spec)
    for service, watcher in zip(spec.services, recorder.watchers, strict=True):
        for violation in watcher.violations:
            check = getattr(violation, "result", CheckResult(UNNAMED_CHECK, "fail", str(violation)))
            name = check.name if check.name in names else f"{service.name}:{check.name}"
            yield replace(check, name=name, service=service.name, rule=f"{system_of(service.kind).name}.{check.name}")


def whole_record(
    recorder: LiveRecorder, checks: tuple[CheckResult, ...], stats: Stats, digest: str, most_requests: int
) -> RunRecord:
    """Return what the report of a replay would have, apart from the results of the final checks.

    Beyond `most_requests`, it has the totals but no timeline. That would take long to build, and its counts would be
    wrong once the meters have dropped old requests.
    """
    session = recorder.session
    spec = session.spec
    world = session.world
    scenario = Scenario.of_spec(spec)
    ended = stats.operations_ok + stats.operations_refused + stats.operations_unknown
    result = RunRecord(
        scenario=scenario.name,
        seed=session.seed,
        verdict="pass" if all(check.verdict == "pass" for check in checks) else "fail",
        digest=digest,
        turns=world.turns,
        messages=world.messages,
        virtual_time=world.now,
        checks=checks,
        stats=stats,
        leaders=leaders_of(session),
        sections=sections_of(session),
        files=session.remarks(),
        warnings=(NOT_CHECKED, *session.remarks(warnings=True), *client_warnings(session)),
        faults=tuple(command for command in session.interventions if is_fault(command)),
        requests=tuple(command for command in session.interventions if not is_fault(command)),
        is_idle=not (ended or stats.operations_under_way),
        short_timeouts=short_timeouts(spec),
        cluster_line=cluster_line(spec, scenario.cluster),
        setup=setup_of(scenario, world.names),
    )
    if not is_simulated(spec):  # The meters miss many requests of programs and real clients.
        return result

    if not recorder.has_all_requests(most_requests):
        result = replace(result, figures=recorder.totals(), warnings=(*result.warnings, ONLY_TOTALS))
    else:
        measured = record_so_far(recorder, [service.name for service in spec.services])
        result = replace(result, figures=measured.figures, overview=measured.overview)
    no_steps = Script(session, (), scenario.where, ())
    account = account_of(scenario, no_steps, recorder.given_commands(), world.now)
    in_vain = 0 if stats.operations_ok else unserved(result.figures.values(), (), world.now)
    return replace(result, account=account, unserved=in_vain)

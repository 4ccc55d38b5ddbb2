"""The verdict and the report of a run that a program or a test has driven."""

from __future__ import annotations

from html import escape
from io import StringIO
from typing import Any

from msgspec.structs import replace

from playground.io import BadInput
from playground.record import STEPS, RunRecord
from playground.runner import Run
from playground.text import Paragraph


class ChecksFailed(AssertionError):
    """Raised at the end of a test, or of an `open_cluster(checks=True)` block, if the listed `checks` fail."""

    checks: tuple[str, ...] = ()


class HtmlReport(str):
    """The source of a web page. A notebook shows the page."""

    def _repr_html_(self) -> str:
        # Without the frame, the page's styles would change the whole notebook.
        return f'<iframe sandbox srcdoc="{escape(self)}" style="width: 100%; height: 40rem; border: 0"></iframe>'


def require_checks(running: Run) -> None:
    """Raise ChecksFailed unless all checks pass in a run that has ended."""
    __tracebackhide__ = True
    result = running.result()
    if failed := [check for check in result.checks if check.verdict != "pass"]:
        lines = [f"{check.name}: {check.printable}" for check in failed]
        lines += (line for finding in result.by_design if not finding.is_accepted for line in finding.lines())
        error = ChecksFailed("\n".join(lines))
        error.checks = tuple(check.name for check in failed)
        raise error


def report_text(running: Run, verbose: bool) -> str:
    """What `playground run` would write into a file."""
    from rich.console import Console  # Most tests ask for no report, and these imports take time.

    from playground.report import print_report
    from playground.text import PLAIN

    text = StringIO()
    console = Console(file=text, width=PLAIN, force_terminal=False, force_jupyter=False, color_system=None)
    print_report(running.with_overview(_result(running)), 0, console, verbose)
    return text.getvalue().rstrip()


def report_markdown(running: Run) -> str:
    """Return what `playground run --markdown` would write."""
    from playground.report import report_of, run_document
    from playground.text import as_markdown

    report = report_of(running.with_overview(_result(running)))
    return as_markdown([run_document(report, is_full=True, repeat=_how_to_repeat(running))])


def report_data(running: Run) -> dict[str, Any]:
    """Return what `playground run --json` would write into its field `report`."""
    from playground.report import report_facts, report_of

    result = running.with_overview(_result(running))
    return report_facts(report_of(replace(result, background=())))


def report_page(running: Run) -> HtmlReport:
    """What `playground run --html` would write. Raises BadInput if the run cannot be played again."""
    from playground.export import chapter, render_report_page

    if has_sockets(running):
        raise BadInput("a page is drawn from a replay, which would lack what your sockets have sent; use `report`")
    return HtmlReport(render_report_page([chapter(running, _result(running), repeat=_how_to_repeat(running))]).decode())


def _how_to_repeat(running: Run) -> Paragraph:
    return Paragraph(f"To repeat the run, start your code again with the seed {running.seed}.")


def has_sockets(running: Run) -> bool:
    """Whether tasks use the simulated network. A recording lacks what they send."""
    session = running.session
    return any(session.system(service.name).user_code.has_sockets for service in session.spec.services)


def _result(running: Run) -> RunRecord:
    """The code's own assertions take the place of steps. Some checks can decide only after the final healing."""
    result = running.result()
    checks = tuple(check for check in result.checks if check.name != STEPS)
    if running.has_ended:
        return replace(result, checks=checks, title="the whole run")
    decided = tuple(check for check in checks if check.verdict != "unknown")
    result = replace(result, checks=decided, title="the run so far, without checks that are undecided")
    return replace(result, verdict=result.outcome)

"""What `playground run` does with the output of Kafka's tools: it reports what each single failure stops."""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from playground.checks import EXIT_CODES
from playground.cli.handlers.run_options import Options, reject_single_run_options
from playground.io import BadInput, Output, as_argument, prints_report, say, visible
from playground.report import Case, Suite, annotate, as_junit_xml
from playground.scripts.files import assess_output
from playground.text import Report, as_markdown, print_document

if TYPE_CHECKING:
    from playground.cli.handlers.compare import Request

ONE_RUN = "--set 'fault=kill BROKER'"


class RealCluster:
    """The plan for one such file, which is assessed immediately. Raises BadInput for the file and for the options."""

    def __init__(
        self,
        argument: str,
        text: str,
        options: Options,
        profile: str | None,
        settings: Sequence[str],
        request: Request | None,
    ) -> None:
        is_piped = argument == "-"
        self._where = "standard input" if is_piped else visible(argument)
        self._name = "stdin" if is_piped else visible(Path(argument).name)
        self._argument = as_argument(argument) if Path(argument).is_file() else ""  # A pipe cannot be read again.
        is_compared = request is not None and any(request._replace(each_fault=False))
        if profile or settings or is_compared or options.seed is not None:
            raise BadInput(
                f"{self._where} describes a Kafka cluster, whose verdict takes no settings, seeds or random faults. "
                f"Append server.properties to it, or simulate one failure with {ONE_RUN}."
            )
        reject_single_run_options(options, ONE_RUN)

        started_at = time.perf_counter()
        self._assessed = assess_output(text, self._where)
        self._seconds = time.perf_counter() - started_at

    def announce_cost(self) -> None:
        """Announce nothing, because the work is done."""

    def execute(self, options: Options, outputs: Mapping[str, Output]) -> int:
        """Print the report, write its files, and return the exit code."""
        assessed = self._assessed
        if not prints_report(outputs):
            print_document(assessed.document(self._name, self._argument, options.verbose), Report())

        suite = self._suite()
        for case in suite.cases:
            annotate(self._name, self._where, case, say)
        if output := outputs.get("--json"):
            output.write(assessed.json(self._name) + b"\n")
        if output := outputs.get("--junit"):
            output.write(as_junit_xml([suite]))
        if output := outputs.get("--markdown"):
            output.write(as_markdown([assessed.document(self._name, self._argument, is_full=True)]).encode())
        if output := outputs.get("--html"):
            from playground.export import document_page  # Jinja is slow to import.

            document = assessed.document(self._name, self._argument, is_full=True)
            output.write(document_page(document, self._name, assessed.outcome))
        return EXIT_CODES[assessed.outcome]

    def _suite(self) -> Suite:
        repeat = f"playground run {self._argument or '-'}"
        cases = [Case(*case, repeat) for case in self._assessed.cases()]
        verdicts = [case.verdict for case in cases]
        name = self._argument or self._name
        return Suite(name, len(cases), verdicts.count("fail"), verdicts.count("unknown"), self._seconds, cases)

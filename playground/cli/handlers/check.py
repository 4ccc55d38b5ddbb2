"""The command `playground check`: reads a history and words the verdict.

The checkers never read the wall clock. This module does, and only for --time.
"""

from __future__ import annotations

import math
import sys
import time
from collections import Counter
from collections.abc import Callable
from contextlib import nullcontext, suppress
from typing import TYPE_CHECKING, Any

import msgspec
from msgspec.structs import replace

from playground.checks import (
    ALIASES,
    EDN,
    ETCD_LOG,
    JSON_LINES,
    LOG,
    REBALANCES,
    WORST_FIRST,
    BadLine,
    History,
    HistoryResult,
    Holds,
    Operation,
    Proof,
    StoreFacts,
    Terms,
    as_verdict,
    check_operations,
    describe_operation,
    guess,
    history_in,
    level_named,
    model_named,
    never,
    own_model,
    read_history,
    stated_beside,
    weaker,
    worst,
    write_lines,
)
from playground.checks.histories import edn
from playground.io import (
    BadInput,
    Output,
    brief,
    opened,
    outputs,
    prints_report,
    say,
    say_json,
    showing_progress,
    standard_input,
    tell,
    tick,
    visible,
    without_collector,
)

if TYPE_CHECKING:
    from playground.checks import OwnModel

VERDICTS: dict[Holds, tuple[int, str]] = {
    holds: (code, as_verdict(holds)) for holds, code in zip(WORST_FIRST, (1, 3, 0), strict=True)
}
"""Exit code and word for each verdict, the worst first."""


class Options(msgspec.Struct, frozen=True):
    """The options of `playground check`, as they were typed. Raises BadInput if they cannot be used."""

    model: str | None = None
    service: str | None = None
    timeout: float | None = None
    json: bool = False
    quiet: bool = False
    initial: str | None = None
    keys: tuple[str, ...] = ()
    fail_fast: bool = False
    consistency: str | None = None
    assume: tuple[str, ...] = ()
    ignore_nil_reads: bool = False
    ignore_write_results: bool = False
    order: str | None = None
    total_amount: int | None = None
    allow_negative_balances: bool = False

    def __post_init__(self) -> None:
        if self.timeout is not None and not self.timeout > 0:
            raise BadInput(f"A timeout must be more than 0 seconds, not {self.timeout:g}.")
        if self.model is not None and own_model(self.model) is None:
            model_named(self.model)


class FileVerdict(msgspec.Struct, frozen=True):
    """The result for each service in one file."""

    name: str
    format: str
    results: dict[str, HistoryResult]

    @property
    def holds(self) -> Holds:
        """The worst of the verdicts."""
        return worst(result.holds for result in self.results.values())

    def text(self, options: Options) -> str:
        """What the command prints."""
        if options.json:
            return self._json()
        texts = {
            service: result.headline if options.quiet else result.text() for service, result in self.results.items()
        }
        if len(texts) == 1:
            return texts.popitem()[1]
        return "\n".join(f"{visible(service) or 'no service'}: {text}" for service, text in texts.items())

    def _json(self) -> str:
        """The result of a single service, or an object with the results of several by name."""
        answers = {service: _answer(result) for service, result in self.results.items()}
        head = {"history": self.name, "format": self.format, "verdict": as_verdict(self.holds)}
        return msgspec.json.encode(
            head | (answers.popitem()[1] if len(answers) == 1 else {"services": answers})
        ).decode()


@showing_progress("Checking")
def check_files(files: tuple[str, ...], svg: str | None, html: str | None, force: bool, **typed: Any) -> int:
    """Print the verdict on each file, and write the pictures. Returns the exit code."""
    options = Options(**typed)
    several = len(files) > 1
    pictures = outputs({"--svg": svg, "--html": html}, force, files, printed="--json" if options.json else "")
    is_quiet = prints_report(pictures)
    verdicts: Counter[Holds] = Counter()
    kept = []
    unread = 0
    for path in files:
        try:
            checked = check_file(path, replace(options, quiet=False) if pictures else options)
        except BadInput as error:
            if not several:
                raise
            tell(f"playground: {visible(str(error))}")
            unread += 1
            continue
        text = checked.text(options)
        if options.json:
            say_json(text)
        elif not is_quiet:
            say(f"{checked.name}: {text}" + ("\n" if "\n" in text else "") if several else text)
        verdicts[checked.holds] += 1
        kept += [checked] if pictures else []
        if options.fail_fast and checked.holds is False:
            break
    if several and not options.json and not is_quiet:
        counts = {
            "valid": verdicts[True],
            "not valid": verdicts[False],
            "unknown": verdicts[None],
            "unreadable": unread,
        }
        say(f"Of {len(files)} histories: {', '.join(f'{count} {word}' for word, count in counts.items() if count)}.")
    if kept:
        _draw(kept, pictures)
    return 2 if unread else VERDICTS[worst(verdicts)][0]


def _draw(files: list[FileVerdict], pictures: dict[str, Output]) -> None:
    from playground.checks import results_html, results_svg

    named = [(f"{file.name} {service}".strip(), result) for file in files for service, result in file.results.items()]
    for option, output in pictures.items():
        output.write((results_svg if option == "--svg" else results_html)(named).encode())


@without_collector()
def check_file(path: str, options: Options) -> FileVerdict:
    """Check each service in the history at `path`, which may be the folder of a run; `-` is standard input.

    Raises BadInput for a file that cannot be read, is empty, or is not a history of the model.
    """
    given = path
    path = path if path == "-" else history_in(path)
    name = "standard input" if path == "-" else visible(path)
    own = own_model(options.model)  # Only the option can name a file to run; a workload that a history states cannot.
    try:
        with nullcontext(standard_input()) if path == "-" else opened(path) as source:
            history = read_history(source, name, options.service, options.order, verbatim=own is not None)
        if not history.services and (not history.format or options.service is not None):
            of = f' of the service "{visible(options.service)}"' if options.service is not None else ""
            raise BadInput(f"{name} has no operations{of}.")
        if path != "-" and history.stated == StoreFacts(history.stated.source):
            history.stated = stated_beside(path)
        if path != given:
            history.notes.insert(0, f"The history is {name}.")
        return FileVerdict(name, history.format, _results(history, options, own))
    except BadLine as error:
        raise BadInput(f"{name}, {error}") from None
    except RecursionError:
        raise BadInput(f"{name} has a value that is nested too deeply.") from None


def _results(history: History, options: Options, own: OwnModel | None) -> dict[str, HistoryResult]:
    initial = msgspec.UNSET if options.initial is None else _typed_value(options.initial)
    assumed = tuple(name for option in options.assume for name in option.split(","))
    steps = None if options.timeout is None else math.inf
    terms = Terms(
        initial=initial,
        is_from_jepsen=history.format != JSON_LINES and history.stated.workload != "lin-kv",
        ignore_nil_reads=options.ignore_nil_reads,
        consistency=options.consistency,
        assume=assumed,
        expired=deadline(options.timeout),
        steps=steps,
        fail_fast=options.fail_fast or options.quiet,
        explain=not options.quiet,
        total_amount=options.total_amount,
        allow_negative_balances=options.allow_negative_balances,
        ignore_write_results=options.ignore_write_results,
        doubts_refusals=history.format == ETCD_LOG,
        lacks_marks=history.format in (LOG, ETCD_LOG),
    )
    keys = tuple(key.removeprefix(":") if history.format in (EDN, LOG, ETCD_LOG) else key for key in options.keys)
    guessed = "; the model is guessed from the operations" if not (options.model or history.stated.workload) else ""
    notes = [f"Read as {history.format}{guessed}."] if history.format != JSON_LINES else []
    results: dict[str, HistoryResult] = {}
    services = history.services or {"": []}
    if keys:  # Services that have none of the keys are left out, unless that is true of all.
        having = (
            name for name, found in services.items() if any(edn.key_text(operation.key) in keys for operation in found)
        )
        services = {name: services[name] for name in having} or services
    for service, operations in services.items():
        try:
            result = _check_as_stated(operations, own or options.model, terms, keys, history.stated)
        except BadLine as error:
            if len(history.services) > 1:
                error.args = (
                    f'{error} With --service NAME, only that service is checked, and not "{brief(service)}".',
                )
            raise
        result.notes[:0] = [] if results else notes + history.notes
        results[service] = result
        if result.holds is False and options.fail_fast:
            break
    return results


def _check_as_stated(
    operations: list[Operation], model: str | OwnModel | None, terms: Terms, keys: tuple[str, ...], stated: StoreFacts
) -> HistoryResult:
    """Check by what the run states about its test, as far as no option says otherwise."""
    if not isinstance(model, str | None) or stated == StoreFacts(stated.source):
        return check_operations(operations, model, terms, keys)
    taken = [f"the workload {stated.workload}"] if model is None and stated.workload else []
    if model is None or model == ALIASES.get(stated.workload or ""):
        model = stated.workload
    name = model_named(model) if model else guess(operations)
    if name == "kafka" and stated.subscribes:
        terms = replace(terms, assume=(*terms.assume, REBALANCES))
        taken.append("that consumers subscribe")
    if name == "bank":
        terms = replace(terms, accounts=stated.accounts)
        if stated.negative_balances:
            terms = replace(terms, allow_negative_balances=True)
            taken.append("that balances may be negative")
        if terms.total_amount is None and stated.total_amount is not None:
            terms = replace(terms, total_amount=stated.total_amount)
            taken.append(f"the total {stated.total_amount}")
    levels = [terms.consistency]
    if name in ("list-append", "rw-register") and not terms.consistency and stated.consistency:
        named = list(map(level_named, stated.consistency))
        levels = [level for level in named if not any(level in weaker(other) for other in named)]
        taken.append(f"the consistency {' and '.join(stated.consistency)}")
    results = [
        check_operations(operations[:] if levels[1:] else operations, model, replace(terms, consistency=level), keys)
        for level in levels
    ]
    result = min(results, key=lambda candidate: WORST_FIRST.index(candidate.holds))
    result.notes[:0] = [f"Taken from {stated.source}: {', '.join(taken)}."] if taken else []
    return result


def _typed_value(text: str) -> Any:
    """A value in JSON or EDN. Any other text is a string."""
    with suppress(*edn.UNREADABLE):
        return msgspec.json.decode(visible(text))
    with suppress(ValueError):
        (value,) = edn.values(visible(text))
        return value
    return visible(text)


def deadline(timeout: float | None) -> Callable[[], bool]:
    """Returns a function that says whether `timeout` seconds have passed since this call; None is no limit.

    Calling it also keeps the progress on a terminal up to date.
    """
    if timeout is None and not sys.stderr.isatty():  # The checkers have a faster path for `never`.
        return never
    end = math.inf if timeout is None else time.monotonic() + timeout

    def has_expired() -> bool:
        tick()
        return time.monotonic() >= end

    return has_expired


def _answer(result: HistoryResult) -> dict[str, Any]:
    proofs = [_proof(proof) for proof in result.proofs]
    return {
        "model": result.model,
        "verdict": as_verdict(result.holds),
        "operations": len(result.history),
        "keys": result.keys,
        "headline": result.headline,
        "notes": result.notes,
        "guess": result.guess
        and {"assumed": result.guess.clause, "verdict_without": as_verdict(result.guess.otherwise)},
        "vacuous": result.vacuous or None,
        "anomalies": [proof.anomaly for proof in result.proofs],
        **result.facts,
        "witness": proofs[0] | result.facts.get("witness", {}) if proofs else None,
        "other_witnesses": proofs[1:],
    }


def _proof(proof: Proof) -> dict[str, Any]:
    lines = [line for operation in proof.operations for line in (operation.began, operation.ended) if line is not None]
    history = [msgspec.Raw(line.encode()) for line in write_lines(proof.operations)]
    cycle = [{"line": operation.began, "edge": kind} for operation, kind in proof.cycle]
    return {
        "anomaly": proof.anomaly,
        "explanation": [proof.sentence, *proof.reasons],
        "key": proof.culprit.key,
        "lines": lines,
        "history": history,
        "cannot_be_placed": {"line": proof.culprit.began, "operation": describe_operation(proof.culprit)},
        "cycle": cycle,
    }

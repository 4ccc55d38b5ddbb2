"""Decides from the dry run whether files are the programs' output, so that `durable-output` applies to them.

Record ids also appear in logs, checkpoints and temporary files, which a correct program need not sync. So a file
counts as output only if it is not a log, the files received every record, and the program kept them.
"""

import re
from collections.abc import Iterable
from glob import escape

from playground.io import BadInput, as_argument, brief
from playground.usercode.hosts.program import (
    AT_LEAST_ONCE,
    DURABLE_OUTPUT,
    LineReader,
    OutputFile,
    PromiseSettings,
    input_records_in,
    mentions,
)
from playground.usercode.testing.plan import Choice, Plan
from playground.usercode.testing.programs.observations import NodeIo, ProgramObservations
from playground.usercode.testing.programs.setup import BURSTS, Setup

TOPIC = "output"
FEWEST_RECORDS = 3
"""Fewer ids in a file could be a coincidence."""
SMALLEST_RECORD = 4
"""A file with fewer bytes per record is a checkpoint."""
WORD = re.compile(rb"[A-Za-z]{3,}")
LARGEST_BURST = max(BURSTS)
ACKNOWLEDGEMENT = re.compile(rb"\r\n(LREM|SREM|ZREM|HDEL|XACK|XDEL)\r\n", re.IGNORECASE)
"""Redis commands that name a job only to remove it from a queue."""


def checking_output(plan: Plan, seen: ProgramObservations) -> Plan:
    """Return the plan with the check `durable-output`, if it applies. Raises BadInput for a useless `--output-file`."""
    setup = plan.setup
    globs = setup.promises.get("output_files", ())
    if not globs and {AT_LEAST_ONCE, DURABLE_OUTPUT} & {*setup.allow}:
        return plan
    processed = _processed_records(setup, seen, is_requested=bool(globs))
    handled = processed or _received_records(setup, seen)
    outputs: dict[str, list[OutputFile]] = {}
    ignored: list[OutputFile] = []
    for node, records in handled.items():
        io = seen.io[node]
        files = [file._replace(known_records=records) for file in io.files]
        naming = [file for file in files if any(map(file.has_contained, records))]
        chosen = [file for file in naming if file.matches(globs)] if globs else _guess_output(naming, records, io)
        ignored += [file for file in naming if file not in chosen]
        if chosen:
            outputs[node] = chosen
    if not outputs:
        return _without_output(plan, ignored)

    commands = setup.program_nodes()
    writers = [commands.get(node) for node in outputs]
    output_nodes = [node for node in seen.programs if commands.get(node) in writers]  # Includes standbys.
    log_files = () if globs else _rotated_names(ignored, outputs.values())
    rotates_output = any(_deleted(files, handled[node]) for node, files in outputs.items())
    plan = plan.demanding(
        output_files=globs or ("*",),
        output_nodes=output_nodes,
        log_files=log_files,
        rotates_output=rotates_output,
        silent_output=not processed,
    )
    largest = max(next(iter(outputs.values())), key=lambda file: len(file.content))
    example = brief(largest.path, 100)
    reason = "the dry run wrote the records to files"
    what = f"every processed record must be stored durably in an output file, such as {example}"
    flag = f"--output-file GLOB, or --allow {DURABLE_OUTPUT}"
    choice = Choice(TOPIC, reason, what, flag, is_announced=True, suspect_in="restart", checks=(DURABLE_OUTPUT,))
    return plan.choosing(choice)


def _without_output(plan: Plan, ignored: list[OutputFile]) -> Plan:
    """Report the files that contain record ids but are not checked."""
    if globs := plan.setup.promises.get("output_files"):
        problem = f'--output-file "{brief(globs[0])}" matches no file to which the dry run wrote a processed record'
        if ignored:
            raise BadInput(f"{problem}; records were written to {brief(ignored[-1].path, 100)}")
        raise BadInput(f"{problem}; write each record's id to the file, and identify records with --processed PATTERN")
    if not ignored:
        return plan
    path = brief(ignored[-1].path, 100)
    reason = f"{path} appears to be a log or a working file"
    flag = f"--output-file {as_argument(path)}"
    return plan.choosing(Choice(TOPIC, reason, "its durability was not checked", flag, narrows=True))


def _processed_records(setup: Setup, seen: ProgramObservations, is_requested: bool) -> dict[str, list[str]]:
    """Return the records that each node reported as processed, in order. It is empty if no loss is checked."""
    if not is_requested and not seen.states(setup, "acknowledged", "input"):
        return {}
    reader = LineReader(PromiseSettings(processed=setup.promises.get("processed", "")))
    found: dict[str, list[str]] = {}
    for line in seen.lines:
        for statement in reader.read(line.text):
            if statement.kind == "processed" and line.node in seen.io:
                names = input_records_in(statement.subject.encode(errors="replace")) if setup.input else []
                found.setdefault(line.node, []).extend(names or [statement.subject])
    return found


def _received_records(setup: Setup, seen: ProgramObservations) -> dict[str, list[str]]:
    """Return the input records that each node fetched, for programs that print nothing about their work."""
    if not setup.input or seen.ended:  # A program that exits may have fetched more than it consumed.
        return {}
    return {node: input_records_in(b"\n".join(io.received)) for node, io in seen.io.items()}


def _guess_output(files: list[OutputFile], records: list[str], io: NodeIo) -> list[OutputFile]:
    """Select the files that are one node's output, from those that have contained record ids."""
    records = list(dict.fromkeys(records))
    files = [file for file in files if file.is_synced or not _is_log(file, records, io)]
    if _may_be_row_numbers(records):
        files = [file for file in files if file.database is None]
    if not any(file.is_synced for file in files) and _is_stored_elsewhere(records, io):
        return []
    written = _written(files, records)
    # The last batch may still be in memory, and partitions may be consumed out of order. Other gaps mean a filter.
    earlier = records[: max(FEWEST_RECORDS, len(written) - LARGEST_BURST)]
    if len(written) < FEWEST_RECORDS or not set(earlier) <= set(written):
        return []
    deleted = _deleted(files, written)
    return [] if deleted and not _is_rotation(files, written, deleted) else files


def _may_be_row_numbers(records: list[str]) -> bool:
    """Return whether the ids are such small integers that a database's row numbers or counters would match them."""
    return all(map(str.isdecimal, records)) and any(float(record) <= len(records) for record in records)


def _is_log(file: OutputFile, records: list[str], io: NodeIo) -> bool:
    """Return whether a logging library wrote the file, or it is a `.log` file of messages instead of payloads."""
    if file.number in io.log_files:
        return True
    if not file.matches(["*.log", "*.log.*", "log.txt"]):
        return False
    has_json = any(mentions(file.written, f'"{record}"') for record in records)
    received = b"\n".join(io.received)
    has_own_words = any(word not in received for word in set(WORD.findall(file.written)))
    return has_own_words and not has_json


def _is_stored_elsewhere(records: list[str], io: NodeIo) -> bool:
    """Return whether the real output may be on a server, or in a synced file whose format hides the ids."""
    if any(file.is_synced and len(file.content) > SMALLEST_RECORD * len(records) for file in io.files):
        return True
    sent = b"\n".join(data for data in io.sent if not ACKNOWLEDGEMENT.search(data))
    forwarded = [record for record in records if mentions(sent, record)]
    return 2 * len(forwarded) > len(records)


def _written(files: list[OutputFile], records: list[str]) -> list[str]:
    return [record for record in records if any(file.has_contained(record) for file in files)]


def _deleted(files: list[OutputFile], records: list[str]) -> list[str]:
    written = _written(files, records)
    return [record for record in written if not any(file.contains(record) for file in files)]


def _is_rotation(files: list[OutputFile], written: list[str], deleted: list[str]) -> bool:
    """Distinguish a rotated archive from a spool or a checkpoint, which keep few records or rewrite them."""
    lines = b"\n".join(file.written for file in files).splitlines()
    is_rewritten = sum(mentions(line, deleted[0]) for line in lines) > 1
    return len(written) - len(deleted) > LARGEST_BURST and not is_rewritten


def _rotated_names(logs: list[OutputFile], outputs: Iterable[list[OutputFile]]) -> list[str]:
    """Return patterns for the log files that also match after a rotation, but match no output file."""
    patterns = [re.sub(r"[0-9]+", "*", escape(file.path)) + "*" for file in logs]
    for files in outputs:
        patterns = [pattern for pattern in patterns if not any(file.matches([pattern]) for file in files)]
    return list(dict.fromkeys(patterns))

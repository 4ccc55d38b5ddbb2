"""The check `durable-output`: a record that a program has processed must survive the program's death in a file.

A running program may keep records in memory for as long as it likes, provided that it has not committed them. So a
record is missing only if the process that handled it has ended, no running process has handled it again, and no file
contains it. A record that the program itself has deleted, as in a rotation, is not missing.
"""

import re
from collections import defaultdict

from playground.usercode.hosts.program.calls import Resized
from playground.usercode.hosts.program.checks.output_files import OutputFile, output_files, path_matches
from playground.usercode.hosts.program.checks.settings import PromiseSettings
from playground.usercode.hosts.program.checks.statements import Report
from playground.usercode.hosts.program.disk import Journal

INPUT_RECORD = re.compile(rb"record-[0-9]+")


def input_records_in(data: bytes) -> list[str]:
    """Return the ids of the generated input records in a server's response."""
    return [name.decode() for name in INPUT_RECORD.findall(data)]


class DurableOutput:
    """Tracks which records depend on the files of the output nodes."""

    def __init__(self, settings: PromiseSettings) -> None:
        self._settings = settings
        self._journals = defaultdict[str, list[Journal]](list)
        """One for each incarnation of a node."""
        self._followed: dict[str, int] = {}
        """How many changes of each node's current journal have been seen."""
        self._in_memory = defaultdict[str, dict[str, Report]](dict)
        """The records that each node's running process has handled."""
        self._orphans: dict[str, Report] = {}
        """The records whose process has ended."""
        self._unstored: list[str] = []
        """The orphans that were in no file when `_checked_changes` changes had been made."""
        self._checked_changes = -1
        self.recovered_at = 0
        """When an orphan or an old record was last handled (us). A slow consumer gets time while this advances."""

    @property
    def has_orphans(self) -> bool:
        return bool(self._orphans)

    @property
    def has_database(self) -> bool:
        """Whether an output file is a SQLite database."""
        current = (self._files(journals[-1]) for journals in self._journals.values())
        return any(file.database for files in current for file in files)

    def covers(self, node: str) -> bool:
        settings = self._settings
        return bool(settings.output_files) and (not settings.output_nodes or node in settings.output_nodes)

    def follow(self, node: str, journal: Journal) -> None:
        """Register the node's current journal. A reboot or a truncation may have destroyed stored records."""
        if journal not in self._journals[node]:
            self._journals[node].append(journal)
            self._followed[node] = 0
            self._invalidate()
        if any(isinstance(change, Resized) for change in journal.changes[self._followed[node] :]):
            self._invalidate()
        self._followed[node] = len(journal.changes)

    def handle(self, record: str, report: Report) -> None:
        """Register that the node's running process is responsible for this record."""
        handled = self._in_memory[report.node]
        if self.covers(report.node) and record not in handled:
            handled[record] = report
            if record in self._orphans:
                self.recovered_at = report.at

    def end(self, node: str) -> None:
        """Register that the node's process has ended, and lost its memory."""
        if handled := self._in_memory.pop(node, None):
            self._orphans |= handled
            self._invalidate()

    def missing(self) -> dict[str, Report]:
        """Return the records that are lost unless they are delivered again, each with its last handling."""
        running = self._in_memory.values()
        suspects = [record for record in self._unstored if not any(record in handled for handled in running)]
        changes = sum(len(journals[-1].changes) for journals in self._journals.values())
        if suspects and changes != self._checked_changes:
            self._checked_changes = changes
            self._unstored = self._without_stored(self._unstored)
        return {record: self._orphans[record] for record in suspects if record in self._unstored}

    def _invalidate(self) -> None:
        self._unstored = list(self._orphans)
        self._checked_changes = -1

    def _without_stored(self, records: list[str]) -> list[str]:
        """Drop the records that a file contains now, or that a program has deleted."""
        known = list(self._orphans)
        for handled in self._in_memory.values():
            known += handled
        for journals in self._journals.values():
            for journal in journals if records else ():
                files = [file._replace(known_records=known) for file in self._files(journal)]
                is_current = journal is journals[-1]
                records = [record for record in records if not _accounts_for(files, record, is_current)]
        return records

    def _files(self, journal: Journal) -> list[OutputFile]:
        settings = self._settings
        files = []
        for file in output_files(journal, settings.rotates_output):
            if self._is_output(file.path):
                files.append(file)
            elif any(map(self._is_output, file.paths)):  # Moving a file away counts as deleting it.
                files.append(file._replace(content=b""))
        return files

    def _is_output(self, path: str) -> bool:
        return path_matches(path, self._settings.output_files) and not path_matches(path, self._settings.log_files)


def _accounts_for(files: list[OutputFile], record: str, is_current: bool) -> bool:
    """Return whether one incarnation's files show that the record is stored, or was deleted on purpose."""
    if any(file.contains(record) for file in files):
        return is_current  # What an earlier incarnation left behind counts only if it has survived.
    return any(file.has_contained(record) for file in files)

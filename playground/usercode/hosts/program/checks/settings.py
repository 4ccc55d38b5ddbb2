"""The settings with which a scenario states promises for a program that cannot be changed."""

import re
import shlex
from typing import Literal

from algorithms.machine import Microseconds, Record
from playground.io import Table, brief
from playground.usercode.hosts.program.checks import DURABLE_OUTPUT, SAME_APPLIED
from playground.usercode.hosts.variables.names import AUTO, NOWHERE, read_hints
from playground.usercode.hosts.variables.safety import OF_LOGS, ONE_VOTE, Counting


class PromiseSettings(Record, frozen=True, kw_only=True):
    """A pattern is a regular expression that is searched in each line of output.

    In the patterns of records and locks, the group `id` names the record or the lock; without one, the first group or
    else the whole match does. `acknowledged` may have a group `key`, and `acquired` a group `token`.

    If the line of a new leader has no term, `leader` can also match an earlier line, whose group `next` is the term for
    which the program stands. If other programs print the line too, its group `leader` says who leads.
    """

    acknowledged: str = ""
    """Output pattern (a regular expression) that indicates a record was acknowledged and must therefore be
    processed.
    """
    input: tuple[str, ...] = ()
    """Input topics. Records that the scenario itself produces to these topics count as acknowledged."""
    processed: str = ""
    """Output pattern that indicates a record has been processed."""
    exactly_once: bool = False
    """Require that no record is processed more than once."""
    in_order: bool = False
    """Require that records with the same key are processed in the order in which they were acknowledged."""
    acquired: str = ""
    """Output pattern that indicates the program has acquired a lock. Requires `released`."""
    released: str = ""
    """Output pattern that indicates the program has released a lock. Requires `acquired`."""
    leader: str = ""
    """Output pattern that indicates the program is the leader for a term. The capture group `term`, or else the first
    group, must match the term.
    """
    never: tuple[str, ...] = ()
    """Output patterns that must never appear."""
    eventually: tuple[str, ...] = ()
    """Output patterns that must appear in every run."""
    sometimes: tuple[str, ...] = ()
    """Output patterns that must appear in at least one run."""
    progress: tuple[str, ...] = ()
    """Output patterns that must keep appearing, to show that the programs are making progress."""
    ends: tuple[str, ...] = ()
    """The nodes whose programs must run to completion."""
    run_time: Microseconds = 0
    """How long the programs in `ends` take to finish without faults. They are allowed this time in addition to
    `patience`.
    """
    lasting: Microseconds = 0
    """How long the programs must keep making progress after they have recovered from the faults. Unless it is 0,
    successful client requests must keep recurring too, and the default `patience` is at least this long and takes the
    programs' own timeouts into account.
    """
    long_every: int = 1
    """With a value of N, only every Nth seed (1, N + 1, ...) gets a long run, which has the fault-free final period of
    `lasting` and the long faults of the `peers` profile.
    """
    talking: Literal["", "some", "all"] = ""
    """Require that at least one (`some`) or each (`all`) of the programs that are not in `ends` keeps sending messages
    to another program or to a server.
    """
    patience: Microseconds = 0
    """How long the programs may take to recover after the last fault. With 0, it is slightly more than the longest
    timeout of their client libraries.
    """
    variables: str = ""
    """The class, module or global dict that holds a server's state, in the format of `--variables`. `auto` detects it,
    and `none` disables inspection.
    """
    consensus: bool = False
    """Check Raft's safety rules for leaders and votes against the server state that `variables` locates."""
    commit_index: Counting = ""
    """How the servers represent their commit index: as the `position` of the last committed entry in the log's list, or
    as the `length` of the committed prefix. If it is set, `consensus` also checks the logs.
    """
    rules: str = ""
    """A Python file of `@always` rules to check against the servers' variables. Use shell quoting if the path contains
    spaces.
    """
    applied: str = ""
    """Output pattern that indicates a log entry has been applied. The capture groups `index` and `value`, or else the
    first two groups, must match the entry's index and value.
    """
    guessed: tuple[Literal["acknowledged", "processed", "leader"], ...] = ()
    """The pattern settings that `playground test` has auto-detected. Error lines do not count as matches for these
    patterns, and warning lines count only for `leader`.
    """
    harmless: tuple[str, ...] = ()
    """Names to ignore when deciding whether an output line reports an error, such as a topic called
    `failed-payments`.
    """
    output_files: tuple[str, ...] = ()
    """Glob patterns of the files in which processed records must survive. Setting them enables `durable-output`."""
    log_files: tuple[str, ...] = ()
    """Glob patterns of the files to exclude from `output_files`."""
    output_nodes: tuple[str, ...] = ()
    """The nodes whose programs write the output files. By default, all nodes do."""
    rotates_output: bool = False
    """Whether a program may truncate an output file that survived a restart. It may always delete one."""
    silent_output: bool = False
    """Whether a fetched input record counts as processed for `durable-output`, because the programs print nothing."""

    @property
    def raft_checks(self) -> tuple[str, ...]:
        if not self.consensus:
            return ()
        return (ONE_VOTE, *OF_LOGS) if self.commit_index else (ONE_VOTE,)

    @property
    def requested_checks(self) -> tuple[str, ...]:
        """The checks of `ON_REQUEST` that these settings ask for."""
        checks = (SAME_APPLIED, *self.raft_checks) if self.applied else self.raft_checks
        return (*checks, DURABLE_OUTPUT) if self.output_files else checks

    @property
    def states_property(self) -> bool:
        """Whether they require anything of the programs in every run. Deadlocked programs may well keep `talking`."""
        of_output = (self.never, self.eventually, self.progress, self.leader, self.acquired, self.applied)
        of_records = (self.acknowledged, self.input, self.exactly_once, self.in_order, self.output_files)
        return any((*of_output, *of_records, self.ends, self.consensus, self.rules))

    @property
    def rules_path(self) -> str:
        return " ".join(shlex.split(self.rules))

    @property
    def holder(self) -> str:
        """As in `Launch`."""
        return "" if self.variables == NOWHERE else self.variables or (AUTO if self.consensus or self.rules else "")

    def is_long(self, seed: int | str) -> bool:
        return not str(seed).isdecimal() or (int(seed) - 1) % self.long_every == 0


def check_promises(table: Table, settings: PromiseSettings) -> None:
    """Raise BadInput for a pattern that is no regular expression, and for settings that lack their counterpart."""
    of_things = ("acknowledged", "processed", "acquired", "released", "leader", "applied")
    for key in (*of_things, "never", "eventually", "sometimes", "progress"):
        given = getattr(settings, key)
        for pattern in (given,) if isinstance(given, str) else given:
            try:
                re.compile(pattern)
            except (re.error, RecursionError, OverflowError) as error:
                raise table.wrong(key, f'"{key}": "{brief(pattern)}" is not a regular expression: {error}') from None
            if not pattern and not isinstance(given, str):
                raise table.wrong(key, f'"{key}" has an empty pattern, which every line would match')
    if settings.leader and not (leader := re.compile(settings.leader)).groups - ("leader" in leader.groupindex):
        raise table.wrong(
            "leader",
            f'"leader" needs a group for the term, as in "leads term (\\d+)", unlike "{brief(leader.pattern)}"',
        )
    try:
        read_hints(settings.variables)
    except ValueError as error:
        raise table.wrong("variables", f'"variables" {error}, unlike "{brief(settings.variables)}"') from None
    if settings.applied and re.compile(settings.applied).groups < 2:
        needs = 'needs groups for the index and the value, as in "applied (\\d+): (.*)"'
        raise table.wrong("applied", f'"applied" {needs}, unlike "{brief(settings.applied)}"')
    if bool(settings.acquired) != bool(settings.released):
        key = "acquired" if settings.acquired else "released"
        raise table.wrong(key, 'a lock needs both patterns, "acquired" and "released"')

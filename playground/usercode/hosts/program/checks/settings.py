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
    """The pattern of a line that says that a record was accepted."""
    input: tuple[str, ...] = ()
    """Topics. The records that the scenario itself produces to them count as acknowledged."""
    processed: str = ""
    """The pattern of a line that says that the work for a record is done."""
    exactly_once: bool = False
    """No record may be processed twice."""
    in_order: bool = False
    """The records of a key must be processed in the order in which they were acknowledged."""
    acquired: str = ""
    """The pattern of a line that says that the program holds a lock."""
    released: str = ""
    """The pattern of a line that says that it no longer does."""
    leader: str = ""
    """The pattern of a line that says that the program leads a term: its group `term`, or else its first group."""
    never: tuple[str, ...] = ()
    """Patterns that no line may match."""
    eventually: tuple[str, ...] = ()
    """Patterns that some line of each run must match."""
    sometimes: tuple[str, ...] = ()
    """Patterns that some line of some run must match."""
    progress: tuple[str, ...] = ()
    """Patterns that must match again and again."""
    ends: tuple[str, ...] = ()
    """The nodes whose programs must come to their end."""
    run_time: Microseconds = 0
    """How long those take without faults. They get this time in addition to `patience`."""
    lasting: Microseconds = 0
    """For how long progress must go on after it has returned. It then includes responses to clients, and `patience`
    follows the programs' own timeouts too."""
    long_every: int = 1
    """Only one seed in so many, counted from 1, has the quiet ending of `lasting`, and the long faults of `peers`."""
    talking: Literal["", "some", "all"] = ""
    """Which of the programs that never end must keep talking, to another program or to a server."""
    patience: Microseconds = 0
    """How long programs may take to recover. By default a little more than the longest timeout of their clients."""
    variables: str = ""
    """Where the servers' variables are, as `--variables` takes it. `auto` looks for them, and `none` does not."""
    consensus: bool = False
    """Whether Raft's leaders and votes are checked on those variables."""
    commit_index: Counting = ""
    """With `consensus`, logs are checked too: it is the last committed `position` in the list, or a `length`."""
    rules: str = ""
    """A Python file with `@always` rules about the variables. Quote it as in a shell if its path has spaces."""
    applied: str = ""
    """The pattern of a line that says what was applied: its groups `index` and `value`, or else its first two."""
    guessed: tuple[Literal["acknowledged", "processed", "leader"], ...] = ()
    """The patterns that `playground test` has guessed. An error matches none of them, and a warning only `leader`."""
    harmless: tuple[str, ...] = ()
    """Names that do not make a line an error, such as the topic `failed-payments`."""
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

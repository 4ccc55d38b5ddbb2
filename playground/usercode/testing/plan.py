"""A plan is a value: what a test will do where the user has not said it, and why.

`node_plan` and `programs.plan` make one. They keep to these rules:

- A flag always wins.
- Comments and stray words decide nothing. A file's name decides only that code is meant for a single server.
- In doubt, test more. A failure that may be due to that says so, and gives the flag.
- A pass lists each choice that has narrowed the test.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Literal

from msgspec import Struct
from msgspec.structs import replace

from playground.checks import Evidence, Remark
from playground.usercode.testing.programs.setup import Setup

Circumstance = Literal["several-servers", "restart", "no-fault"]
"""What a failure has needed."""


class Choice(Struct, frozen=True):
    """One thing that we have decided. It reads as "`reason`, so `what`", and `flag` decides otherwise."""

    topic: str
    """Code and JSON tell choices apart by it."""
    reason: str
    what: str
    flag: str
    narrows: bool = False
    """Whether it leaves something untested."""
    is_announced: bool = False
    """Whether a report opens with it."""
    suspect_in: Circumstance | None = None
    """If the choice is wrong, correct code may fail in this circumstance."""
    checks: tuple[str, ...] = ()
    """The checks that may fail then; none stands for any."""

    @property
    def sentence(self) -> str:
        explanation = Remark(self.topic, f"{self.reason}, so {self.what}").sentence
        # An option gets no full stop, which would be copied with it.
        remedy = f"use {self.flag}" if self.flag.startswith("-") else f"{self.flag}."
        return f"{explanation} To change this, {remedy}"

    def facts(self) -> dict[str, str | bool]:
        """For JSON."""
        return {name: getattr(self, name) for name in ("topic", "reason", "what", "flag", "narrows")}


class Scope(Struct, frozen=True, omit_defaults=True):
    """What a test includes. A failure that a narrower test no longer sees has not been fixed."""

    checks: tuple[str, ...] = ()
    workloads: tuple[str, ...] = ()
    faults: tuple[str, ...] = ()

    def beyond(self, other: Scope) -> Iterator[str]:
        """What the other lacks, in words."""
        yield from (f"the check {check}" for check in self.checks if check not in other.checks)
        yield from (f"the workload {workload}" for workload in self.workloads if workload not in other.workloads)
        yield from (f"the fault {fault}" for fault in self.faults if fault not in other.faults)


class Plan(Struct, frozen=True, kw_only=True):
    """The choices, and what they amount to."""

    choices: tuple[Choice, ...] = ()
    checks: tuple[str, ...] = ("no-crash",)
    """The checks that are known to have something to look at. `coverage` adds those that the runs show."""
    unclaimed: tuple[str, ...] = ()
    """The `checks` that a pass must not name."""
    evidence: Evidence = Evidence()
    """What the dry run demands of a pass, and its doubts."""
    is_futile: bool = False
    """Whether the dry run has shown that faults would have nothing to hit. A doubt then says why."""

    settings: Mapping[str, str] = {}
    """For a node: the keys and values of `--with` that we add to the user's."""
    sizes: tuple[int, ...] = ()
    """The numbers of servers in the schedule search; none for the scenario's own."""
    search_faults: str | None = None
    """The faults of the schedule search, if it gets more than the full simulations."""
    alone: Plan | None = None
    """The plan for one server, which is searched first if the code may be meant for only one."""

    setup: Setup = Setup()
    """For plain programs: the simulation that runs them."""

    def choosing(self, choice: Choice, **settings: str) -> Plan:
        return replace(self, choices=(*self.choices, choice), settings={**self.settings, **settings})

    def with_setup(self, **changes: object) -> Plan:
        return replace(self, setup=replace(self.setup, **changes))

    def demanding(self, **properties: object) -> Plan:
        """The plan with further settings for the checks of programs."""
        return self.with_setup(promises={**self.setup.promises, **properties})

    def remarking(self, remark: Remark, forbids_a_pass: bool = False) -> Plan:
        added = Evidence(doubts=(remark,)) if forbids_a_pass else Evidence(remarks=(remark,))
        return replace(self, evidence=self.evidence.plus(added))

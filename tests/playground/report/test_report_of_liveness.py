"""The report of a cluster that has not settled fits the screen, and names no node and no time without a part in it."""

import re
from functools import cache
from io import StringIO

import pytest
from helpers.measured import script
from rich.console import Console

from playground.debugger.event_report import story_of
from playground.record.words.moves import _one_of
from playground.report import report as reports
from playground.report import run_document
from playground.text import print_document

TOO_SOON = "set expect.settle=1ms\n"
LIMITED = f'{TOO_SOON}set services=["ring"]\nlimit n1 -> * 1kB/s for 300ms\nwait 500ms'
WITH_HEAD_START = f'use production\n{TOO_SOON}set services=["keeper"]\nkill n2\nwait 1s'


@cache
def report_of(text):
    run, result = script(text)
    assert [check.name for check in result.checks if check.verdict == "fail"] == ["liveness"]
    console = Console(file=StringIO(), width=80)
    print_document(run_document(reports.report_of(result), wall_seconds=1.0, story=story_of(run, result)), console)
    return console.file.getvalue()


@pytest.mark.slow
@pytest.mark.parametrize("text", [LIMITED, WITH_HEAD_START], ids=["limited", "with a head start"])
def test_only_commands_to_copy_are_wider_than_the_tables(text):
    long = [line for line in report_of(text).splitlines() if len(line) > 80]
    assert [line for line in long if not line.startswith(("  next: ", "  repeat: "))] == []


@pytest.mark.slow
def test_a_fault_of_the_links_to_everyone_does_not_list_idle_clients():
    flowing = " ".join(report_of(LIMITED).split())
    assert "Traffic from n1 to all other nodes is limited" in flowing
    assert "[limit n1 -> * off]" in flowing
    assert not re.search(r"\bc7\b", flowing)  # As a word, because the digest may have these letters too.


@pytest.mark.slow
def test_the_time_before_0_is_called_start_up():
    lines = [line.strip() for line in report_of(WITH_HEAD_START).splitlines()]
    assert any(line.startswith("at start-up  ") for line in lines)
    assert not any(line.startswith("-1") for line in lines)


def test_a_list_of_alternatives_has_one_or():
    assert [_one_of(["n1", "n2", "n3"][:count]) for count in (1, 2, 3)] == ["n1", "n1 or n2", "n1, n2 or n3"]

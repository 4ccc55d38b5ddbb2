"""The patterns that `playground test` derives for jobs match the programs' own lines, and no traceback."""

import re

import pytest

from playground.usercode.testing.programs.patterns import job_verbs
from playground.usercode.testing.programs.transcript import Printed


def verbs(prefix):
    sent = [Printed(0, "sender", f"{prefix}sent {name}") for name in "abc"]
    return job_verbs(sent + [Printed(1, "worker", f"{prefix}shipped {name}") for name in "abc"], ["sender"])


@pytest.mark.parametrize("prefix", ["", "[12:00 INFO] ", "  - "])
def test_a_pattern_names_the_job(prefix):
    sent, done = verbs(prefix)
    assert re.search(sent.pattern, f"{prefix}sent d")[1] == re.search(done.pattern, f"{prefix}shipped d")[1] == "d"


@pytest.mark.parametrize("prefix", ["", "[12:00 INFO] "])
def test_source_code_in_a_traceback_is_no_job(prefix):
    sent, done = verbs(prefix)
    assert not re.search(sent.pattern, "    sent: int = sock.send(data)")
    assert not re.search(done.pattern, "    shipped = ship(order)")

"""No two cases of a JUnit file have the same class name and name, because GitLab would show only one of them."""

from pathlib import Path
from xml.etree import ElementTree

import pytest
from helpers.releases import playground

from playground.report.junit import Case, Suite, as_junit_xml

SCRIPT = 'set services=["raft"]\nset nodes={}\nwait 300ms\nkill leader\nwait 1s\nexpect outage(raft) < 900ms\n'
PASSING = "a/failover.chaos"
FAILING = "b/failover.chaos"
WITHOUT_FAULTS = "a/cluster.chaos"


@pytest.fixture(autouse=True)
def _scripts(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for path, nodes in ((PASSING, 3), (FAILING, 1)):
        Path(path).parent.mkdir()
        Path(path).write_text(SCRIPT.format(nodes), encoding="utf-8")
    Path(WITHOUT_FAULTS).write_text('set services=["raft"]\nset nodes=1\n', encoding="utf-8")


def cases_of(*arguments):
    ran = playground(*arguments, "--junit", "report.xml")
    assert ran.code in (0, 1), ran.both
    return list(ElementTree.parse("report.xml").iter("testcase"))


def names_of(cases):
    return [(case.get("classname"), case.get("name")) for case in cases]


def test_the_class_name_is_the_path_as_it_was_typed():
    cases = cases_of("run", PASSING, FAILING)
    assert {case.get("classname") for case in cases} == {PASSING, FAILING}
    assert {case.get("classname") for case in cases if case.find("failure") is not None} == {FAILING}


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments",
    [
        ["run", PASSING, FAILING, PASSING],
        ["run", PASSING, "--compare", "nodes=1,3", "--seeds", 2, "--jobs", 1],
        ["run", WITHOUT_FAULTS, "--each-fault", "--jobs", 1],
        ["sweep", PASSING, FAILING, PASSING, "--seeds", 2, "--jobs", 1],
    ],
)
def test_every_case_of_a_command_has_its_own_name(arguments):
    names = names_of(cases_of(*arguments))
    assert len(set(names)) == len(names) > 1
    assert all(class_name.startswith((PASSING, FAILING, WITHOUT_FAULTS)) for class_name, _ in names)


def test_repeated_names_are_numbered_without_a_new_clash():
    repeated = ["x", "x (2)", "x", "x", "\ufffe", "\uffff"]  # XML has the same replacement for the last two.
    cases = [Case(name, "pass", "", "") for name in repeated]
    suites = [Suite(name, len(cases), 0, 0, 0, cases) for name in repeated]
    names = names_of(ElementTree.fromstring(b"".join(as_junit_xml(suites))).iter("testcase"))
    assert names[0] == ("x", "x")
    assert len(set(names)) == len(repeated) ** 2

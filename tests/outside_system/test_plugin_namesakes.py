"""A plug-in's name wins for its own service, and the built-in meaning stays for the others.

Each test gives the counters a name that is built in today, as if a later release had added it.
"""

from importlib import import_module
from pathlib import Path

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import SECOND
from playground.cluster.session import Session, replay
from playground.io.errors import BadInput
from playground.language import names_of, parse, parse_condition, write_command
from playground.language.table import BUILT_IN
from playground.model import catalogue
from playground.model.forms import Form, Question
from playground.model.requests import Request
from playground.runner.evidence import run_scenario
from playground.scripts.conditions.evaluation import explain, look_up
from playground.scripts.files.scenario import read_scenario, script_scenario

QUESTIONS = sorted(BUILT_IN.questions_by_name)


def forget():
    catalogue.forget_plugins()
    catalogue._from_elsewhere.cache_clear()


@pytest.fixture
def counters(monkeypatch):
    monkeypatch.syspath_prepend(Path(__file__).with_name("counters"))
    forget()
    yield import_module("counters")
    forget()


@pytest.fixture
def with_forms(counters, monkeypatch):
    return lambda **changes: monkeypatch.setattr(counters.CounterRequests, "forms", replace(counters.FORMS, **changes))


def started(services=("raft", "ring", "mine")):
    """The plug-in's service comes last, and is not named after its system."""
    kind = "mine.kind = 'counters'" if "mine" in services else ""
    text = f"title = 't'\n[cluster]\nnodes = 3\nservices = {list(services)}\n{kind}"
    session = Session(read_scenario(text, "t", "t").spec, 1)
    session.run_until(SECOND)
    return session


def answer(question, session):
    return look_up(parse_condition(question, names=names_of(session.spec)), session)


def done(line, session):
    result = session.do(line)
    session.run_until(session.world.now + SECOND // 10)
    return result


def test_a_question_about_its_service_is_the_plugins(counters, monkeypatch):
    monkeypatch.setattr(counters.CounterInspection, "questions", dict.fromkeys(QUESTIONS, lambda world, service: 0.5))
    session = started()
    assert [name for name in QUESTIONS if answer(f"{name}(mine)", session) != 0.5] == []
    assert answer("health(raft)", session) == "ok"
    assert explain(parse_condition("outage(mine)", names=names_of(session.spec)), session) == "outage(mine) is 0.5"


@pytest.mark.slow
@pytest.mark.parametrize(("operator", "verdict"), [("==", "pass"), ("!=", "fail")])
def test_no_rule_about_a_built_in_question_applies_to_the_plugins(operator, verdict, counters, monkeypatch):
    monkeypatch.setattr(counters.CounterInspection, "questions", dict.fromkeys(QUESTIONS, lambda world, service: 0.5))
    steps = "\n".join(f"expect {name}(counters) {operator} 0.5" for name in QUESTIONS)
    result = run_scenario(script_scenario(f'set services=["counters"]\n{steps}', "t", "t"))
    assert next(each.verdict for each in result.checks if each.name == "steps") == verdict


@pytest.mark.slow
def test_a_declared_question_is_the_plugins_unless_another_service_is_named(with_forms, monkeypatch):
    names = (*QUESTIONS, "leader")
    with_forms(questions=tuple(Question(name, 1, 1, f"{name}(COUNTER)", "", "") for name in names))
    monkeypatch.setattr("counters_language.ANSWERS", dict.fromkeys(names, lambda inquiry, key: key))
    session = started()
    assert {answer(f"{name}({words})", session) for name in names for words in ("x", "x, mine")} == {"x"}
    assert answer("leader(raft)", session).names == (session.leader("raft"),)
    assert answer("health()", session) == "ok"
    assert answer("up(n1)", started(["raft"])) is True


@pytest.mark.slow
def test_a_role_selects_the_plugins_servers(counters, monkeypatch):
    monkeypatch.setattr(counters.CounterInspection, "roles", BUILT_IN.places)
    monkeypatch.setattr(counters.CounterInspection, "meant_by", lambda self, world, service, role: ("n2",))
    session = started()
    for role in BUILT_IN.places:
        assert session.do(f"restart {role}(mine)").nodes == parse("kill n2").nodes
        assert answer(f"{role}(mine)", session).names == ("n2",)
    assert session.do("kill replica(x, 2)").text == started(["ring"]).do("kill replica(x, 2)").text


@pytest.mark.slow
def test_a_selector_for_keys_is_the_plugins(counters, with_forms, monkeypatch):
    places = (*BUILT_IN.places, "leader")
    with_forms(places=places, selectors=tuple(Form(name, f"{name}(COUNTER)", "", "") for name in places))
    monkeypatch.setattr(counters.CounterInspection, "selectors", places)
    session = started()
    leader = session.leader("raft")
    assert session.do("restart leader(raft)").text == f"restart {leader}"
    for key in "abcd":
        home = counters.home_of(key, session.spec.nodes)
        assert {session.do(f"restart {name}({key})").text for name in places} == {f"restart {home}"}


@pytest.mark.slow
def test_a_simple_command_becomes_the_plugins_record_also_in_a_replay(counters, monkeypatch):
    verbs = sorted({each.verb.split()[0] for each in BUILT_IN.commands})
    monkeypatch.setattr(counters.CounterRequests, "commands", dict.fromkeys(verbs, counters.Increment))
    session = started()
    for verb in verbs:
        done(f"mine: {verb} x 1", session)
    done("raft: put x 7", session)
    for run in (session, replay(session.recording())):
        assert (answer("total(x)", run), answer("value(x)", run)) == (len(verbs), 7)


@pytest.fixture
def with_verb(counters, with_forms, monkeypatch):
    """Renames `increment`. Its alias and its rule get the names of built-in ones, too."""

    def rename(verb):
        language = import_module("counters_language")
        form = Form(verb, f"[SERVICE:] {verb} COUNTER [NUMBER]", "", "", f'"{verb}" key [sum] -> put')
        with_forms(commands=(form,), rules="?sum: INTEGER")
        monkeypatch.setattr(language.Verbs, "put", language.Verbs.increment, raising=False)
        request = Request(verb, lambda it: f"{verb} {it.key} {it.amount}")
        monkeypatch.setitem(language.REQUESTS, counters.Increment, request)

    return rename


@pytest.mark.parametrize("verb", cases(slow=["put", "get", "transfer", "produce"]))
def test_a_command_with_a_grammar_is_the_plugins_unless_another_service_is_named(verb, with_verb):
    with_verb(verb)
    session = started()
    recorded = done(f"{verb} x 2", session).text
    assert recorded == write_command(parse(recorded)) == f"mine: {verb} x 2 on c1"
    done(f"mine: {verb} x", session)
    done("raft: put x 7", session)
    for run in (session, replay(session.recording())):
        assert (answer("total(x)", run), answer("value(x)", run)) == (3, 7)
    assert started(["raft"]).do("put x 1").text.startswith("raft: put")
    with pytest.raises(BadInput, match="raft"):
        session.do("raft: put x" if verb == "put" else f"raft: {verb} x 2")
    with pytest.raises(BadInput, match="at least 1"):
        parse(f"{verb} x 0", names=names_of(session.spec))


@pytest.mark.slow
def test_a_fault_stays_a_fault_unless_the_plugins_service_is_named(with_verb):
    with_verb("pause")
    session = started()
    done("mine: pause n1", session)
    assert (answer("total(n1)", session), answer("paused(n1)", session)) == (1, False)
    done("pause n1", session)
    assert answer("paused(n1)", session) is True


@pytest.mark.slow
def test_two_plugins_with_the_same_names_are_refused(counters, monkeypatch):
    entry = catalogue._from_elsewhere()["counters"]
    monkeypatch.setitem(catalogue._from_elsewhere(), "twin", entry)
    with pytest.raises(BadInput, match='the rule or alias "increment" already exists'):
        started(["counters", "twin"]).do("increment x")

"""Every event is shown as a sentence, and programs get the same text without its subject."""

import ast
import pickle
import re
from importlib import import_module
from itertools import pairwise
from pathlib import Path

import pytest
from helpers.tiers import cases
from msgspec.structs import replace

import algorithms
from algorithms.balancer import rules as balancer
from algorithms.broker import rules as broker
from algorithms.broker.errors import Error
from algorithms.keeper import rules as keeper
from algorithms.machine import Note, Rule, Words
from algorithms.raft import rules as raft
from algorithms.replicated import rules as replicated
from algorithms.ring import rules as ring
from algorithms.wording import value_names
from nodes import faults
from nodes.observation import Injected, Lost, Turn
from playground.cluster.event_log.catalogue import chapter_lines, common_lines, system_lines
from playground.cluster.event_log.common_sentences import command_words
from playground.cluster.event_log.lines import event, text_lines
from playground.cluster.event_log.run_log import RunLog
from playground.cluster.event_log.selection import Selection
from playground.cluster.event_log.sentences import (
    fault_sentence,
    is_routine,
    note_clause,
    reason_for_all_attempts,
    sentence,
)
from playground.model.catalogue import BUILT_IN
from playground.model.chapter import Chapter, rules_in
from playground.model.log_line import LogLine, Sort
from playground.model.spec import Spec
from playground.runner.run import Run
from playground.scripts.files.scenario import load

ALGORITHMS = Path(algorithms.__file__).parent
SYSTEMS = sorted(path.parent.name for path in ALGORITHMS.glob("*/rules.py"))
VOTE = raft.VOTE.words(candidate="n3", term=1)


def line(node, said, system="raft", sort=Sort.NOTE, rule=""):
    text, words = ("", said) if isinstance(said, Words) else (said, None)
    return LogLine(1, 0, sort, node, text, service=system, rule=rule, system=system, words=words)


def logged(*observations):
    log = RunLog(Spec().services)
    for each in observations:
        log(each)
    return list(log.lines)


def test_a_clause_has_no_full_stop_and_leaves_plain_notes_alone():
    said = [note_clause("raft", "n1", each) for each in (raft.FOLLOW.note(leader="n2", term=1), Note("sulks."))]
    assert said == ["n1 follows n2 in term 1", "sulks."]


@pytest.mark.parametrize(
    ("nodes", "expected"),
    [
        ("n4", "n4 votes for n3 in term 1."),
        ("n4 n5 n1 n2", "n1, n2, n4 and n5 vote for n3 in term 1."),
        ("n10 n2", "n2 and n10 vote for n3 in term 1."),
        ("n1 n2 n4 n5 n6 n7 n8", "n1, n2, n4, n5 and 3 others vote for n3 in term 1."),
    ],
)
def test_the_verb_agrees_with_the_nodes(nodes, expected):
    assert sentence(line(nodes, VOTE)) == expected


def test_a_reason_agrees_too():
    refused = raft.REFUSE_VOTE.words(candidate="n3", term=2, reason=raft.ONE_VOTE.words(other="n1"))
    expected = "n2 and n4 refuse to vote for n3 in term 2: the votes for this term have already gone to n1."
    assert sentence(line("n2 n4", refused)) == expected
    lost = keeper.DISCONNECTED.words(server="n1", reason=keeper.SERVER_WITHOUT_QUORUM.words(server="n1"))
    assert (lost.sentence("c1"), str(lost)) == (
        "c1 loses its connection to n1: n1 has no quorum.",
        "loses its connection to n1: n1 has no quorum",
    )


def test_the_brokers_call_their_raft_election_a_controller_election():
    said = [sentence(line("n1", raft.CAMPAIGN.words(term=2), each)) for each in ("raft", "broker")]
    assert said == ["n1 starts an election for term 2.", "n1 starts a controller election for term 2."]


def test_only_a_request_is_said_to_be_run_by_a_client():
    commands = ("raft: put x 1 on c1", "fire raft: election on n1", "raft: cut-next GET on counter")
    assert [command_words(each).sentence("") for each in commands] == [
        "The operator asks client c1 to send `put x 1` to the raft service.",
        "The operator runs `fire raft: election on n1`.",
        "The operator runs `raft: cut-next GET on counter`.",
    ]


@pytest.mark.parametrize(
    ("links", "expected"),
    [
        ("12 21 13 31 14 41 23 32 24 42 34 43", "between any two of n1, n2, n3 and n4"),
        ("12 21 13 31 23 32 41", "between any two of n1, n2 and n3, and also from n4 to n1"),
        ("12 21 13 31 24 42", "between n1 and several nodes (n2 and n3), and also between n2 and n4"),
    ],
)
def test_a_fault_of_all_links_within_a_group_names_each_node_once(links, expected):
    (cut,) = logged(*(Injected(0, faults.Cut(f"n{one}", f"n{other}")) for one, other in links.split()))
    assert sentence(cut) == f"The network blocks all messages {expected}."


def test_a_noun_agrees_with_its_number():
    said = [broker.BOOT.words(count=count).sentence("n1") for count in (1, 2)]
    assert said == [f"Broker n1 boots with {each} on disk." for each in ("1 partition replica", "2 partition replicas")]


def test_a_noun_agrees_with_a_list_of_names():
    said = [balancer.POOL.words(workers=names).sentence("n1") for names in (("n2",), ("n2", "n3"))]
    assert said == ["n1 now uses n2 as its worker.", "n1 now uses n2 and n3 as its workers."]


def test_a_huge_value_is_cut():
    words = replicated.REFUSED.words(request=replicated.PUT.words(key="k", value="v" * 5_000), failure="nobody leads")
    assert words.sentence("c1") == f"c1 gives up on its write of the value {'v' * 40}… to k: nobody leads."


def test_signs_in_a_key_stay_text():
    words = ring.WRITE.words(key="a@[b|c]{key}(s)", owners=("n2", "n3"))
    assert words.sentence("n1") == "n1 completes a write of a@[b|c]{key}(s), acknowledged by n2 and n3."
    assert str(words) == "completes a write of a@[b|c]{key}(s), acknowledged by n2 and n3"


@pytest.mark.parametrize("text", ["got 3 votes", "killed", "is leader in term 2", "x: " * 5_000])
def test_what_a_users_node_prints_follows_its_name_unchanged(text):
    assert sentence(line("n2 n1", text, "maelstrom")) == f"n1 and n2: {text}"


def test_a_lost_message_names_the_node_that_is_down():
    (lost,) = logged(Lost(1, 0, "c1", "n3", "raft", faults.Calm(), "the node is down"))
    assert sentence(lost) == "The Calm message from c1 to n3 is lost: n3 is down."


def test_what_is_the_sentence_without_its_subject():
    won = line("n3", raft.WIN.words(term=1, votes=raft.TALLY.words(count=3, voter_count=5)))
    assert event(won).what == "wins the election for term 1 with 3 of 5 votes"
    assert event(won).sentence == "n3 wins the election for term 1 with 3 of 5 votes."
    assert next(text_lines([won])).endswith(f"  {event(won).sentence}")
    assert Selection(["wins the election"], (), ())(won)


def test_a_note_is_worded_only_when_it_is_read():
    class Watched:
        reads = 0

        def __format__(self, spec):
            self.reads += 1
            return "n3"

    value = Watched()
    (voted,) = logged(Turn(1, "n1", "raft", faults.Calm(), (raft.VOTE.note(candidate=value, term=1),)))
    assert value.reads == 0
    assert (sentence(voted), voted.text) == ("n1 votes for n3 in term 1.", "votes for n3 in term 1")


def test_notes_and_rules_still_work_as_plug_ins_use_them():
    assert Note(text="sulks", rule="x").text == "sulks"
    assert Note("sulks", *reversed(raft.WIN)) == Note("sulks", raft.WIN.source, raft.WIN.id)
    note = raft.VOTE.note(candidate="n3", term=1)
    assert (note.text, replace(note, text="other").text) == ("votes for n3 in term 1", "other")
    assert len({note, pickle.loads(pickle.dumps(note))}) == 1


def test_a_plug_ins_rule_needs_no_examples():
    passes = Rule("tokens.pass", "", "@ pass[es] the token to {successor}.")
    assert passes.note(successor="n2").text == "passes the token to n2"
    assert list(chapter_lines(Chapter("tokens", [passes]))) == ["", "tokens", "  n5 passes the token to <successor>."]


def test_routine_is_hidden_unless_words_ask_for_it():
    commit = line("n1", raft.COMMIT.words(index=7), sort=Sort.COMMIT)
    assert Selection(["n1", "-votes"], (), ["n1"]).hides(commit)
    assert not Selection(["commit"], (), ()).hides(commit)


def test_the_log_of_the_controllers_is_routine_and_that_of_raft_is_not():
    said = {each: line("n2", "follows n1 in term 1", each, rule="raft.5.2.follow") for each in ("raft", "broker")}
    assert (is_routine(said["raft"]), is_routine(said["broker"])) == (False, True)


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        (faults.Kill("n1"), "n1 is killed."),
        (faults.Cut("n1", "n2"), "The network blocks all messages from n1 to n2."),
        (
            faults.OfKind("Vote", faults.Cut("n1", "n2")),
            "The network blocks all messages from n1 to n2, for Vote messages only.",
        ),
        (
            faults.Partition((("n1", "n2"), ("n3",))),
            "The network is partitioned: one side has n1 and n2, the other n3.",
        ),
        (
            faults.Partition((("n1", "n2"), ("n3",), ("n4",))),
            "The network is partitioned into three groups: (n1 and n2), (n3) and (n4).",
        ),
        (
            faults.Partition((("n1", "n2"), ("n3",), ("n4",), ("n5",), ("n6",))),
            "The network is partitioned into these groups: n1 n2 | n3 | n4 | n5 | n6.",
        ),
        (faults.Skew("n1", -2_000_000), "The wall clock of n1 is set 2 s behind."),
        (
            faults.When("n1", "sends", "Vote", (faults.Kill("n1"), faults.Pause("n2"))),
            "A trigger is set: when n1 sends Vote, n1 will be killed, and n2 will be paused.",
        ),
        (
            faults.When("n1", "sends", "Vote", (faults.Hold("n2", "n3"), faults.Hold("n3", "n2"))),
            "A trigger is set: when n1 sends Vote, traffic between n2 and n3 is held back until a command releases it.",
        ),
        (
            faults.When("n1", "sends", "Vote", (faults.Mute("n2"),)),
            "A trigger is set: when n1 sends Vote, n2 can no longer send messages.",
        ),
        (
            faults.When("n4", "receives", "Vote", (faults.Slow("n2", "n3", 5_000), faults.WipeDisk("n1"))),
            "A trigger is set: when n4 receives Vote, the disk of n1 is wiped, and traffic from n2 to n3 gets an extra "
            "delay of 5 ms.",
        ),
    ],
)
def test_a_fault_is_a_sentence(fault, expected):
    assert fault_sentence(fault) == expected


# ---------------------------------------------------------------- all sentences


def test_each_example_is_a_whole_sentence_without_signs():
    rows = [each for each in (*common_lines(), *system_lines(BUILT_IN)) if each.startswith(" ")]
    assert len(rows) > 300
    for row in rows:
        assert re.fullmatch(r"  (([A-Z]|[nc]\d)[^][{}@]*\.|\(part of a sentence\) [^][{}@]*)", row), row
        assert not re.search(r"\b(\w+) \1\b|<(?!reason)", row), row


def test_each_heading_occurs_once_and_shared_events_have_their_own():
    rows = list(system_lines(BUILT_IN))
    headings = [row for before, row in pairwise(rows) if not before and not row.startswith(" ")]
    assert len(headings) == len(set(headings))
    assert {*BUILT_IN, "real clients under `playground serve`"} <= set(headings)
    assert "  Client c5 starts." in rows


@pytest.mark.parametrize("system", SYSTEMS)
def test_every_rule_has_a_sentence_of_its_own(system):
    module = import_module(f"algorithms.{system}.rules")
    rules = [each for each in vars(module).values() if isinstance(each, Rule)]
    assert list(rules_in(module)) == rules
    assert len(set(rules)) == len(rules)


def missing_values(source, rules):
    """The rules that a function cites without passing the values that their sentences name."""
    for function in (each for each in ast.walk(ast.parse(source)) if isinstance(each, ast.FunctionDef)):
        calls = [each for each in ast.walk(function) if isinstance(each, ast.Call)]
        calls = [each for each in calls if re.search(r"(explain|\.words|\.note)$", ast.unparse(each.func))]
        for name in re.findall(r"\brules\.([A-Z]\w+)", ast.unparse(function)) if calls else ():
            rule = getattr(rules, name)
            if not isinstance(rule, Rule) or re.search(rf"\b_append\(.*rules\.{name}\)", ast.unparse(function)):
                continue  # The function that gets the rule has the values.
            needed = set(value_names(rule.sentence))
            direct = [each for each in calls if re.search(rf"rules\.{name}\b", ast.unparse([each.func, *each.args]))]
            given = [needed <= {keyword.arg for keyword in each.keywords} for each in direct or calls]
            if not (all(given) if direct else any(given)):
                yield name


@pytest.mark.slow
@pytest.mark.parametrize("system", SYSTEMS)
def test_every_note_has_the_values_of_its_sentence(system):
    rules = import_module(f"algorithms.{system}.rules")
    sources = [each.read_text(encoding="utf-8") for each in (ALGORITHMS / system).rglob("*.py")]
    own = [each for each in sources if re.search(rf"from algorithms.{system} import .*rules", each)]
    assert own
    assert [name for each in own for name in missing_values(each, rules)] == []


def test_a_missing_value_is_found():
    assert list(missing_values("def f(state):\n    state.explain(rules.VOTE, term=1)", raft)) == ["VOTE"]


@pytest.mark.parametrize(
    "system",
    cases(slow=["synod"], long=[each for each in BUILT_IN if each not in ("synod", "maelstrom", "redis_server")]),
)
def test_every_event_under_random_faults_has_all_its_words(system):
    scenario = load(f"{system.replace('_', '-')}-random-chaos")
    log = RunLog(scenario.spec.services)
    with Run.guarded(scenario, 1, observers=(log,)) as running:
        running.play()
    assert len(log.lines) > 20
    assert [each.text for each in log.lines if not each.words or re.search(r"\{\w+", each.text + sentence(each))] == []


def test_a_reason_of_several_tries_claims_nothing_that_only_the_last_one_shows() -> None:
    """`reason_for_all_attempts` rewords these errors' own texts, so it has to change with them."""
    assert "written" not in reason_for_all_attempts(Error.NOT_ENOUGH_REPLICAS.value)
    assert reason_for_all_attempts(f"{Error.REQUEST_TIMED_OUT.value} (delivery.timeout.ms)").startswith(
        "no acknowledgement"
    )

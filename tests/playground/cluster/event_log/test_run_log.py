"""The event log of a run without a screen: what was asked, what came of it, and each violation at its place."""

from __future__ import annotations

import json

import pytest

from algorithms.machine import Answer, Asked, Failed, Note, Ok, Record, TimerFired
from algorithms.raft import rules
from algorithms.raft.rules import FOLLOW
from nodes.faults import Cut, Partition
from nodes.observation import Injected, Turn
from playground.checks.verdict import CheckResult, Finding
from playground.cluster.event_log.common_sentences import command_words
from playground.cluster.event_log.explanation import events_before
from playground.cluster.event_log.faults import directions
from playground.cluster.event_log.lines import json_lines, text_lines
from playground.cluster.event_log.log import EventLog
from playground.cluster.event_log.run_log import RunLog, together, violations
from playground.cluster.event_log.selection import Selection, around
from playground.cluster.session import Session
from playground.debugger.event_report import first_violation, replayed, with_evidence
from playground.model.log_line import LogLine, Sort
from playground.model.spec import Spec

SECOND = 1_000_000


def turn(at: int, node: str, *effects: Record, event: Record | None = None) -> Turn:
    return Turn(at, node, "raft", event or TimerFired("election"), effects)  # type: ignore[arg-type]


def line(number: int, text: str, sort: Sort = Sort.NOTE, node: str = "n1", service: str = "raft") -> LogLine:
    return LogLine(number, number * SECOND, sort, node, text, service=service)


def logged(*commands: str) -> RunLog:
    """A cluster to which one of these things is done in each second."""
    log = RunLog(Spec().services)
    session = Session(Spec(), 1, (log,))
    log.commands = session.interventions
    for second, command in enumerate(commands, 1):
        session.run_until(second * SECOND)
        session.do(command)
    session.run_until((len(commands) + 1) * SECOND)
    return log


# ---------------------------------------------------------------- what was done


def test_a_fault_has_the_command_that_caused_it() -> None:
    log = logged("isolate n5")
    (fault,) = (each for each in log.lines if each.sort is Sort.TROUBLE)
    assert (fault.at, fault.text) == (SECOND, "n5 ⇄ n1 n2 n3 n4 cut")
    assert fault.source == log.commands[0].text


def test_an_event_has_the_number_of_its_message_which_commands_can_name() -> None:
    log = replayed(Session(Spec(), 1).recording(), SECOND // 2)
    vote = next(each for each in log.lines if "votes for" in each.text and each.messages)
    again = Session(Spec(), 1)
    again.run_until(vote.at - 100)
    (number,) = vote.messages
    assert number in [packet.number for _, packet in again.world.in_flight()]
    assert f"]  #{number}" in next(text_lines([vote]))


def test_a_request_comes_before_what_it_leads_to() -> None:
    texts = [each.text for each in logged("transfer n2").lines if each.at >= SECOND]
    assert texts[0] == "command: raft: transfer n2 on c1"
    assert any("leadership" in text for text in texts[1:])


def test_a_refusal_is_told_once_by_the_client_or_for_it() -> None:
    log = RunLog(Spec().services)
    log(turn(1, "c1", event=Asked(7, Ok())))
    log(turn(2, "c1", Answer(7, Failed("no majority"))))
    log(turn(3, "c1", event=Asked(8, Ok())))
    log(turn(4, "c1", Note("transfer failed: no leader"), Answer(8, Failed("no leader"))))
    assert [each.text for each in log.lines] == ["refused: no majority", "transfer failed: no leader"]


# ---------------------------------------------------------------- violations


def test_each_violation_stands_at_its_place() -> None:
    check = CheckResult("safe", "fail", "", (Finding("two leaders", 2 * SECOND, ("n1", "n2"), "a bug"),), "raft")
    lines = together([line(1, "votes"), line(2, "wins"), line(3, "leads")], violations((check,), 9))
    assert [each.text for each in lines] == ["votes", "wins", "safe: two leaders; cause: a bug", "leads"]


def test_the_first_violation_is_one_that_has_a_moment_of_its_own() -> None:
    lost = CheckResult("lost", "fail", "", (Finding("acknowledged and lost", 1, lasting=True),))
    torn = CheckResult("torn", "fail", "", (Finding("torn", 9),))
    meant = CheckResult("meant", "pass", "", (Finding("fails on purpose", 2),))
    assert first_violation((lost, torn, meant)) == (torn, torn.findings[0])
    assert first_violation((lost, meant)) == (lost, lost.findings[0])
    assert first_violation((meant,)) == (meant, meant.findings[0])
    bare = CheckResult("bare", "fail", "it says no more")
    assert first_violation((bare, lost)) == (lost, lost.findings[0])
    assert first_violation((bare, meant)) == (bare, Finding("it says no more"))
    assert first_violation(()) is None


def test_a_finding_without_operations_rests_on_the_last_events_of_its_servers() -> None:
    log = RunLog(Spec().services)
    for each in (turn(1, "n1", Note("wins")), turn(2, "n2", Note("waits")), turn(3, "n1", Note("truncates"))):
        log(each)
    check = CheckResult("safe", "fail", "", (Finding("lost", 2, ("n1", "c1")),), "raft")
    (proved,) = with_evidence((check,), log, ("c1",))
    assert [each.what for each in proved.findings[0].evidence] == ["wins"]  # type: ignore[attr-defined]


def test_a_run_that_nobody_logged_is_logged_by_repeating_it() -> None:
    log = RunLog(Spec().services)
    session = Session(Spec(), 1, (log,))
    log.commands, log.world = session.interventions, session.world
    session.run_until(SECOND)
    session.do("kill n1")
    session.run_until(2 * SECOND)
    assert replayed(session.recording(), 2 * SECOND).lines == log.lines


# ---------------------------------------------------------------- choosing


def explained(lines: list[LogLine], at: int | None, sentence: str = "lost", limit: int = 20, **more: bool) -> list[int]:
    finding = Finding(sentence, at * SECOND if at is not None else None, **more)
    return [each.number for each in events_before(lines, finding, "raft", limit)]


def test_faults_are_shown_however_long_ago_they_were() -> None:
    lines = [line(1, "killed", Sort.DOWN, service=""), *(line(n, f"note {n}") for n in range(2, 30))]
    assert explained(lines, 20, limit=4) == [1, 18, 19, 20]


def test_what_a_finding_names_is_shown_before_other_things() -> None:
    lines = [line(n, f"orders-{n}: n1 leads") for n in range(1, 30)]
    assert explained(lines, 20, "lost at offset 7 of orders-1", limit=4) == [1, 18, 19, 20]


def test_routine_and_other_services_explain_nothing() -> None:
    lines = [line(1, "asks", Sort.CLIENT), line(2, "stores", service="ring"), line(3, "wins")]
    assert explained(lines, 3) == explained(lines, 0, lasting=True) == [3]


def test_of_all_commits_only_the_last_one_is_shown() -> None:
    lines = [line(n, f"commits up to {n}", Sort.COMMIT) for n in (1, 2, 3)]
    assert explained(lines, 2) == [2]


def test_a_violation_that_begins_has_events_on_both_sides_but_none_of_the_final_checks() -> None:
    lines = [line(n, f"note {n}") for n in range(1, 9)]
    lines[6] = LogLine(7, 7 * SECOND, Sort.HEALED, "", "calm", "calm")
    assert explained(lines, 4, limit=4, lasting=True) == [3, 4, 5, 6]
    assert explained(lines, None, limit=2) == [5, 6]


@pytest.mark.parametrize(
    ("words", "numbers"),
    [
        ("", [1, 2, 3, 4]),
        ("n1", [1, 4]),
        ("n1,n3", [1, 3, 4]),
        ("ring", [3, 4]),
        ("raft,n1,LEADER", [1, 4]),
        ("raft,n2,leader", [4]),
        ("n1, waits", [4]),
        ("-waits,-raft.5.2", [1, 3, 4]),
    ],
)
def test_a_selection_joins_words_of_one_kind_by_or_and_kinds_by_and(words: str, numbers: list[int]) -> None:
    lines = [
        line(1, "is the leader"),
        line(2, "waits", node="n2"),
        line(3, "hints for n3", node="n12", service="ring"),
        line(4, "two leaders", Sort.WRONG),
    ]
    selection = Selection(words.split(","), ("raft", "ring"), ("n1", "n2", "n3", "n12"))
    assert [each.number for each in lines if selection(each)] == numbers


def test_a_node_is_selected_by_the_fields_of_a_line_and_not_by_the_words_of_its_sentence() -> None:
    log = EventLog(())
    log(Injected(0, Partition((("n1",), ("n2",), ("n3",), ("of",)))))
    log(Injected(1, Cut("n1", "a")))
    log.say(2, Sort.NOTE, "n1", "is a follower of n2", words=FOLLOW.words(leader="n2", term=1))
    log.say(3, Sort.COMMAND, "", "command: kill a", words=command_words("kill a"))

    def selected(node):
        return [line.at for line in log.lines if Selection([node], (), [node])(line)]

    assert (selected("a"), selected("of"), selected("n2")) == ([1, 3], [0], [0, 2])


def test_around_keeps_both_sides() -> None:
    lines = [line(n, "waits") for n in range(1, 9)]
    assert [each.number for each in around(lines, 4 * SECOND, SECOND)] == [3, 4, 5]


# ---------------------------------------------------------------- writing


def test_a_line_has_time_node_words_section_and_rule() -> None:
    log = RunLog(Spec().services)
    log(turn(1_500_000, "n1", rules.VOTE.note(candidate="n2", term=1)))
    log(turn(1_500_010, "n3", rules.VOTE.note(candidate="n2", term=1)))
    assert list(text_lines(log.lines)) == [
        "   1.500000  n1 and n3 vote for n2 in term 1.  [Raft 5.2, 5.4, raft.5.2.vote]"
    ]
    (short,) = text_lines(log.lines, services=2, rules=False)
    assert short.endswith("raft: n1 and n3 vote for n2 in term 1.  [Raft 5.2, 5.4]")
    first, _ = map(json.loads, json_lines(log.lines).splitlines())
    assert first == {
        "at": 1_500_000,
        "nodes": ["n1"],
        "service": "raft",
        "sort": "note",
        "what": "votes for n2 in term 1",
        "sentence": "n1 votes for n2 in term 1.",
        "why": "Raft 5.2, 5.4",
        "rule": "raft.5.2.vote",
        "messages": [],
    }


def test_links_that_suffer_the_same_are_told_in_few_words() -> None:
    ends = (("n1", "n3"), ("n1", "n4"), ("n2", "n3"), ("n2", "n4"), ("n4", "n5"), ("n5", "n4"))
    assert directions([Cut(*each) for each in ends]) == "n4 ⇄ n5 and n1 n2 → n3 n4"


def test_the_first_line_that_cites_the_dissertation_says_whose_it_is() -> None:
    sources = ("Raft 5.2", "dissertation 9.6", "dissertation 6.2")
    lines = [LogLine(at, at, Sort.NOTE, "n1", f"says {at}", source) for at, source in enumerate(sources)]
    cited = [each.partition("[")[2] for each in text_lines(lines)]
    assert cited == ["Raft 5.2]", "Ongaro's dissertation 9.6]", "dissertation 6.2]"]

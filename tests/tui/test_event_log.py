"""The event log: a bounded record of what happened, in words."""

from __future__ import annotations

from algorithms.machine import Note, Received, Record, Send, TimerFired
from algorithms.paxos import rules as paxos
from algorithms.raft import rules
from algorithms.raft.messages import AppendEntries, RequestVote
from algorithms.replicated.messages import ClientResponse
from nodes.faults import Cut, Kill, Restart, Slow
from nodes.observation import Booted, Crashed, Injected, Lost, Turn
from playground.model.log_line import Sort
from playground.model.spec import Spec, service_of
from tui.capture.log import MAX_LINES, SHOWN, ScreenLog
from tui.dashboard.events import rows_of

BEAT = AppendEntries(3, "n1", 0, 0, (), 0, 1)


def turn(at: int, node: str, *effects: Record, event: Record | None = None) -> Turn:
    return Turn(at, node, "raft", event or TimerFired("election"), effects)  # type: ignore[arg-type]


def told(log: ScreenLog) -> list[tuple[Sort, str, str]]:
    return [(line.sort, line.node, line.text) for line in log.lines]


def log_of(*observations: Turn | Lost | Injected | Crashed | Booted) -> ScreenLog:
    log = ScreenLog(Spec().services)
    for each in observations:
        log(each)
    return log


def test_a_note_is_a_line_with_its_paper() -> None:
    (line,) = log_of(turn(5, "n1", Note("votes for n2", "Raft 5.2"))).lines
    assert (line.number, line.at, line.node, line.text, line.source) == (1, 5, "n1", "votes for n2", "Raft 5.2")


def test_the_sort_follows_from_what_the_turn_does() -> None:
    log = log_of(
        turn(1, "n1", Note("asks"), Send("n2", RequestVote(3, "n1", 0, 0))),
        turn(2, "n1", Note("wins", *reversed(rules.WIN)), Send("n2", BEAT)),
        turn(3, "n1", Note("beats again"), Send("n2", BEAT)),
        turn(4, "c1", Note("has it"), event=Received("n1", ClientResponse(1, "ok"))),
    )
    assert [line.sort for line in log.lines] == [Sort.ELECTION, Sort.LEADER, Sort.NOTE, Sort.CLIENT]


def test_a_note_stands_out_by_the_rule_that_it_cites_whatever_its_words_are() -> None:
    log = log_of(turn(1, "n1", Note("any words", *reversed(rules.COMMIT))), turn(2, "n1", Note("commit index -> 7")))
    assert [line.sort for line in log.lines] == [Sort.COMMIT, Sort.NOTE]


def test_a_leader_that_gives_up_stands_out_and_a_follower_by_the_same_rule_does_not() -> None:
    log = ScreenLog((service_of("paxos", "raft"),))
    log(turn(1, "n1", Note("leads", *reversed(paxos.LEAD))))
    log(turn(2, "n1", Note("gives up", *reversed(paxos.FOLLOW))))
    log(turn(3, "n2", Note("follows", *reversed(paxos.FOLLOW))))
    assert [line.sort for line in log.lines] == [Sort.LEADER, Sort.ELECTION, Sort.NOTE]


def test_nodes_that_say_the_same_share_a_line() -> None:
    log = log_of(*(turn(10 * n, f"n{n}", Note("votes for n1 in term 2")) for n in (2, 3, 4)))
    assert told(log) == [(Sort.NOTE, "n2 n3 n4", "votes for n1 in term 2")]


def test_a_node_that_says_the_same_twice_has_two_lines() -> None:
    log = log_of(turn(1, "n2", Note("waits")), turn(2, "n2", Note("waits")))
    assert len(log.lines) == 2


def test_retries_of_one_client_are_counted_in_one_line() -> None:
    answer = Received("n1", ClientResponse(1, "not_leader"))
    log = log_of(*(turn(n, "c1", Note(f"request {n}: does not lead"), event=answer) for n in range(1, 6)))
    (line,) = log.lines
    assert (line.text, line.more) == ("request 1: does not lead", 4)


def test_what_is_done_to_several_links_at_once_is_one_line() -> None:
    log = log_of(*(Injected(7, Cut(*ends)) for ends in (("n1", "n2"), ("n1", "n3"), ("n2", "n1"), ("n3", "n1"))))
    assert told(log) == [(Sort.TROUBLE, "", "n1 ⇄ n2 n3 cut")]
    log(Injected(7, Cut("n2", "n3")))
    assert told(log) == [(Sort.TROUBLE, "", "n1 ⇄ n2 n3 and n2 → n3 cut")]
    log(Injected(8, Cut("n3", "n2")))
    assert [line.number for line in log.lines] == [1, 2]


def test_a_packet_lost_by_a_cut_stays_in_the_log() -> None:
    lost = Lost(7, 4, "n1", "n2", "raft", BEAT, "the link was cut")
    log = log_of(Injected(7, Cut("n1", "n2")), lost, Injected(7, Cut("n2", "n1")))
    assert [line.text for line in log.lines] == ["n1 ⇄ n2 cut", "AppendEntries to n2 is lost: the link was cut"]


def test_ways_that_differ_are_two_lines() -> None:
    log = log_of(Injected(7, Slow("n1", "n2", 1000)), Injected(7, Slow("n2", "n1", 2000)))
    assert len(log.lines) == 2


def test_losses_are_reported_once_for_each_reason_until_something_changes() -> None:
    lost = Lost(5, 4, "n1", "n2", "raft", BEAT, "the link is cut")
    log = log_of(lost, lost, lost, Injected(6, Kill("n3")), lost)
    assert [line.sort for line in log.lines] == [Sort.LOST, Sort.DOWN, Sort.LOST]
    assert log.lines[0].text == "AppendEntries to n2 is lost: the link is cut"
    assert len(log.lost) == 4


def test_a_node_that_crashes_itself_says_why() -> None:
    log = log_of(Crashed(5, "n1", "its disk failed"), Booted(9, "n1", 2))
    assert told(log) == [(Sort.DOWN, "n1", "crashed itself: its disk failed"), (Sort.UP, "n1", "begins life 2")]


def test_a_restart_is_reported_once() -> None:
    assert told(log_of(Injected(9, Restart("n1")), Booted(9, "n1", 2))) == [(Sort.UP, "n1", "restarted")]


def test_a_long_run_needs_no_more_memory_than_a_short_one() -> None:
    log = ScreenLog(Spec().services)
    for number in range(20_000):
        log(turn(number * 1_000_000, "n1", Note(f"note {number}"), event=Received("n2", BEAT)))
    assert len(log.lines) == MAX_LINES
    assert log.total == 20_000
    assert len(log.log_excerpt().lines) == SHOWN


def test_marks_are_what_is_loud() -> None:
    log = log_of(turn(1, "n1", Note("waits")), Injected(2, Kill("n1")))
    assert log.marks_of("raft") == ((2, Sort.DOWN),)


def test_a_filter_looks_at_node_words_and_paper_in_any_case() -> None:
    log = log_of(turn(1, "n1", Note("votes", "Raft 5.2")), turn(2, "n2", Note("waits")))
    for words, numbers in (("VOTE", [1]), ("n2", [2]), ("raft 5.2", [1]), ("zebra", []), ("", [1, 2])):
        assert [line.number for line in log.log_excerpt(words).lines] == numbers


def test_lines_are_the_same_object_while_nothing_is_new() -> None:
    log = log_of(turn(1, "n1", Note("votes for n9")))
    first = log.log_excerpt()
    assert log.log_excerpt() is first
    log(turn(2, "n2", Note("votes for n9")))
    assert log.log_excerpt() is not first
    assert log.log_excerpt().lines[0].node == "n1 n2"


def test_somebody_else_may_have_a_line() -> None:
    log = ScreenLog(Spec().services)
    log.say(9, Sort.WRONG, "n1", "two leaders in term 5", "Raft 5.2")
    assert told(log) == [(Sort.WRONG, "n1", "two leaders in term 5")]


def test_routine_is_shown_only_when_the_key_or_the_filter_asks_for_it() -> None:
    commit = rules.COMMIT.note(index=7)
    log = log_of(turn(1, "n1", commit), turn(2, "n2", Note("waits")))
    assert [each.node for each in log.log_excerpt().lines] == ["n2"]
    assert [each.node for each in log.log_excerpt(routine=True).lines] == ["n1", "n2"]
    assert [each.node for each in log.log_excerpt("commits").lines] == ["n1"]
    assert log.log_excerpt("n1").lines == ()


def test_merging_keeps_the_times_and_the_order_of_faults() -> None:
    done = (1, Restart("n2")), (1, Kill("n1")), (1, Restart("n1")), (2, Restart("n3")), (2, Restart("n4"))
    log = log_of(*(Injected(*each) for each in done))
    assert [(line.at, line.node) for line in log.lines] == [(1, "n2"), (1, "n1"), (1, "n1"), (2, "n3 n4")]


def test_the_count_of_similar_events_follows_the_whole_sentence() -> None:
    asked = turn(4, "c1", Note("word " * 9 + "end"), event=Received("n1", ClientResponse(1, "ok")))
    _, last = rows_of(list(log_of(asked, asked).lines), 50, 30, 0, False)
    assert last.text.endswith("end (+1 similar)")

"""A script carries out its steps in order at their times, and reports the results."""

from __future__ import annotations

from playground.cluster.session import Session
from playground.io import write_duration
from playground.language import parse_step
from playground.model.line import Line
from playground.model.spec import Spec
from playground.scripts.steps.script import Script

MS = 1_000
SECOND = 1_000_000


def session(seed: int = 1) -> Session:
    return Session(Spec(), seed)


def lines(*texts: str) -> tuple[Line, ...]:
    return tuple(Line(number, parse_step(text)) for number, text in enumerate(texts, 1))


def played(*texts: str, schedule: tuple[str, ...] = ()) -> Script:
    script = Script(session(), lines(*texts), "test", lines(*schedule))
    script.play()
    return script


def done(script: Script) -> list[tuple[int, str]]:
    return [(each.at, each.text) for each in script.session.interventions]


def untrue(script: Script) -> list[tuple[int, str]]:
    return [(each.line, each.detail) for each in script.claims if not each.held]


def test_a_command_alone_is_carried_out_at_once() -> None:
    assert done(played("kill n1", "kill n2")) == [(0, "kill n1"), (0, "kill n2")]


def test_at_is_a_time_of_the_scenario() -> None:
    assert done(played("at 300ms kill n1", "at 200ms kill n2")) == [(300 * MS, "kill n1"), (300 * MS, "kill n2")]


def test_after_counts_from_the_step_before() -> None:
    assert done(played("at 300ms kill n1", "after 200ms restart n1")) == [
        (300 * MS, "kill n1"),
        (500 * MS, "restart n1"),
    ]


def test_a_scenario_begins_when_its_script_does() -> None:
    late = session()
    late.run_until(SECOND)
    script = Script(late, lines("at 300ms kill n1"), "test")
    script.play()
    assert done(script) == [(1_300 * MS, "kill n1")]


def test_the_next_step_waits_for_the_whole_chain() -> None:
    script = played("kill n1 then restart it after 2s", "kill n2")
    assert done(script) == [(0, "kill n1"), (2 * SECOND, "restart n1"), (2 * SECOND, "kill n2")]


def test_every_goes_on_beside_the_steps_that_follow() -> None:
    script = played("every 1s for 3s pause n1 then resume n1 after 400ms", "at 1500ms kill n2")
    assert done(script) == [
        (1_000 * MS, "pause n1"),
        (1_400 * MS, "resume n1"),
        (1_500 * MS, "kill n2"),
        (2_000 * MS, "pause n1"),
        (2_400 * MS, "resume n1"),
        (3_000 * MS, "pause n1"),
        (3_400 * MS, "resume n1"),
    ]


def test_a_point_that_is_never_reached_makes_the_story_untrue() -> None:
    script = played("when n3 syncs hard_stat kill n3", "whenever n3 sends TimeoutNow kill n3", "fire election on n3")
    script.session.run_until(SECOND)
    script.fail_unfired_triggers()
    assert untrue(script) == [(1, "the trigger never fired")]
    script = played("when n3 syncs hard_state kill n3", "fire election on n3", "wait until not up(n3) within 1s")
    script.fail_unfired_triggers()
    assert untrue(script) == []


def test_a_change_of_leader_is_acted_upon_once_or_every_time_until_the_last_step_has_ended() -> None:
    for word in ("when", "whenever"):
        script = played(
            "fire election on n1",
            f"{word} leader(raft) changes pause it then resume it after 400ms",
            "wait until leader(raft) == n1 within 1s",
            "wait 1s",
        )
        paused = [text.split()[1] for _, text in done(script) if text.startswith("pause")]
        resumed = [text.split()[1] for _, text in done(script) if text.startswith("resume")]
        assert paused == resumed
        assert paused[0] == "n1"
        assert (len(paused) > 1) == (word == "whenever")


def test_firings_of_an_every_may_overlap_and_each_knows_its_own_it() -> None:
    script = played("every 1s for 3s kill random then restart it after 2500ms")
    killed = [text.split()[1] for _, text in done(script) if text.startswith("kill")]
    restarted = [text.split()[1] for _, text in done(script) if text.startswith("restart")]
    assert len(set(killed)) == 3
    assert killed == restarted


def test_what_an_every_cannot_do_is_left_out() -> None:
    script = played("kill all", "every 1s for 3s kill leader(raft) then restart it after 100ms")
    assert script.left_out == 3
    assert script.claims == []


def test_what_a_step_cannot_do_is_a_claim_that_did_not_hold() -> None:
    script = played("wait 100ms", "kill leader(raft)", "kill n1")
    assert untrue(script) == [(2, "raft currently has no leader")]
    assert done(script) == [(100 * MS, "kill n1")]


def test_a_wait_ends_as_soon_as_its_condition_holds() -> None:
    script = played("wait until leader(raft) within 2s", "kill leader(raft)")
    (at, _), world = done(script)[0], session().world
    world.run_until(at - 2 * MS)
    assert all(view.role != "leader" for name in Spec().nodes if (view := world.view(name, "raft")))  # type: ignore[attr-defined]
    assert [each.held for each in script.claims] == [True]


def test_a_wait_in_vain_ends_when_it_has_said_and_tells_what_was() -> None:
    script = played("kill n1", "wait until up(n1) within 300ms", "restart n1")
    assert untrue(script) == [(2, "timed out after 300ms: up(n1) is false")]
    assert done(script)[-1] == (300 * MS, "restart n1")


def test_an_expectation_is_checked_where_it_stands() -> None:
    script = played("kill n1", "expect up(n1)", "expect not up(n1)")
    assert untrue(script) == [(2, "up(n1) is false")]
    assert script.claims[0].text == "expect up(n1)"


def test_an_expectation_for_a_time_must_hold_all_that_time() -> None:
    script = played("every 500ms for 500ms kill n1", "expect up(n1) for 400ms", "expect up(n1) for 400ms")
    held, broken = (claim for claim in script.claims if claim.is_expectation)
    lasted = broken.at - held.at
    assert untrue(script) == [(3, f"false after {write_duration(lasted)}: up(n1) is false")]
    assert 100 * MS <= lasted <= 101 * MS


def test_let_gives_a_node_a_name_that_stays_with_it() -> None:
    script = played(
        "wait until leader(raft) within 2s",
        "let old = leader(raft)",
        "kill old",
        "wait until leader(raft) != old within 3s",
        "let new = leader(raft)",
        "let same = old",
        "restart same",
        "expect leader(raft) == new and up(old)",
    )
    assert untrue(script) == []
    assert done(script)[0][1].split()[1] == done(script)[1][1].split()[1]


def test_it_means_the_nodes_of_the_previous_step() -> None:
    assert [text for _, text in done(played("kill n2 n3", "restart it"))] == ["kill n2 n3", "restart n2 n3"]


def test_a_fault_schedule_goes_on_beside_the_steps_and_each_line_on_its_own() -> None:
    script = played("at 2s kill n5", schedule=("at 1s kill n1 then restart n1 after 2s", "at 1500ms kill n2"))
    assert done(script) == [
        (1_000 * MS, "kill n1"),
        (1_500 * MS, "kill n2"),
        (2_000 * MS, "kill n5"),
        (3_000 * MS, "restart n1"),
    ]


def test_names_that_are_handed_in_can_be_used_and_are_kept() -> None:
    names: dict[str, tuple[object, ...]] = {}
    first = Script(session(), lines("let old = n3"), "test", names=names)  # type: ignore[arg-type]
    first.play()
    second = Script(first.session, lines("kill old"), "test", names=names)  # type: ignore[arg-type]
    second.play()
    assert done(second) == [(0, "kill n3")]


def test_the_same_seed_plays_the_same_script_in_the_same_way() -> None:
    story = (
        "wait until leader(raft) within 2s",
        "every 700ms for 5s kill random then restart it after 900ms",
        "wait 6s",
    )
    assert done(played(*story)) == done(played(*story))


def test_a_script_asks_to_be_looked_at_only_when_something_is_due() -> None:
    script = Script(session(), lines("wait 5s"), "test")
    script.advance()
    assert script.next_at() == 5 * SECOND
    script.advance()
    assert script.next_at() == 5 * SECOND
    script.session.run_until(5 * SECOND)
    script.advance()
    assert script.next_at() is None


# ---------------------------------------------------------------- what is refused

LEADING = "wait until leader(raft) within 2s"
DEAD = ("kill n1", LEADING, "put x 0 on c1", "wait 500ms", "members n1 leader(raft)")
"""One of these two steps could not be carried out."""


def checked_claims(*texts: str) -> list[tuple[int, bool]]:
    return [(each.line, each.held) for each in played(*texts).checked_claims()]


def test_a_refused_step_has_failed_unless_it_says_so() -> None:
    assert checked_claims(*DEAD, "wait 2s") == [(2, True), (5, False)]
    assert checked_claims(*DEAD[:-1], f"{DEAD[-1]} refused", "wait 2s") == [(2, True), (5, True)]


def test_a_refusal_that_the_story_asks_for_fails_nothing() -> None:
    assert checked_claims(*DEAD, "wait 2s", "expect answer() == failed") == [(2, True), (7, True)]
    assert checked_claims(*DEAD, "wait 2s", "expect answer() == done") == [(2, True), (5, False), (7, False)]


def test_what_says_refused_must_be_refused() -> None:
    script = played(LEADING, "put x 1 refused", "wait 1s")
    assert [(each.line, each.detail) for each in script.checked_claims() if not each.held] == [
        (2, "it was not rejected")
    ]
    assert checked_claims("kill n1 refused") == [(1, False)]


def test_what_makes_no_sense_when_its_time_comes_is_refused_too() -> None:
    assert checked_claims("kill leader(raft) refused") == [(1, True)]


def test_refused_commands_are_reported_with_their_reasons() -> None:
    script = played(*DEAD, "wait 2s", "kill all", "put x 1 on c1", "wait 10s")
    refused, unknown = script.not_done()
    assert (refused.line, refused.outcome) == (5, "refused")
    assert refused.command.startswith("raft: members n1 ")
    assert "not a majority" in refused.reason
    assert (unknown.line, unknown.outcome) == (8, "unknown")
    recorded = {each.text: each.reason for each in script.session.recording().interventions}
    assert recorded[refused.command] == refused.reason
    assert recorded["kill n1"] == ""


def test_a_step_is_not_to_blame_if_a_random_fault_kills_the_client_that_has_not_taken_its_request() -> None:
    steps = "pause c1", "put x 1 on c1", "wait 200ms"
    script = played(*steps, schedule=("at 100ms kill c1",))
    assert [each.reason for each in script.not_done()] == ["c1 went down"]
    assert all(each.held for each in script.checked_claims())
    assert not all(each.held for each in played(*steps, "kill c1").checked_claims())

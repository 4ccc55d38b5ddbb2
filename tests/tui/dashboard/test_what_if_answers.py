""" "What if": the last fault, which of them suit it, and their answers."""

import random
from contextlib import closing
from itertools import product

import pytest
from helpers.drawn_scripts import SETTINGS, drawn_script
from helpers.measured import figures_between, scenario_of
from helpers.play import random_play
from helpers.screen.piloting import answer, let_pass, newcomer, press, shown, without_frames
from helpers.screen.started import showing
from helpers.small_clusters import working
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.units import MS, SECOND
from playground.cluster.recording import Intervention
from playground.cluster.session import play_again
from playground.config.default_cluster import showcase
from playground.config.variation import varied
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Column
from playground.experiments.what_if.contrast import Contrast, Topic, outages_of, pauses_of
from playground.experiments.what_if.sentence import sentence_of
from playground.health.state import WHOLE
from playground.io.job import Job
from playground.model.spec import Spec
from playground.narration.live.outcome import Account
from playground.record.experience import Experience
from playground.record.figures import Period, ServiceFigures
from playground.record.incidents.record import Incident, IncidentKind, Incidents
from playground.record.measured.history import RequestHistory
from playground.record.measured.intervals import Interval
from playground.record.metrics import metrics_of
from playground.record.overview import Overview
from playground.record.request_stats import stats_of
from playground.record.run_record import RunRecord
from playground.runner.run import played
from playground.scripts.files.scenario import load
from playground.text import lasting
from tui.dialogs.progress import Progress
from tui.dialogs.waiting import Waiting
from tui.filming.replay import Replay
from tui.live.answering import answer_to
from tui.live.last_fault import first_fault, last_fault
from tui.live.pace import AUTOMATIC, UNLIMITED, Pace
from tui.live.runs import scenario_run, scenario_run_for_viewer
from tui.live.what_if import WhatIf, concerned, suggestions
from tui.screens.watching import time_to_play
from tui.systems.what_if import FaultKind, Question

TILES = ("ring", "raft", "broker")


@pytest.mark.parametrize(
    ("commands", "kind", "servers"),
    [
        ([], FaultKind.NONE, ""),
        (["raft: get x on app1"], FaultKind.NONE, ""),
        (["kill n3", "restart n3"], FaultKind.KILL, "n3"),
        (["kill n3", "restart n3", "kill n1"], FaultKind.KILL, "n1"),
        (["kill n3", "pause n1"], FaultKind.KILLS, "n1 n3"),
        (["kill n3", "partition n1 n2 app1 | n3 n4 n5 app2", "heal"], FaultKind.PARTITION, "n1 n2"),
        (["cut n4 -- n1 n2 n3 n5"], FaultKind.PARTITION, "n4"),
        (["cut n1 -> n2"], FaultKind.LINK, "n1 n2"),
        (["slow n1 -- n2 200ms"], FaultKind.LINK, "n1 n2"),
        (["ring: add node n6 on app1", "partition n1 n6 | n2 n3 n4 n5"], FaultKind.NODE, ""),
        (["broker: consume orders --group billing on c3"], FaultKind.CONSUMER, ""),
        (["kill app1"], FaultKind.OTHER, ""),
    ],
)
def test_the_last_fault_is_the_last_command_that_broke_or_moved_something(commands, kind, servers):
    fault = last_fault([Intervention(SECOND, each) for each in commands], Spec(clients=("app1", "app2")))
    assert (fault.kind, " ".join(fault.servers)) == (kind, servers)


def test_a_setting_of_one_service_concerns_no_other_and_the_size_concerns_all_tiles():
    usual = showcase()
    assert concerned(usual, varied(usual, ["raft.pre_vote=false"]), TILES) == ["raft"]
    assert concerned(usual, varied(usual, ["nodes=7"]), TILES) == list(TILES)


# ---------------------------------------------------------------- the sentence


def effect(outage=0, is_open=False, lag=0, served=100, latency=9 * MS, partitions=0, **figures):
    """The record of 6 s. `outage` is in ms, and affects so many of six `partitions`, or a service without shards."""
    length = outage * MS
    shards = tuple("abcdef"[:partitions])
    period = Period(0, length, length, length, shards, 6 if shards else 0, is_open=is_open)
    intervals = tuple(Interval(shard, False, 0, length, is_open) for shard in shards or [WHOLE])
    incidents = [Incident("s", IncidentKind.OUTAGE, period, intervals=intervals)] if outage else []
    figures = {"lost_writes": 0, "stale_reads": 0, "unread_for": lag, "shard_noun": "partition", **figures}
    figures = ServiceFigures(served, served, 100, length, latency, None, **figures)
    experience = Experience(figures, (), None, (), 100 * MS, has_read=True, history=RequestHistory(6 * SECOND))
    overview = Overview(Spec(), 6 * SECOND, (), {"s": experience}, {"s": figures}, end_states={"s": None})
    record = RunRecord(overview=overview, figures=overview.figures)
    vars(overview)["incidents"] = {"s": Incidents(incidents)}
    vars(record)["metrics"] = tuple(metrics_of("s", figures, None))
    return record


def columns_of(old, new):
    return [Column("old", [old]), Column("new", [new])]


def contrast_of(old, new):
    return Contrast(columns_of(old, new), "s")


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        (effect(200), effect(1200), "Unavailable for 1.2 s instead of 200 ms."),
        (effect(200), effect(6000, is_open=True), "Unavailable for at least 6 s instead of 200 ms."),
        (effect(900), effect(lost_writes=1), "Lost writes rise from 0 to 1, but no outage"),
        (effect(), effect(latency=4 * MS), "Median latency is 4 ms instead of 9 ms."),
        (effect(lag=800 * MS), effect(lag=50 * MS), "The longest consumer lag is 50 ms instead of 800 ms."),
        (effect(lag=200 * MS), effect(lag=50 * MS), "No clear difference"),
        (effect(recovery={"hints": 3}), effect(recovery={"hints": 9}), "Hints rise from 3 to 9."),
        (effect(stale_reads=1), effect(failed=2), "Stale reads drop from 1 to 0, but failed requests rise from 0"),
        (effect(210), effect(240), "No clear difference: in both runs, the outage lasts 210 ms or 240 ms."),
        (effect(), effect(slow=2), "No clear difference in 6 s: both runs serve every request."),
        (effect(6000, is_open=True), effect(3000, is_open=True), "No difference in 6 s: the outage is ongoing"),
        (effect(5000), effect(2000, is_open=True), "Too soon to tell"),
        (effect(served=2), effect(served=2), "Not enough data"),
    ],
)
def test_the_sentence_claims_only_what_the_figures_show(old, new, words):
    assert sentence_of(contrast_of(old, new)).startswith(words)


def test_a_longer_outage_of_one_partition_is_better_than_a_shorter_one_of_five():
    (found,) = contrast_of(effect(1000, partitions=5), effect(2000, partitions=1)).differences
    assert not found.has_risen


@pytest.mark.parametrize(
    ("new", "topics"),
    [
        (effect(900, lost_writes=1, stale_reads=9), [Topic.HARM, Topic.WAITING]),
        (effect(900, stale_reads=9), [Topic.HARM, Topic.WAITING]),
        (effect(900, latency=50 * MS), [Topic.WAITING, Topic.LATENCY]),
    ],
)
def test_the_gravest_difference_is_the_one_with_which_a_comparison_starts(new, topics):
    found = contrast_of(effect(), new).differences
    assert [difference.topic for difference in found] == topics
    first_row = ComparisonTable(columns_of(effect(), new)).rows[0]
    assert first_row.name == {"downtime": "longest_outage"}.get(found[0].name, found[0].name)


# ---------------------------------------------------------------- real runs


def after(service, *commands, at=SECOND):
    """One service of the default cluster, at the instant of these commands."""
    whole = showcase()
    own = tuple(each for each in whole.services if each.name == service)
    run = Replay(replace(whole, services=own, workload=replace(whole.work(service), service=""), workloads=()), 1)
    run.session.run_until(at)
    for command in commands:
        run.session.do(command)
    run.update_branch()
    return run


def asked(run, question):
    spec = varied(run.session.spec, question.settings)
    return answer_to(question, spec, run.session, run.branches, list(run.session.timelines))


def offered(run):
    fault = last_fault(run.session.interventions, run.session.spec)
    return suggestions(run, WhatIf(run.session.spec), fault, list(run.session.timelines))


@pytest.mark.parametrize(
    "story",
    cases(
        quick=["raft; kill leader"],
        slow=["raft"],
        long=[
            "raft; kill leader; kill follower", "raft; isolate leader", "raft; cut leader -- follower",
            "ring; kill n3", "ring; kill n3 n4", "ring; cut n1 -- n3", "ring; partition n1 n2 app2 | n3 n4 n5 app1",
            "broker", "broker; kill n3", "broker; kill n3 n4", "broker; isolate n3", "broker; slow n1 -- n3 200ms",
            "ring; add node n6", "broker; add consumer",
        ],
    ),
)  # fmt: skip
def test_each_question_that_is_offered_has_an_answer_that_differs(story):
    run = after(*story.split("; "))
    questions = offered(run)
    assert questions
    for question in questions:
        found = asked(run, question)
        assert found.stated, f"What if {question.words}? {found.sentence}"
    assert run.branches.names == ["main"]


def test_two_services_that_ask_for_the_same_cluster_get_one_question():
    spec = varied(Spec(), ['services=["a", "b"]', "a.kind=raft", "b.kind=raft"])
    run = Replay(spec, 1)
    run.session.do("kill n1 n2 n3")
    assert [each.settings for each in offered(run)] == [("nodes=7",)]


def test_the_ring_offers_only_one_kind_of_strict_quorum():
    questions = offered(after("ring", "kill n1 n2", at=100 * MS))
    assert sum("ring.sloppy_quorum=false" in each.settings for each in questions) == 1


@pytest.mark.parametrize("then", cases(slow=["heal", "kill n5"], long=["load 2", "add node n6"]))
def test_after_stale_reads_a_strict_quorum_comes_first_and_trades_those_of_the_tile_for_failed_requests(then):
    run = after("ring", "partition n1 n2 app2 | n3 n4 n5 app1")
    run.session.run_until(6 * SECOND)
    run.session.do(then)
    run.session.run_until(7 * SECOND)
    run.update_branch()
    found = asked(run, offered(run)[0])
    old, new = (own.figures for own in found.runs)
    assert found.question.settings == ("ring.sloppy_quorum=false",)
    assert old.stale_reads == run.monitor.services["ring"].harm.stale > new.stale_reads == 0
    failures = f"failed requests rise from {old.failed} to {new.failed}"
    assert found.sentence == f"Stale reads drop from {old.stale_reads} to 0, but {failures}."


@pytest.mark.slow
def test_both_runs_count_slow_requests_by_the_same_threshold():
    run = after("raft", "cut n1 -- n2")
    found = asked(run, Question("the nodes were far apart", ("network.latency=20ms..40ms",)))
    old, new = found.runs
    assert new.figures.slow > old.figures.slow
    assert found.repetition.session.timelines["raft"].slow_threshold == run.session.timelines["raft"].slow_threshold


@pytest.mark.slow
def test_hash_mod_n_is_compared_in_the_replicas_that_the_join_moves_even_while_a_node_is_down():
    run = after("ring", "kill n3")
    run.session.run_until(2 * SECOND)
    run.session.do("add node n6")
    run.update_branch()
    question = next(question for question in offered(run) if "ring.placement=modulo" in question.settings)
    found = asked(run, question)
    old, new = (metric.value for metric in found.stated[0])
    assert old == found.runs[0].figures.moves[0].gained["n6"] < new
    assert f"{new} replicas" in found.sentence
    assert f"instead of {old}" in found.sentence


COUNTED = ("requests", "served", "failed", "waiting", "slow", "outage", "total_outage", "peak", "stale_reads")


def counted(figures, *further):
    return {name: getattr(figures, name) or 0 for name in (*COUNTED, *further)}


def counted_on_screen(recording, own):
    """What a screen that shows the whole run from time 0 counts during the time of this record of a service."""
    run = Replay(recording.spec, recording.seed)
    play_again(run.session, recording, own.since - 1)
    account = Account(run.recorder.services[own.name], own.since)
    play_again(run.session, recording, own.experience.history.until)
    return account.cost(run.now).figures


def assert_true_of_both_runs(found, seed):
    further = ("lost_writes", "unread_for", "unknown", "cut_off", "outage_count")
    for branch, own in zip((found.branch, found.repetition.finish()), found.runs, strict=True):
        assert counted(own.figures, *further) == counted(counted_on_screen(branch.recording(seed), own), *further)


@pytest.mark.parametrize(
    ("seed", "is_alone"), cases(slow=product([1, 2, 3], [True]), long=product(range(1, 25), [False]))
)
def test_both_records_have_the_numbers_of_the_same_two_runs_as_scripts(seed, is_alone):
    service = list(SETTINGS)[seed % len(SETTINGS)]
    text = drawn_script(seed) + "wait 2s\n"
    if is_alone:
        text = f'set services=["{service}"]\n{text}'
    setting = next(setting for setting in SETTINGS[service] if setting not in text)
    scenarios = scenario_of(text), scenario_of(text, setting)
    overviews = [played(scenario).result().overview for scenario in scenarios]
    end = overviews[0].until
    with closing(scenario_run_for_viewer(scenarios[0], seed, Pace(UNLIMITED))) as run:
        run.run_to(SECOND // 2)
        run.save_keyframe()
        run.run_to(end)
        run.update_branch()
        fault = first_fault(run.session.interventions, run.session.spec)
        question = Question("", (setting,), service=service, fault=fault, watch_for=end - fault.at)
        found = answer_to(question, scenarios[1].spec, run.session, run.branches, list(run.session.timelines))

    for own, overview in zip(found.runs, overviews, strict=True):
        script = overview.service(service)
        experience = script.experience
        assert (own.since, own.experience.history) == (fault.at, experience.history)
        assert counted(own.figures) == counted(figures_between(experience, fault.at, end + 1))
        requests = [request for request in experience.requests if request.ended >= fault.at]
        assert own.figures.latency_p50 == stats_of(requests, experience.slow_threshold).latency_p50
        outages = [outage for outage in outages_of(script) if outage.period.until >= fault.at]
        assert [(it.period, it.impact) for it in outages_of(own)] == [(it.period, it.impact) for it in outages]
        assert pauses_of(own) == [pause for pause in pauses_of(script) if pause.until >= fault.at]
        assert own.figures.recovery == script.end.recovery
        assert own.figures.imbalance == script.figures.imbalance


@pytest.mark.parametrize("seed", cases(slow=[5], long=range(6, 16)))
def test_the_figures_are_those_of_the_present_run_and_of_the_one_that_the_user_can_go_on_in(seed):
    recording = random_play(showing(), seed, moves=2 + seed % 5)
    run = Replay(recording.spec, seed)
    for at in (*range(SECOND, recording.until, 2 * SECOND), recording.until):
        play_again(run.session, recording, at)
        run.save_keyframe()
    run.update_branch()
    found = asked(run, random.Random(seed).choice(offered(run)))
    assert_true_of_both_runs(found, seed)
    unwatched = run.branches.repetition(run.session, found.question.settings, False, found.service).finish()
    assert found.repetition.finish().recording(seed) == unwatched.recording(seed)


@pytest.mark.slow
def test_a_fault_of_a_scenario_is_measured_from_when_its_step_comes_in_each_run():
    with closing(scenario_run(load("raft-leader-crash"), 1, AUTOMATIC)) as run:
        run.run_to(2 * SECOND)
        run.update_branch()
        found = asked(run, offered(run)[0])
    new = found.repetition.finish()
    assert found.runs[1].since == last_fault(new.interventions, new.spec).at != found.runs[0].since
    assert_true_of_both_runs(found, 1)


@pytest.mark.slow
def test_the_present_run_is_not_played_from_its_start_and_the_progress_rises_to_its_end(monkeypatch):
    run = after("raft", at=8 * SECOND)
    run.save_keyframe()
    run.session.run_until(9 * SECOND)
    run.update_branch()
    seen = []

    class InTurn:
        """Stands in for a job's thread, and looks at the job at each checkpoint."""

        def start(self, work):
            self.work = work

        def give_way(self, seconds):
            seen.append((job.reached, job.share()))

    runner = InTurn()
    monkeypatch.setattr(Job, "make_runner", lambda _: runner)
    job = Job(lambda: asked(run, offered(run)[0]))
    runner.work()
    instants, shares = zip(*seen, strict=True)
    assert instants.count(SECOND) == 1
    assert list(shares) == sorted(shares)
    assert Progress("playing", job).update().startswith("Playing: 100%")


def test_raft_offers_no_other_election_timeout_after_the_death_of_a_follower():
    assert offered(after("raft", "kill follower", at=400 * MS)) == []


@pytest.mark.slow
def test_an_outage_lasts_one_election_timeout_also_if_the_fault_had_to_wait_for_the_first_leader():
    settings = ("raft.election_timeout_shortest=2s", "raft.election_timeout_longest=2100ms")
    found = asked(after("raft", "kill leader"), Question("it were 2 s", settings))
    old, new = found.runs
    assert new.since > 2 * SECOND > old.since
    outage = outages_of(new)[-1].period
    assert not outage.is_open
    assert 1_900 * MS < outage.until - new.since < 2_500 * MS
    assert found.time_shown > outage.until - new.since


@pytest.mark.slow
async def test_a_question_leads_to_its_answer_then_to_both_runs_and_then_into_the_new_one(monkeypatch):
    monkeypatch.setattr(Waiting, "after", 600.0)
    app = without_frames(newcomer(working(Spec(), rate=20)))
    async with app.run_test(size=(80, 24)) as pilot:
        await let_pass(app, pilot, 1_200 * MS)
        answer(app, "kill leader")
        await press(pilot, "W", "enter")
        old, new = (own.incidents.outages[0].period.longest for own in app.screen.answer.runs)
        assert new >= 400 * MS > old
        stated = f"Unavailable for {lasting(new)} instead of {lasting(old)}."
        assert stated in shown(app)
        await press(pilot, "W", "m", "7", "enter")
        assert "What if nodes were set to 7?" in shown(app)
        await press(pilot, "W", "1", "enter")
        screen = app.screen
        assert " before " in shown(app)
        while screen.at < screen.sides[0].branch.end + old + 50 * MS:
            screen.play_frame()
        await press(pilot, "space")
        assert all(words in shown(app) for words in (stated, "leads term 2", "is down", " was killed."))
        await press(pilot, "enter")
        assert app.main.run.session.spec.services[0].settings.election_timeout_shortest == 500 * MS
        assert len(app.main.run.branches.all) == 2


@pytest.mark.slow
async def test_both_runs_play_until_space_pauses_them_and_play_again_after_their_end(monkeypatch):
    monkeypatch.setattr(Waiting, "after", 600.0)
    app = without_frames(newcomer(working(Spec(), rate=20)))
    async with app.run_test(size=(80, 24)) as pilot:
        await let_pass(app, pilot, 1_200 * MS)
        answer(app, "kill leader")
        await press(pilot, "W", "enter")
        time = time_to_play(app.screen.answer)
        await press(pilot, "enter")
        screen = app.screen

        def advance():
            before = [frame.run.now for frame in screen.glimpses]
            screen.play_frame()
            return {frame.run.now - at for frame, at in zip(screen.glimpses, before, strict=True)}

        assert screen.at == time.start
        (step,) = advance()
        assert step > 0
        await press(pilot, "space")
        assert advance() == {0}
        await press(pilot, "space")
        assert advance() == {step}
        while screen.is_playing:
            advance()
        assert screen.at == time.stop
        await press(pilot, "space")
        assert (screen.at, advance()) == (time.start, {step})
        await press(pilot, "right")
        assert advance() == {0}


@pytest.mark.parametrize(("chosen", "others"), [((), ["nodes=4", "nodes=5"]), (("nodes=5",), ["nodes=3", "nodes=4"])])
def test_the_other_values_that_a_script_compares_are_offered_first(chosen, others):
    present = WhatIf(load("three-or-five"), chosen)
    with closing(scenario_run(present.applied(), 1, AUTOMATIC)) as run:
        offered = suggestions(run, present, last_fault([], run.session.spec), ["raft"])
    assert [each.settings for each in offered[:2]] == [(setting,) for setting in others]


def test_a_question_gets_no_answer_if_a_fault_is_impossible_under_its_settings():
    run = after("raft", "skew n1 +1ms", "skew n2 +1ms", "skew n3 +1ms", "kill n4")
    result = asked(run, Question("there were three nodes", ("nodes=3",)))
    assert not result.stated
    assert '"kill n4"' in result.sentence

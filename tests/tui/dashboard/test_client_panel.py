"""The client panel writes and reads with ordinary commands, and its verdicts are those of the checkers."""

import random
from collections import Counter
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pytest
from helpers.screen.boards import Watched
from helpers.screen.piloting import answer, click_on, let_pass, newcomer, press, shown, texts, without_frames
from helpers.screen.started import at_work, reduced, unsaved
from helpers.tiers import cases
from msgspec.structs import replace

from algorithms.machine import Failed, Unknown
from playground.checks.harm import Harm
from playground.cluster.session import Session
from playground.config.default_cluster import showcase, unlimited_showcase
from playground.debugger.sharing.as_script import script_of_run
from playground.health.cause_words import in_words
from playground.live_report.so_far import overview_so_far
from playground.runner.run import Run, played
from playground.scripts.files.scenario import load
from playground.system_api.client_panel import Operation
from playground.systems.broker import lookup
from tui.dashboard.client_requests import send, write_commands
from tui.dashboard.client_rows import next_value, visible_rows
from tui.dashboard.layout import CLIENTS, PANE
from tui.live.pacer import FASTEST
from tui.live.response_text import cell_wordings, explanation
from tui.live.responses import Response, Row, Verdict, _with_outcome, _with_verdicts

MS, SECOND = 1_000, 1_000_000
SPLIT = "partition n4 n5 app2 | *"
"""In the default cluster, n5 leads the partition of the panel's key, and n4 has no replica of it."""


class Panel(Watched):
    """A dashboard with an open client panel. Its cluster has no workload, so every request is the panel's."""

    def __init__(self, *services, seed=1):
        spec = replace(unlimited_showcase(), workload=None)
        super().__init__(run=unsaved(at_work(reduced(spec, *services) if services else spec, seed, then=SECOND)))
        self.view.client_panel.is_open = True
        self.view.client_panel.client = "app1"
        self.responses = self.view.client_panel.responses(self.run)
        self.services = tuple(self.responses.columns)

    def write(self, client, acks="all", then=3 * SECOND):
        send(self.run, write_commands(self.responses, self.services, acks), [client])
        self.do(then=then)

    def read(self, *clients, then=4 * SECOND):
        for client in clients:
            send(self.run, self.responses.read_commands(self.services, client), [client])
        self.do(then=then)

    def column(self, service):
        return self.responses.of((service,))

    def verdicts(self, service):
        return [response.verdict for response in self.column(service)]


@pytest.fixture(scope="module")
def healed():
    """Each side of a partition has written and read, and one client has read again after the heal."""
    with closing(Panel()) as panel:
        panel.do(SPLIT)
        panel.write("app2", acks="1")
        panel.write("app1")
        panel.read("app2")
        panel.do("heal", then=3 * SECOND)
        panel.read("app1", then=SECOND)
    return panel


@pytest.mark.slow
def test_an_available_store_accepts_both_writes_and_keeps_them_as_siblings(healed):
    assert healed.verdicts("ring") == [Verdict.OK, Verdict.OK, Verdict.STALE, Verdict.CONFLICT]
    assert [sorted(response.values) for response in healed.column("ring")[2:]] == [["apple"], ["apple", "berry"]]


@pytest.mark.slow
def test_consensus_serves_only_the_majority(healed):
    for service in ("raft", "paxos", "keeper"):
        minority_write, majority_write, _, last_read = healed.column(service)
        assert not minority_write.was_acknowledged
        assert "not a majority" in explanation(healed.responses, minority_write)
        assert majority_write.was_acknowledged
        assert last_read.values == ("berry",)
    assert healed.verdicts("raft")[2] is Verdict.FAILED


@pytest.mark.slow
def test_a_write_that_only_the_old_leader_stored_is_lost_and_shows_its_setting(healed):
    lost, kept, _, last_read = healed.column("broker")
    assert (lost.verdict, kept.verdict, last_read.values) == (Verdict.LOST, Verdict.OK, ("berry",))
    assert all("acks=1" in text for text in (*cell_wordings(lost, 0), explanation(healed.responses, lost)))
    assert all("acks=all" in text for text in cell_wordings(kept, 0))


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 22), (120, 34), (200, 58)])
def test_every_screen_size_shows_the_sides_and_the_same_terms(healed, size):
    screen = healed.whole(size)
    for text in ("app2 (minority)", "app1 (majority)", "timed out", "lost (acks=1)", "(stale)", "(conflict)"):
        assert text in screen


@pytest.mark.slow
def test_the_reason_for_a_failure_is_a_cause_in_the_record():
    with closing(Panel("raft")) as panel:
        panel.do("disk n1 full", "disk n2 full", "disk n3 full")
        panel.write("app1", then=5 * SECOND)
        panel.do("calm", then=SECOND)
        (write,) = panel.column("raft")
        record = overview_so_far(panel.run.recorder, ["raft"]).incidents["raft"]
        (incident,) = (incident for incident in record.all if incident.requests)
        cause = panel.responses.cause_of(write)
        assert cause in [phase.cause for phase in incident.period.phases]
        assert {absentee.node for absentee in cause.missing} == {"n1", "n2", "n3"}
        assert in_words(cause) in explanation(panel.responses, write)


@pytest.mark.slow
def test_only_an_overwritten_value_is_called_stale():
    with closing(Panel("ring")) as panel:
        panel.do(SPLIT)
        panel.write("app2")
        panel.write("app1")
        panel.read("app1", "app2")
    cells = [cell_wordings(read, 0)[0] for read in panel.column("ring")[2:]]
    assert cells == ["! berry (missed apple)", "! apple (stale)"]


@pytest.mark.slow
def test_a_consumer_in_the_minority_reads_what_its_own_side_has_committed():
    with closing(Panel("broker")) as panel:
        panel.write("app1")
        panel.do(SPLIT, then=2 * SECOND)
        panel.write("app1")
        panel.write("app1")
        panel.read("app1", "app2")
    majority, minority = panel.column("broker")[-2:]
    assert (majority.values, majority.verdict) == (("fig",), Verdict.OK)
    assert (minority.values, minority.verdict, minority.detail) == (("apple",), Verdict.BEHIND, "fig")


@pytest.mark.slow
def test_a_read_that_lacks_an_uncommitted_record_says_so():
    with closing(Panel("broker")) as panel:
        panel.write("app1")
        panel.do("pause n1 n2")  # They are the followers of the key's partition.
        panel.write("app1", acks="1", then=100 * MS)
        panel.read("app1", then=100 * MS)
        read = panel.column("broker")[-1]
        assert (read.values, read.verdict, read.detail) == (("apple",), Verdict.BEHIND, "berry")
        assert "only committed records" in explanation(panel.responses, read)


@pytest.mark.slow
def test_a_pause_is_the_reason_only_for_a_request_that_has_just_been_sent():
    with closing(Panel("ring")) as panel:
        panel.do("isolate app2", then=SECOND)
        panel.write("app2", then=1_500 * MS)
        panel.write("app1", then=0)
        panel.run.paused = True
        blocked, just_sent = panel.column("ring")
        assert in_words(panel.responses.cause_of(blocked)) in explanation(panel.responses, blocked)
        assert "paused" in explanation(panel.responses, just_sent)


def sent_write(number, written, sent_at, verdict=Verdict.OK):
    return Response(number, "broker", "app1", Operation(written), sent_at, sent_at + MS, None, verdict)


@pytest.mark.parametrize(("outcome", "verdict"), [(Failed("no"), Verdict.FAILED), (Unknown("gone"), Verdict.UNKNOWN)])
def test_only_a_write_that_may_have_taken_effect_has_an_unknown_outcome(outcome, verdict):
    column = SimpleNamespace(timeout=lambda client: SECOND)
    assert _with_outcome(sent_write(0, "apple", 0, Verdict.WAITING), outcome, column).verdict is verdict


def test_of_several_writes_of_one_value_the_last_one_before_the_loss_is_lost():
    writes = [sent_write(number, "apple", number * SECOND) for number in range(3)]
    harm = Harm()
    harm.trace_request(SimpleNamespace(key="other"))
    harm.trace_loss("fruit", "apple", 1_500 * MS)
    harm.trace_loss("other", "apple", 2_500 * MS)
    assert [write.verdict for write in _with_verdicts(writes, harm)] == [Verdict.OK, Verdict.LOST, Verdict.OK]


def drawn_run(seed):
    """Run a drawn sequence of faults and requests, end all faults, and let the cluster recover."""
    draw = random.Random(seed)
    with closing(Panel(seed=seed)) as panel:
        servers = panel.run.session.spec.nodes
        for _ in range(4):
            minority = " ".join([*draw.sample(servers, 2), draw.choice(["app1", "app2"])])
            faults = [SPLIT, f"partition {minority} | *", f"kill {draw.choice(servers)}"]
            panel.do("calm", then=draw.choice([0, 2 * SECOND]))
            panel.do(draw.choice(faults), then=draw.choice([0, SECOND]))
            for _ in range(3):
                client = draw.choice(["app1", "app2"])
                pause = draw.choice([0, 20 * MS, 400 * MS, SECOND])
                if draw.random() < 0.6:
                    panel.write(client, draw.choice(["1", "all"]), then=pause)
                else:
                    panel.read("app1", "app2", then=pause)
        panel.do("calm", then=10 * SECOND)
    return panel


def assert_verdicts_match_the_checkers(panel):
    for service in panel.services:
        harm = panel.run.monitor.services[service].harm
        counts = Counter(panel.verdicts(service))
        assert (counts[Verdict.LOST], counts[Verdict.STALE]) == (harm.lost, harm.stale), service


@pytest.mark.parametrize("seed", cases(slow=[2, 3], long=[1, *range(4, 20)]))
def test_verdicts_match_the_checkers_on_drawn_faults_and_requests(seed):
    panel = drawn_run(seed)
    assert_verdicts_match_the_checkers(panel)
    for service in ("raft", "paxos"):  # They are linearizable.
        assert not {Verdict.LOST, Verdict.STALE, Verdict.CONFLICT, Verdict.EMPTY, Verdict.BEHIND} & {
            *panel.verdicts(service)
        }

    # An acknowledged record is lost if, and only if, the final leader's log does not have it.
    logs = lookup.leading_replicas(panel.run.session.world, "broker", "orders").values()
    kept = {record.value for replica in logs for batch in replica.log.batches for record in batch.records}
    for write in panel.column("broker"):
        if write.was_acknowledged:
            assert (write.verdict is Verdict.LOST) == (write.operation.written not in kept)

    for service in panel.services:
        responses = panel.column(service)
        for read in (response for response in responses if response.verdict is Verdict.STALE):
            earlier = [write for write in responses if write.was_acknowledged and write.ended_at <= read.ended_at]
            assert any(write.operation.written not in read.values for write in earlier)
        for read in (response for response in responses if response.values):
            assert_cell_tells_whether_the_value_was_overwritten(read, responses)


def assert_cell_tells_whether_the_value_was_overwritten(read, responses):
    writes = [write for write in responses if not write.is_read]
    shown = [write for write in writes if write.operation.written in read.values]
    if not all(write.was_acknowledged for write in shown):
        return  # A write without an acknowledgement may have taken effect at any time.
    last_acknowledged = max(write.ended_at for write in shown)
    later = [write for write in writes if write.was_acknowledged and write.sent_at >= last_acknowledged]
    is_overwritten = any(write.ended_at < read.sent_at for write in later)
    cell = cell_wordings(read, 0)[0]
    assert not (is_overwritten and cell.startswith("✓")), read
    assert is_overwritten or "stale" not in cell, read


@pytest.mark.slow
@pytest.mark.parametrize("method", ["trace_loss", "trace_stale_read"])
def test_the_comparison_notices_a_finding_that_does_not_reach_the_panel(monkeypatch, method):
    monkeypatch.setattr(Harm, method, lambda *arguments: None)
    with closing(Panel("ring", "broker")) as panel:
        panel.do(SPLIT)
        panel.write("app2", acks="1", then=2 * SECOND)
        panel.read("app1", then=SECOND)
    with pytest.raises(AssertionError):
        assert_verdicts_match_the_checkers(panel)


@pytest.mark.slow
def test_a_read_that_overlaps_a_write_is_not_stale():
    with closing(Panel("raft")) as panel:
        panel.write("app1", then=SECOND)
        panel.do(f"slow app1 -- {' '.join(panel.run.session.spec.nodes)} 100ms")
        panel.write("app1", then=0)
        panel.read("app2", then=SECOND)
    read = panel.column("raft")[-1]
    assert (read.values, read.verdict) == (("apple",), Verdict.CONCURRENT)


def test_values_are_never_reused():
    rows = []
    for _ in range(25):
        rows.append(Row("app1", next_value(rows), 0, {}))
    assert len({row.written for row in rows}) == 25


def test_newer_requests_do_not_hide_a_lost_write():
    def row(number, verdict):
        response = Response(number, "broker", "app1", None, number, None, None, verdict)
        return Row("app1", f"v{number}", number, {"broker": response})

    rows = [row(0, Verdict.LOST), *(row(number, Verdict.OK) for number in range(1, 9))]
    assert visible_rows(rows, 4, None) == [rows[0], *rows[-3:]]


@pytest.mark.slow
def test_the_automatic_pace_fast_forwards_only_while_a_request_is_blocked():
    with closing(Panel("ring", "raft")) as panel:
        run = panel.run
        panel.do("isolate app2", then=SECOND)
        run.paused = False
        panel.write("app2", then=500 * MS)
        run.advance(0.01)
        assert run.pace.speed == FASTEST
        panel.do(then=11 * SECOND)
        run.advance(0.01)
        assert run.pace.speed < 1


@pytest.mark.slow
async def test_the_keys_send_commands_that_are_explained_replayed_and_rewound():
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape")
        assert app.main.view.viewpoint.telling != CLIENTS
        await let_pass(app, pilot, 100 * MS)
        await press(pilot, "E", "at", "number_sign", "i")
        assert "put fruit=apple" in shown(app), "The panel replaces a view that would hide it."
        assert [text.split(":")[0] for text in texts(app)] == ["ring", "raft", "broker"]
        assert all(text.endswith("on app2") for text in texts(app))
        await let_pass(app, pilot, 200 * MS)
        assert "acked (acks=1)" in shown(app)
        assert "app2's write of apple was acknowledged" in answer(app, "why")

        await press(pilot, "g")
        await let_pass(app, pilot, 200 * MS)
        assert app.main.view.parts[PANE].plain.count("✓ apple") == 6
        await click_on(pilot, "acked (acks=1)")
        assert "▸ Broker: app2's write" in shown(app)
        await press(pilot, "left")
        assert "▸ Raft: app2's write" in shown(app)

        await press(pilot, "escape", "escape")
        assert app.main.view.viewpoint.telling != CLIENTS
        answer(app, "go -300ms")
        await press(pilot, "at")
        assert "put fruit=apple" in shown(app)
        assert "get fruit" not in shown(app)


@pytest.mark.slow
async def test_the_panel_changes_the_run_only_by_its_requests_and_a_saved_script_repeats_them():
    app = without_frames(newcomer())
    async with app.run_test(size=(120, 36)) as pilot:
        await press(pilot, "escape", "at", "number_sign")
        await let_pass(app, pilot, 100 * MS)
        session = app.main.run.session
        assert "No requests yet" in shown(app)
        untouched = Session(showcase(), 1)
        untouched.run_until(session.world.now)
        assert (session.world.turns, texts(app)) == (untouched.world.turns, [])

        await press(pilot, "i")
        await let_pass(app, pilot, 100 * MS)
        await press(pilot, "g")
        await let_pass(app, pilot, 100 * MS)
        recording = session.recording()

    Path("panel.chaos").write_text(script_of_run(recording))
    repeated = Run.of(load("panel.chaos"))
    repeated.play_to(recording.until)
    assert repeated.digest == played(recording).digest

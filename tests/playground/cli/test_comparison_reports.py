"""What a comparison reports about the time of its faults, and its Markdown report."""

import json
import shlex
from itertools import pairwise
from pathlib import Path

import pytest
from helpers.drawn_comparisons import drawn_comparison
from helpers.releases import playground
from markdown_it import MarkdownIt

from playground.experiments.compare.comparison_document import comparison_sections
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.during_faults import phase_metrics
from playground.experiments.experiment import Column
from playground.record.figures import ServiceFigures
from playground.record.request_stats import RequestStats
from playground.record.run_record import RunRecord
from playground.report.phases import Phase, PhaseRow
from playground.text.console import plain_lines

MS = 1_000
RAFT = 'set services=["raft"]\n'
SECTIONS = ["Setup", "Results", "Causes", "Assumptions", "Reproduce"]
MARKUP = "*a* _b_ ~~c~~ `d` [e](f) <i>g</i> h|i &amp; \\"


@pytest.fixture
def run(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(text, options=""):
        Path("t.chaos").write_text(text, encoding="utf-8")
        ran = playground("run", "t.chaos", "--jobs", "1", "--markdown", "t.md", *shlex.split(options))
        assert ran.code in (0, 1), ran.err
        return ran

    return run


def metrics_of(ran):
    return [design["figures"]["raft"] for design in json.loads(ran.out)["designs"]]


# ---------------------------------------------------------------- availability and latency


def test_the_time_before_a_fault_does_not_dilute_the_availability(run):
    ran = run(f"{RAFT}compare nodes=3,5\nwait 2s\nkill n1 n2\nwait 2s", "--seeds 1 --json -")
    without_quorum, with_quorum = metrics_of(ran)
    assert without_quorum["availability_during_faults"]["median"] < 10  # Only requests in flight can succeed.
    assert without_quorum["availability"]["median"] > 40
    assert with_quorum["availability_during_faults"]["median"] > 90


def test_the_latency_during_a_fault_includes_its_delay(run):
    ran = run(f"{RAFT}wait 3s\nslow * -- * 20ms for 1s\nwait 3s", "--seeds 1 --json -")
    (metrics,) = metrics_of(ran)
    # A request needs two round trips: from the client to the leader, and from there to a follower.
    assert metrics["latency_p50_during_faults"]["median"] >= 4 * 20 * MS
    assert metrics["latency_p50"]["median"] < 20 * MS


def test_a_client_that_is_cut_off_has_its_own_availability(run):
    ran = run(f"{RAFT}wait 1s\nisolate app1\nwait 3s", "--seeds 1 --json -")
    (metrics,) = metrics_of(ran)
    assert metrics["availability_during_faults_of_app1"]["median"] == 0
    assert metrics["availability_during_faults_of_app2"]["median"] == 100


def column(heading, latency=MS, failed=None, failed_outside=0, has_faults=True):
    """Make up a configuration in which each client sends 100 requests during the faults, of which `failed` fail."""
    failed = failed or {"app1": 0}
    sent = 100 * len(failed)
    total = sum(failed.values())
    rows = [PhaseRow("raft", "", "", RequestStats(sent, total, 0, 0, latency, latency))]
    for client, count in failed.items():
        rows.append(PhaseRow("raft", client, "", RequestStats(100, count, 0, 0, latency, latency), differs=total > 0))
    served = 2 * sent - total - failed_outside
    whole_run = ServiceFigures(2 * sent, served, 50 * served / sent, 0, latency, latency, 0, 0)
    during_faults = phase_metrics(Phase(0, 1, "", tuple(rows))) if has_faults else ()
    return Column(heading, [RunRecord(figures={"raft": whole_run}).pack(during_faults)])


def shown(*columns, verbose=False):
    return [row.figure for row in ComparisonTable(columns, verbose, with_impact=True).rows]


@pytest.mark.parametrize("has_faults", [True, False])
@pytest.mark.parametrize("other_latency", [70, 71, 80, 700])
def test_latency_is_reported_once_whether_or_not_it_differs(has_faults, other_latency):
    columns = [column("a", 70 * MS, has_faults=has_faults), column("b", other_latency * MS, has_faults=has_faults)]
    table = ComparisonTable(columns, with_impact=True)
    text = " ".join(plain_lines(comparison_sections(table), 200))
    assert (text.count("latency p50"), text.count("latency p99"), text.count("requests succeeded")) == (1, 1, 1)
    assert f"{other_latency} ms" in text
    assert ("latency p50" in table.same_in_all()[0]) == (other_latency < 75)


def test_the_whole_run_has_a_row_only_if_requests_failed_outside_the_faults_or_on_request():
    failing = column("b", failed={"app1": 50})
    assert shown(column("a"), failing) == ["availability_during_faults"]
    assert "availability" in shown(column("a"), failing, verbose=True)
    assert "availability" in shown(column("a"), column("b", failed={"app1": 50}, failed_outside=50))


def test_clients_are_shown_together_and_of_many_only_the_extremes():
    def clients(*failed):
        first = {f"c{number}": count for number, count in enumerate(failed)}
        figures = shown(column("a", failed=first), column("b", failed=first | {"c0": 1}))
        return [figure.rpartition("_of_")[2] for figure in figures if "_of_" in figure]

    assert clients(0, 100) == ["c0", "c1"]
    assert clients(0, 50, 100, 40, 60) == ["c0", "c2"]
    assert clients(0, 2) == []


# ---------------------------------------------------------------- Markdown


def parsed():
    return MarkdownIt("commonmark").enable(["table", "strikethrough"]).parse(Path("t.md").read_text(encoding="utf-8"))


def texts_in(tokens, *tags):
    """Return the rendered text of each block with one of these tags."""
    inlines = (token for opening, token in pairwise(tokens) if opening.tag in tags)
    return ["".join(child.content for child in token.children) for token in inlines if token.type == "inline"]


def check_structure(tokens):
    """Check the sections, and that only the answer has inline markup."""
    assert [heading for heading in texts_in(tokens, "h2") if heading in SECTIONS] == SECTIONS
    assert len(texts_in(tokens, "h1")) == 1
    assert sum(token.type == "table_open" for token in tokens) == 1
    markup = [child.type for token in tokens for child in token.children or () if child.type != "text"]
    assert markup == ["strong_open", "strong_close"]
    assert sum(token.type == "html_block" for token in tokens) == 1  # The signature.
    prose = " ".join(texts_in(tokens, "p", "th", "td"))
    assert not [hint for hint in (" -v", "--seeds", "--json", "playground ", "use production") if hint in prose]


def test_the_text_of_a_user_stays_text(run):
    script = f"""# Is {MARKUP} safe?
# {MARKUP} is a comment
{RAFT}set nodes=3
set zones=["_a_", "__b__", "c"]
compare raft.pre_vote=true,false
kill n1
wait 1s
show outage(raft) "*a* [e](f) <i>g</i> h|i"
"""
    run(script, "--seeds 1")
    tokens = parsed()
    check_structure(tokens)
    assert texts_in(tokens, "h1") == [f"Is {MARKUP} safe?"]
    paragraphs = " ".join(texts_in(tokens, "p"))
    assert all(text in paragraphs for text in (f"{MARKUP} is a comment", "_a_ (n1)", "__b__ (n2)"))
    assert any(cell.endswith(": *a* [e](f) <i>g</i> h|i") for cell in texts_in(tokens, "td"))


def test_the_name_of_a_topic_stays_text(run):
    steps = "topic create _t_ --partitions 1 --replicas 1\nwait 1s\nkill partition-leader(_t_/0)\nwait 2s"
    run(f'set services=["broker"]\n{steps}\nshow partition-leader(_t_/0)', "--seeds 2")
    tokens = parsed()
    check_structure(tokens)
    assert "_t_" in " ".join(texts_in(tokens, "p", "td"))


@pytest.mark.parametrize(
    ("script", "options"),
    [
        ("compare nodes=3,5\nkill n1 n2\nwait 1s\nexpect outage(raft) < 500ms", "--seeds 2 --seed 7"),
        ("kill leader\nwait 1s", "--compare 'nodes=3, 5' --set raft.pre_vote=false --seeds 1"),
        ("kill leader\nwait 1s", "--seeds 3..4"),
        ("set workload.raft.clients=[]\nwait 100ms", "--seeds 1 --compare nodes=1,3"),
        ("wait 100ms", """--seeds 1 --compare 'fault=none,"kill n1"'"""),
        pytest.param("use production\nwait 1s", "--seeds 2 --set production_edition=4", marks=pytest.mark.slow),
        pytest.param("use production\nwait 1s", "--seeds 1 --compare nodes=3,5", marks=pytest.mark.slow),
        pytest.param("set nodes=1\nset workload.rate=2", "--each-fault", marks=pytest.mark.slow),
    ],
)
def test_the_last_command_reproduces_the_document(run, script, options):
    run(RAFT + script, options)
    tokens = parsed()
    check_structure(tokens)
    command = [token.content for token in tokens if token.info == "sh"][-1]
    playground(*shlex.split(command)[1:], "--jobs", "1", "--markdown", "again.md")
    assert Path("again.md").read_bytes() == Path("t.md").read_bytes()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_the_table_has_the_values_of_the_json_report(run, seed):
    service, script = drawn_comparison(seed)
    other = "ring" if service == "raft" else "raft"  # The rows name their service only if there are several.
    ran = run(f'set services=["{service}", "{other}"]\nset workload.rate=5\n{script}', "--seeds 1 --json -")
    tokens = parsed()
    check_structure(tokens)
    designs = json.loads(ran.out)["designs"]
    cells = texts_in(tokens, "td")
    first = cells.index(f"{service}: requests succeeded") + 1
    expected = [f"{int(design['figures'][service]['availability_during_faults']['median'])}%" for design in designs]
    assert cells[first : first + len(designs)] == expected
    assert {f"{service}: latency p50", f"{service}: latency p99"} <= set(cells)


@pytest.mark.slow
def test_a_comparison_in_production_names_the_real_system_except_in_json(run):
    script = f"use production\n{RAFT}compare nodes=3,5\nwait 2s\nkill any 2 of all\nwait 2s"
    report = run(script, "--seeds 1").out
    assert "\n  etcd  " in report
    assert "etcd (nodes=3): unavailable" in report
    cells = texts_in(parsed(), "td")
    assert ("etcd: longest outage" in cells, any("raft" in cell for cell in cells)) == (True, False)
    designs = json.loads(run(script, "--seeds 1 --json -").out)["designs"]
    assert all("raft" in design["figures"] for design in designs)

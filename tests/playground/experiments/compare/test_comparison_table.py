"""The table of a comparison, from figures that are made up: what it shows, marks and leaves out."""

import re
from random import Random

import pytest
from msgspec.structs import replace

from playground.checks.verdict import CheckResult
from playground.experiments.compare.comparison_document import comparison_sections
from playground.experiments.compare.comparison_table import ComparisonTable
from playground.experiments.experiment import Column
from playground.health.holdings import Held, Shares
from playground.record.figures import Outage, Period, ServiceFigures
from playground.record.run_record import RunRecord
from playground.scripts.files.compared_designs import heading_of
from playground.text.console import plain_lines
from playground.text.html import blocks_as_html

MS = 1_000


def column(heading, outages, lost=(), broken=()):
    """A design whose runs have these outages (ms). `lost` and `broken` are by seed."""
    lost, broken = dict(lost), dict(broken)
    runs = [
        RunRecord(
            figures={"raft": ServiceFigures(9, 9, 100.0, outage * MS, MS, MS, lost.get(seed, 0), 0)},
            checks=tuple(CheckResult(name, "pass", "", found="fail") for name in broken.get(seed, ())),
            seed=seed,
            typed=heading,
        )
        for seed, outage in enumerate(outages, 1)
    ]
    return Column(heading, runs)


def rows(*columns):
    table = ComparisonTable(columns)
    return {row.title: table.cells(row) for row in table.rows}


def test_a_cell_has_the_median_and_the_worst_and_only_overlapping_designs_are_marked():
    a, b, c = column("a", [900, 700, 800, 600, 500]), column("b", [100, 300, 200, 0, 0]), column("c", [0, 0, 0, 250, 0])
    assert rows(a, b, c) == {"longest outage": ["700 ms (900 ms)", "100 ms (300 ms)", "none (250 ms) ~"]}
    assert list(ComparisonTable([a, b, c]).worst_runs()) == [a.runs[0].repeat, b.runs[1].repeat, c.runs[3].repeat]


def test_three_seeds_cannot_rule_out_chance_for_close_ranges_and_many_can_despite_an_overlap():
    assert rows(column("a", [4, 5, 6]), column("b", [7, 8, 9]))["longest outage"][1].endswith("~")
    usual = range(100, 200, 5)
    assert "~" not in rows(column("a", usual), column("b", [each + 20 for each in usual]))["longest outage"][1]


@pytest.mark.slow
def test_equal_designs_are_called_different_in_few_comparisons():
    """Two sets of five do not overlap with the probability 2 / C(10, 5), which is 0.8%."""
    rng, trials = Random(1), 400
    tables = (ComparisonTable([column(name, rng.sample(range(1, 999), 5)) for name in "ab"]) for _ in range(trials))
    assert sum(any(row.is_clear for row in table.rows) for table in tables) <= 0.03 * trials


def test_harm_keeps_its_row_if_it_is_rare_or_the_same_in_all_and_is_never_put_down_to_chance():
    quiet = [0] * 5
    assert rows(column("a", quiet), column("b", quiet, lost={3: 2})) == {"lost writes": ["0", "0 (2)"]}
    same = [column(name, quiet, lost={3: 2}, broken={3: ("lost-write",)}) for name in "ab"]
    assert rows(*same) == {"lost writes": ["0 (2)"] * 2, "lost-write": ["fails in 1 of 5"] * 2}
    assert ComparisonTable(same).same_in_all() == [
        "In all configurations: 100% of requests succeeded; no outage; no stale reads."
    ]


def test_clear_differences_come_before_those_that_may_be_chance():
    assert list(rows(column("a", [1, 5, 3, 4, 2]), column("b", [2, 6, 3, 4, 4], lost={1: 1}))) == [
        "lost writes",
        "longest outage",
    ]


def test_a_metric_that_no_seed_changes_has_no_worst_run():
    steady, varying = column("a", [500, 500]), column("b", [100, 300])
    assert list(ComparisonTable([steady, varying]).worst_runs()) == [varying.runs[1].repeat]
    assert not ComparisonTable([column("a", [500]), column("b", [100])]).worst_runs()


def test_the_page_has_a_plot_for_each_figure_that_differs_and_a_heading_stays_text():
    table = ComparisonTable([column("<b>a", [5, 6]), column("b", [1, 2], lost={1: 1})])
    page = blocks_as_html(comparison_sections(table, is_full=True))
    assert (page.count('class="bars"'), "<b>a" in page, "&lt;b&gt;a" in page) == (2, False, True)


def design(heading, *runs):
    """A design whose runs differ from a quiet one in these fields."""
    quiet = ServiceFigures(9, 9, 100.0, 0, MS, MS, 0, 0)
    figures = ({"broker": replace(quiet, **fields)} for fields in runs)
    return Column(heading, [RunRecord(figures=services, seed=seed) for seed, services in enumerate(figures, 1)])


def with_latencies(heading, latencies):
    return design(heading, *({"latency_p50": latency * MS} for latency in latencies))


@pytest.mark.parametrize("seeds", range(1, 7))
def test_a_large_difference_has_a_row_with_any_number_of_seeds(seeds):
    assert "latency p50" in rows(with_latencies("a", [7] * seeds), with_latencies("b", [10] * seeds))


def test_a_difference_that_the_seeds_put_in_doubt_has_a_row_only_if_it_is_very_large():
    usual = with_latencies("a", [7, 7, 7, 7, 90])
    assert rows(usual, with_latencies("b", [6, 85, 85, 85, 85]))["latency p50"][1] == "85 ms ~"
    assert rows(usual, with_latencies("b", [6, 10, 10, 10, 10])) == {}


def test_a_figure_that_has_not_ended_is_left_out_only_if_it_repeats_an_outage():
    stuck = design("stuck", {"unread_for": 9_000 * MS, "at_least": ("unread_for",)})
    assert "consumer lag" in rows(design("a", {"unread_for": MS}), stuck)
    endless = ("longest_outage", "latency_p50")
    down = design("down", {"longest_outage": 3_000 * MS, "latency_p50": 2_000 * MS, "at_least": endless})
    assert "latency p50" not in rows(down, with_latencies("a", [7]))
    assert "latency p50" in rows(down, with_latencies("a", [7]), with_latencies("b", [85]))


def test_the_page_draws_the_share_of_the_shards_that_were_down():
    def losing(down, count):
        outage = Outage(0, MS, False, tuple(map(str, range(down))), count)
        return design(str(count), {"longest_outage": MS, "outage": outage, "shard_noun": "partition"})

    page = blocks_as_html(comparison_sections(ComparisonTable([losing(2, 6), losing(21, 60)]), is_full=True))
    widths = [float(width) for width in re.findall(r'<b style="width: ([\d.]+)%', page)]
    assert widths == pytest.approx([100 * 2 / 6, 100 * 21 / 60], abs=0.1)


def test_a_long_name_of_a_setting_does_not_split_the_table():
    name = "replica_high_watermark_checkpoint_interval"
    designs = [(f"{name}={value}s",) for value in (1, 2, 3)]
    columns = [column(heading_of(design), [outage, 900]) for outage, design in enumerate(designs, 1)]
    table = ComparisonTable(columns, shows_verdicts=True, designs=designs)
    lines = plain_lines(comparison_sections(table), 78)
    assert sum(line.startswith("verdict") for line in lines) == 1
    assert max(map(len, lines)) <= 78


def test_a_single_design_has_a_row_for_each_figure_that_is_not_zero():
    table = ComparisonTable([column("", [100, 300, 200])])
    assert rows(*table.columns) == {
        "requests succeeded": ["100%"],
        "longest outage": ["200 ms (300 ms)"],
        "latency p50": ["1 ms"],
        "latency p99": ["1 ms"],
    }
    assert table.same_in_all() == ["In every run: no lost writes; no stale reads."]


def test_each_service_has_one_block_and_lost_data_comes_first():
    def with_two(heading, outages, latency, lost):
        runs = []
        for outage in outages:
            raft = ServiceFigures(9, 9, 100.0, outage * MS, latency, MS, 0, 0)
            runs.append(RunRecord(figures={"raft": raft, "ring": replace(raft, lost_writes=lost)}))
        return Column(heading, runs)

    table = ComparisonTable([with_two("a", [1, 3, 5, 7], MS, 0), with_two("b", [8, 6, 4, 2], 9 * MS, 1)])
    assert [row.service for row in table.rows] == ["ring"] * 3 + ["raft"] * 2
    assert table.rows[0].figure == "lost_writes"


def test_a_short_outage_of_all_shards_does_not_look_worse_than_a_lasting_one_of_a_few():
    sharded = {"shard_noun": "partition", "longest_outage": MS}
    short = sharded | {"outage": Outage(0, MS, False, (), 6)}
    period = Period(0, MS, MS, MS, ("0", "1"), 6, lasts=True)
    lasting = sharded | {"outage": Outage(0, MS, True, ("0", "1"), 6), "periods": (period,)}
    assert rows(design("a", short), design("b", lasting)) == {"partitions left unavailable": ["none", "2 of 6"]}


@pytest.mark.parametrize("elections", [0, 1])
def test_the_busiest_voter_has_no_row_after_an_election(elections):
    def voters(names, share):
        votes = Shares(Held.VOTES, dict.fromkeys(names, 1))
        return design(names, {"holdings": (votes,), "busiest_share": share, "recovery": {"elections": elections}})

    assert ("requests on busiest node" in rows(voters("abc", 100), voters("abcde", 50))) == (not elections)


@pytest.mark.parametrize(
    ("throughput", "overloaded_for", "is_explained"), [(260, 1, True), (120, 1, True), (195, 1, False), (120, 0, False)]
)
def test_a_throughput_far_from_the_ceiling_is_explained_among_sizes(throughput, overloaded_for, is_explained):
    def size(names, **fields):
        votes = Shares(Held.VOTES, dict.fromkeys(names, 1))
        return design(names, {"holdings": (votes,), "shows_load": True, **fields})

    small = size("abc", ceiling=100, throughput=100, overloaded_for=1)
    large = size("abcdef", ceiling=200, throughput=throughput, overloaded_for=overloaded_for)
    assert any("compare cluster sizes" in note for note in ComparisonTable([small, large]).notes()) == is_explained


def ring(of_keys, of_ranges, **fields):
    """A design with these imbalances."""
    copies = Shares(Held.COPIES, {"a": of_keys, "b": 200 - of_keys}, range_imbalance=of_ranges)
    return design(str(of_keys), {"holdings": (copies,), "imbalance": of_keys, **fields})


def test_the_ranges_have_a_row_only_if_the_keys_rank_the_designs_otherwise():
    assert "imbalance with many keys" not in rows(ring(150, 140), ring(120, 110))
    assert "imbalance with many keys" in rows(ring(150, 110), ring(120, 140))


def test_the_balance_is_left_out_if_only_some_designs_lose_data():
    losing = ring(150, 150, lost_writes=1)
    assert list(rows(losing, ring(120, 120))) == ["lost writes"]
    assert "replicas per node" in rows(losing, ring(120, 120, lost_writes=2))


def test_each_of_several_settings_has_a_line_with_its_values():
    # The first value looks like a further setting, to anything that splits the heading instead of reading the design.
    designs = [(f"sloppy_quorum={sloppy}", f"zones={zones}") for sloppy in ("on", "off") for zones in ("[a, b=]", "3")]
    columns = [column(heading_of(design), [outage]) for outage, design in enumerate(designs)]
    table = ComparisonTable(columns, designs=designs)
    first, second, *_ = (re.split("  +", line.strip()) for line in plain_lines(comparison_sections(table), 78))
    assert first == ["sloppy_quorum:", "on", "on", "off", "off"]
    assert second == ["zones:", "[a, b=]", "3", "[a, b=]", "3"]

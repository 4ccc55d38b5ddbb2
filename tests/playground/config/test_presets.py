"""The dashboard's cluster is a preset, built on that of scripts. Files that name a former preset keep their meaning."""

from pathlib import Path

import pytest
from helpers.measured import script
from msgspec.structs import replace

from playground.config.default_cluster import DASHBOARD_SETTINGS, named_cluster, showcase, unlimited_showcase
from playground.config.set_option import apply_set_options
from playground.config.variation import varied
from playground.io.errors import BadInput
from playground.scripts.files.compared_designs import designs_of, read_alternatives
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited

MANUAL = Path(__file__).parents[3] / "docs" / "reference" / "settings.md"
DASHBOARD = named_cluster("dashboard", "test")


def in_script(preset, setting="nodes=5"):
    return read_file(f"use {preset}\nset {setting}\nat 1s kill n1\nwait 1s", "a.chaos")


def in_toml(preset, setting="nodes=5"):
    return read_file(f'title = "T"\nuse = "{preset}"\nsteps = "at 1s kill n1"\n[cluster]\n{setting}', "a.toml")


def as_option(preset):
    settings = [f"use={preset}"]
    return edited(read_file("wait 1s", "a.chaos", settings), settings)


def test_the_preset_is_the_cluster_that_the_dashboard_opens():
    assert replace(showcase(), script_rules=True) == DASHBOARD
    assert replace(unlimited_showcase(), script_rules=True) == varied(DASHBOARD, ["capacity=0"])


def test_the_dashboard_is_the_cluster_of_scripts_with_more_services_and_the_documented_settings():
    of_scripts = apply_set_options(named_cluster("side-by-side", "test"), DASHBOARD_SETTINGS)
    assert varied(DASHBOARD, ['services=["ring", "raft", "broker"]']) == of_scripts
    manual = MANUAL.read_text("utf-8")
    assert [setting for setting in DASHBOARD_SETTINGS if f"`{setting}`" not in manual] == []


@pytest.mark.slow
def test_a_consumer_in_a_script_skips_records_only_if_it_sets_a_retention_limit():
    header = 'set services=["broker"]\nset workload.broker.value_size=20000\nset consumers=1\n'
    steps = "wait 1s\nkill c1\nwait 4s\nrestart c1\nwait 4s"
    unlimited = script(header + steps)[1].figures["broker"]
    limited = script(header + steps, "broker.retention_bytes=65536")[1].figures["broker"]
    assert unlimited.never_read == 0 < limited.never_read


@pytest.mark.parametrize("read", [in_script, in_toml, as_option])
def test_a_former_name_selects_the_dashboard_with_the_capacity_that_it_had(read):
    assert read("screen-with-capacity").spec == DASHBOARD
    assert read("screen").spec.load.capacity == 0
    assert read("screen").cluster == "dashboard"


@pytest.mark.parametrize("read", [in_script, in_toml, as_option])
def test_an_unknown_preset_is_rejected_with_the_current_names(read):
    with pytest.raises(BadInput, match="side-by-side") as caught:
        read("nowhere")
    assert "screen" not in str(caught.value)


@pytest.mark.parametrize("read", [in_script, in_toml])
def test_a_pinned_file_counts_its_settings_from_the_former_dashboard_and_is_a_saved_one(read):
    scenario = read("dashboard", "fault_edition=2")
    assert (scenario.spec.load.capacity, scenario.spec.work("ring").get) == (0, 0)
    assert any(line.is_saved for line in scenario.lines)
    assert not any(line.is_saved for line in read("dashboard").lines)


@pytest.mark.parametrize(
    ("setting", "is_remarked"),
    [
        ("production_edition=7", False),
        ("production_edition=3", True),
        ("broker.client.rebalance_in_poll=true", False),
        ("broker.client.rebalance_in_poll=false", True),
    ],
)
def test_a_retired_setting_is_dropped_with_one_remark_if_it_chose_other_rules(setting, is_remarked):
    plain = read_file("use production\nwait 1s", "a.chaos")
    for scenario in (in_script("production", setting), in_toml("production", setting), edited(plain, [setting])):
        assert scenario.spec == plain.spec
        assert [setting in remark for remark in scenario.remarks] == [True] * is_remarked
        assert setting not in (*scenario.stated, scenario.typed, scenario.title)


def test_a_script_that_compares_a_retired_setting_compares_only_the_others():
    scenario = read_file("compare nodes=3,5 production_edition=6,7\nwait 1s", "a.chaos")
    assert [axis.key for axis in scenario.source.alternatives] == ["nodes"]
    assert any("production_edition=6" in remark for remark in scenario.remarks)


def test_an_option_cannot_compare_a_retired_setting():
    with pytest.raises(BadInput, match="retired"):
        designs_of(read_alternatives(["production_edition=6,7"], "--compare"), "--compare")

"""The report of one run computes nothing twice, and no phase that it does not show."""

import pytest
from helpers.counted_work import counted_calls, work_by_file

from playground.cli.main import _main
from playground.cluster.commands.given_commands import given_commands
from playground.report.phases import fault_phase, phase_of
from playground.report.results import results_of
from playground.runner import Run
from playground.scripts.files import read_file

FAULTS = 12
SCRIPT = 'set services=["raft"]\nset nodes=3\nwait 500ms\n' + "pause n1 for 120ms\nwait 120ms\n" * FAULTS


def test_a_brief_report_computes_only_the_phases_that_it_shows():
    run = Run.of(read_file(SCRIPT, "pauses.chaos")).play()
    result = run.with_overview(run.result())
    with counted_calls(phase_of) as calls:
        results = results_of(result.overview, result)
    assert calls[phase_of] == len(results.shown_phases) < len(results.phases)
    assert results.phases == results_of(result.overview, result, verbose=True).shown_phases


@pytest.mark.slow
def test_all_formats_share_one_report_and_one_reading_of_the_commands(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "pauses.chaos").write_text(SCRIPT, encoding="utf-8")
    formats = ["--json", "a.json", "--markdown", "a.md", "--html", "a.html", "--junit", "a.xml"]
    with counted_calls(results_of, fault_phase, given_commands) as calls:
        assert _main(["run", "pauses.chaos", *formats]) == 0
    assert calls == {results_of: 1, fault_phase: 1, given_commands: 1}


@pytest.mark.slow
def test_dividing_a_run_into_steps_and_phases_is_linear_in_its_faults():
    def cost(faults):
        steps = "pause leader for 400ms\nwait 300ms\n" * faults
        run = Run.of(read_file(f'set services=["raft"]\nset nodes=3\nwait 500ms\n{steps}', "pauses.chaos")).play()
        result = run.with_overview(run.result())
        assert len(result.overview.incidents["raft"].outages) > faults / 2
        work = work_by_file(lambda: results_of(result.overview, result))
        return work["playground/report/incident.py"] + work["playground/report/phases.py"]

    assert cost(48) < 1.5 * 4 * cost(12)

"""The lines that are advised for an idle service give it a modest load."""

import pytest
from helpers.tiers import cases

from playground.runner.run import played
from playground.scripts.files.scenario import script_scenario
from playground.scripts.hints.for_load import load_lines


def script_for(service, *lines):
    return script_scenario("\n".join((f'set services=["{service}"]', *lines, "wait 2s")), "a.chaos", "a.chaos")


@pytest.mark.parametrize("service", cases(quick=["balancer"], slow=["paxos", "keeper", "primary_backup"]))
def test_two_clients_send_and_are_served(service):
    lines = load_lines(script_for(service).spec, service)
    figures = played(script_for(service, *lines)).result().figures[service]
    assert set(figures.client_outages) == {"app1", "app2"}
    assert figures.served == figures.requests > 0


def test_a_service_that_can_have_no_workload_gets_no_advice():
    assert load_lines(script_for("synod").spec, "synod") == ()

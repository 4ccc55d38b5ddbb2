"""Steps that ask in the same moment share their work, and a later moment gets a new answer."""

from itertools import product

import pytest
from helpers.cheap_runs import bare
from helpers.counted_work import counted_calls
from helpers.drawn_scripts import drawn_script, members_script
from helpers.tiers import cases

from playground.health import Health
from playground.meters.measurement import Measurement
from playground.runner import Run
from playground.scripts.files import read_file
from playground.systems.broker.checks.checker import BrokerChecker
from playground.systems.broker.state.service import BrokerState

BROKER = 'set services=["broker"]\nset nodes=4\nwait 1s\n'


def run_of(text):
    return Run.of(read_file(text, "steps.chaos"))


def test_consecutive_steps_measure_and_check_a_service_once():
    steps = [
        "expect outage() < 1s",
        "expect outage(orders) < 1s",
        "show served-within(broker, 1s)",
        "expect lost-writes() == 0",
        "expect lost-writes(orders) == 0",
        "expect never-read() == 0",
        "expect outage() > 1s",  # Its failure is explained from the same metrics.
    ]
    run = run_of(BROKER + "\n".join(steps) + "\nwait 1s")
    with counted_calls(Measurement.experience, BrokerChecker.results) as calls:
        run.play_to(1_000_000)
    assert [claim.held for claim in run.script.claims] == [True] * 5 + [False]
    assert calls == {Measurement.experience: 1, BrokerChecker.results: 1}


def test_one_run_of_a_checker_answers_for_all_its_checks():
    run = run_of(f"{BROKER}expect not broken(lost-write)\nexpect not broken(duplicate) and not broken(unseen)\nwait 1s")
    with counted_calls(BrokerChecker.results) as calls:
        run.play_to(1_000_000)
    assert [claim.held for claim in run.script.claims] == [True, True]
    assert calls[BrokerChecker.results] == 1


def test_a_command_changes_the_answers_of_its_own_instant():
    run = run_of(f"{BROKER}expect up(n1) and health() == ok\nkill n1\nexpect not up(n1) and health() != ok\nwait 1s")
    run.play_to(1_000_000)
    assert [(claim.at, claim.held) for claim in run.script.claims] == [(1_000_000, True)] * 2


def test_a_wait_for_health_does_not_describe_a_broker_that_is_plainly_missing():
    run = run_of(f"{BROKER}kill n2\nwait 2s\nwait until health() == ok within 1s")
    run.play_to(2_999_999)
    with counted_calls(BrokerState.health.fget, BrokerState.status.fget) as calls:
        run.play_to(3_500_000)
    assert calls[BrokerState.health.fget] > 10
    assert calls[BrokerState.status.fget] == 0


DRAWN = list(product([drawn_script, members_script], range(1, 60)))
IN_CI = [(drawn_script, 1), (members_script, 4)]


@pytest.mark.parametrize(("draw", "seed"), cases(slow=IN_CI, long=[case for case in DRAWN if case not in IN_CI]))
def test_the_health_is_always_that_of_the_status(draw, seed):
    run = Run.of(bare(read_file(draw(seed), "steps.chaos")))
    healths = set()
    for now in range(0, 6_000_000, 5_000):
        run.play_to(now)
        for service in run.session.timelines:
            health = run.session.state(service).health
            assert health is run.session.state(service).status.health, (service, now)
            healths.add(health)
    assert healths > {Health.OK}

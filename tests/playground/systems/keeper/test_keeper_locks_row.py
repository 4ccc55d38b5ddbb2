"""The row "locks" agrees with what the clients believe when they are sampled."""

from random import Random

import pytest
from helpers.measured import MS, scenario_of
from helpers.tiers import cases

from playground.record.words.outages import instant
from playground.runner.run import Run
from playground.systems.keeper import lookup
from playground.text.phrases import lasting

CONTENDED = ("lock /a on app1", "lock /a on app2")
SAMPLE = 10 * MS


def believes(view):
    return any(recipe.state == "held" for recipe in view.recipes)


class SampledKeeper:
    """A keeper whose clients are sampled while time passes."""

    def __init__(self, *commands):
        self.session = Run(scenario_of('set services=["keeper"]\nwait 1s'), 1).session
        self.samples = []
        self.wait(1_000)
        for command in commands:
            self.session.do(command)
            self.wait(100)

    def wait(self, milliseconds):
        world = self.session.world
        for _ in range(milliseconds * MS // SAMPLE):
            world.run_until(world.now + SAMPLE)
            views = lookup.clients(world, "keeper")
            holders = {name: view.state for name, view in views.items() if believes(view)}
            self.samples.append((world.now, holders))

    def row(self):
        session = self.session
        (row,) = session.system("keeper").inspection.summary(session.world, "keeper", session.ledgers["keeper"])
        assert (row.label, len(row.text) < 25) == ("locks", True)
        return row

    @property
    def locks(self):
        return self.session.ledgers["keeper"].locks


def test_the_row_is_present_without_locks_and_names_an_undisturbed_holder():
    assert SampledKeeper().row().number == 0
    assert "app1 holds /a" in SampledKeeper(*CONTENDED).row().text
    assert "app1 holds /a/long/path" in SampledKeeper("lock /a/long/path on app1").row().details


def test_the_times_are_those_at_which_the_old_holder_saw_its_suspension_and_its_expiry():
    keeper = SampledKeeper(*CONTENDED, "cut app1 -- *")
    keeper.wait(2_000)
    keeper.session.do("heal")
    keeper.wait(1_000)
    beliefs = [(at, holders["app1"]) for at, holders in keeper.samples if "app1" in holders]
    suspended_at = next(at for at, state in beliefs if state == "suspended")
    taken_at = next(at for at, holders in keeper.samples if "app2" in holders)
    details = keeper.row().details
    tenure = keeper.locks.examples["overlap"]
    for words, recorded, sampled in (
        ("suspended", tenure.suspended_at, suspended_at),
        ("expire", tenure.until, beliefs[-1][0]),
        ("passes", tenure.successor.since, taken_at),
    ):
        assert recorded == pytest.approx(sampled, abs=10 * MS)
        (detail,) = (detail for detail in details if words in detail)
        assert detail.endswith(f" at {instant(recorded)}")


def test_a_holder_whose_session_has_expired_unnoticed_does_not_hold_the_lock_throughout():
    keeper = SampledKeeper("lock /a on app1", "pause app1")
    keeper.wait(2_000)
    assert "lost" in keeper.row().text


@pytest.mark.parametrize("option", ["--permits 2", "--shared"])
def test_permitted_concurrent_holders_are_not_reported(option):
    keeper = SampledKeeper(*(f"lock /a {option} on {client}" for client in ("app1", "app2")))
    assert len(keeper.samples[-1][1]) == 2
    assert "holders" not in keeper.row().text


@pytest.mark.parametrize("seed", cases(slow=[1, 2, 3], long=range(4, 40)))
def test_the_time_with_two_holders_is_that_in_which_two_clients_believe_they_hold_the_lock(seed):
    chance = Random(seed)
    keeper = SampledKeeper(*CONTENDED)
    for _ in range(3):
        client = chance.choice(("app1", "app2"))
        fault, repair = chance.choice((("pause {}", "resume {}"), ("cut {} -- *", "heal"), ("kill {}", "restart {}")))
        for command in (fault, repair, "lock /a on {}"):
            keeper.session.do(command.format(client))
            keeper.wait(chance.choice((300, 2_000)))
    sampled = SAMPLE * sum(len(holders) > 1 for _, holders in keeper.samples)
    text = keeper.row().text
    length = keeper.locks.overlap(keeper.session.world.now)
    assert length == pytest.approx(sampled, abs=80 * MS)
    assert text == f"2 holders for {lasting(length)}" if length else "holders" not in text

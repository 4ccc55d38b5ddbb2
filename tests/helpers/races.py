"""Runs of the profile `rounds` that have only the races of a test, with their random choices pinned."""

from __future__ import annotations

from nodes.disk import Disk
from playground.nemesis.picker import Picker
from playground.nemesis.rounds import Rounds
from playground.nemesis.stage import Stage

FIXED = ["nodes", "clients", "network", "disk", "workload", "settings", "kinds", "core", "duration"]
"""For `[chaos] fixed`: the seed draws none of these."""

_LOSE_POWER = Disk.lose_power


def play_only(monkeypatch, lines):
    """Replace all rounds by `lines(rounds)`. Their faults end afterwards."""

    def play(rounds):
        yield from lines(rounds)
        yield from rounds._injector.end()
        rounds._injector.until = 0

    monkeypatch.setattr(Rounds, "play", play)
    monkeypatch.setattr(Picker, "shuffled", lambda _, names: names)


def after_a_rest(monkeypatch, race):
    """Replace all rounds by one rest and `race(stage, service)`."""

    def lines(rounds):
        yield from rounds._rest()
        yield from race(*setting_of(rounds))

    play_only(monkeypatch, lines)


def setting_of(rounds):
    """The stage and the service: what a system's `races` is called with."""
    return Stage(rounds._injector, rounds.steps), rounds._picker.session.spec.services[0]


def if_listed(module, name):
    """The race of this name, or nothing if its module does not list it for the scenario."""

    def race(stage, service):
        return next((each() for each in module.races(stage, service) if each.func is getattr(module, name)), ())

    return race


def choose(monkeypatch, place=0, *, chances_above=None):
    """Every choice takes the alternative at this place. With `chances_above`, just the likelier chances are taken."""
    monkeypatch.setattr(Picker, "any", lambda _, among: among[place])
    if chances_above is not None:
        monkeypatch.setattr(Picker, "sometimes", lambda _, probability: probability > chances_above)


def keep_on_power_loss(monkeypatch, writes):
    """A power loss keeps this many of the unsynced writes."""
    monkeypatch.setattr(Disk, "lose_power", lambda disk, rng, _=None: _LOSE_POWER(disk, rng, lambda *_: (writes, None)))


def failed(run):
    """The names of the checks that do not pass when the run is played to its end."""
    return {each.name for each in run.play().result().checks if each.verdict != "pass"}

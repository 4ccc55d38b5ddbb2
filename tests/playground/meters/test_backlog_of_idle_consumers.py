"""The backlog asks only the consumers that have had a turn, which must give the same as asking all of them."""

from algorithms.machine import TimerFired
from algorithms.units import LONG_AGO
from nodes.observation import Observation, Turn, Watch
from playground.runner.run import Run
from playground.scripts.files.built_in import source_of
from playground.scripts.files.scenario import read_scenario
from playground.systems.broker.state.backlog import GroupBacklog


def test_a_paused_member_is_asked_again_when_the_log_is_cut_below_it() -> None:
    source = source_of("broker-truncated-under-a-consumer").replace("consume orders on c2", "group g add c2 orders")
    run = Run(read_scenario(source, "cut", "cut.toml"))
    session = run.session
    usual = GroupBacklog(session.timelines["broker"])
    asking_all = GroupBacklog(session.timelines["broker"])

    def observe(seen: Observation) -> None:
        if isinstance(seen, Turn):
            for client in session.spec.clients:  # These turns are too early to cause a reading.
                asking_all.observe(Turn(LONG_AGO, client, "broker", TimerFired("nothing"), ()))
            asking_all.observe(seen)
            usual.observe(seen)
            assert usual.waits(seen.at) == asking_all.waits(seen.at)

    session.world.add_observer(Watch(observe, "broker", session.spec.clients))
    run.play()
    assert usual.peak_lags["g"] == asking_all.peak_lags["g"] > 0

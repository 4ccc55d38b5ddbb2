"""The limit on a service's traffic applies to the sum of all its sources."""

import pytest
from helpers.measured import SECOND, scenario_of
from msgspec.structs import replace

from playground import BadInput
from playground.cluster.recording import Recording, load, save
from playground.cluster.session import Session
from playground.io.ranges import TRAFFIC
from playground.scripts.files.scenario import read_file
from playground.scripts.files.what_if import edited

HALF = TRAFFIC.most // 2
BROKER = 'set services=["broker"]\n'
AT_THE_LIMIT = f"{BROKER}set topic.orders.traffic={HALF}\nset topic.clicks.traffic={HALF}\n"
TOML = 'title = "t"\nsteps = ["wait 1s"]\n'


@pytest.mark.parametrize(
    "text",
    [
        f"{AT_THE_LIMIT}set topic.views.traffic=1\nwait 1s",
        f"{BROKER}set traffic={HALF}\nset topic.clicks.traffic={HALF + 1}\nwait 1s",
        f'set services=["raft"]\nset workload.rate={HALF + 1}\nwait 1s',  # It has two clients.
        f"{TOML}[cluster]\nclients = 2\n[workload]\nrate = {HALF + 1}",
        f'{TOML}use = "production"\n[cluster]\ntraffic = {HALF}\ntopic.clicks.traffic = {HALF + 1}',
    ],
)
def test_a_file_whose_rates_add_up_to_more_is_rejected_with_one_message(text):
    with pytest.raises(BadInput, match=r"^file.* adds up to 5,00[12] req/s") as error:
        read_file(text, "file")
    assert str(error.value).count("adds up") == 1


def test_the_limit_itself_is_allowed_and_an_option_cannot_exceed_it():
    scenario = scenario_of(f"{AT_THE_LIMIT}wait 1s")
    with pytest.raises(BadInput, match=r"--set: .* adds up to 5,001"):
        edited(scenario, ["topic.views.traffic=1"])


def test_the_load_factor_applies_to_the_sum_in_a_step_and_on_the_console():
    header = 'set services=["raft"]\nset workload.rate=100\n'  # Two clients send 200 req/s.
    spec = scenario_of(f"{header}load 25").spec
    with pytest.raises(BadInput, match="5,200 req/s"):
        scenario_of(f"{header}load 26")
    with pytest.raises(BadInput, match="5,200 req/s"):
        Session(spec, 1).do("load 26")


def test_a_recording_above_the_limit_still_opens():
    spec = scenario_of('set services=["raft"]\nwait 1s').spec
    spec = replace(spec, workload=replace(spec.workload, rate=TRAFFIC.most))
    assert load(save(Recording(spec, 1, (), SECOND)), "run.json").spec == spec

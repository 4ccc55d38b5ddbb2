"""What the address of a page may say, and how a terminal takes a whole copied link."""

import pytest

from playground.cluster.recording import Recording
from playground.debugger.sharing.links import Address, read_address
from playground.debugger.sharing.sharing import as_line, read_stored, stored_or_scenario
from playground.io.errors import BadInput
from playground.scripts.files.scenario import load

SITE = "https://example.org/course/play/index.html"
RUN = Recording(load("raft-leader-crash").spec, 7, (), 1_000)


@pytest.mark.parametrize(
    ("fragment", "address"),
    [
        ("", Address()),
        ("scenario=raft-leader-crash&seed=-7", Address("raft-leader-crash", -7)),
        ("lesson=first-look&lang=zh", Address(lesson="first-look", lang="zh")),
        ("lesson=first-look&restart=yes", Address(lesson="first-look", restart=True)),
        ("lesson=first-look&scene=11", Address(lesson="first-look", scene=11)),
        ("run=http://127.0.0.1:8000/#script=ab_-", Address(script="ab_-")),
        ("run=playground1%3Aab_-", Address(run="playground1:ab_-")),
    ],
)
def test_an_address_names_a_scenario_a_lesson_or_a_run(fragment, address):
    assert read_address(fragment) == address


@pytest.mark.parametrize(
    "fragment",
    [
        "play",
        "lesson=",
        "lang=zh",
        "restart=yes",
        "lesson=a&restart=no",
        "lesson=a&seed=1",
        "seed=1&seed=2",
        "seed=1.5",
        "scene=1",
        "lesson=a&scene=0",
        "lesson=a&scene=last",
    ],
)
def test_any_other_address_is_refused(fragment):
    with pytest.raises(BadInput, match="must"):
        read_address(fragment)


@pytest.mark.parametrize(
    "copied",
    [
        str,
        lambda link: f" <{link}>\n",
        lambda link: link.replace("1:", "1%3A"),
        lambda link: f"{link[:90]}\n{link[90:]}",
    ],
)
def test_a_link_to_a_run_is_read_as_an_argument_and_from_a_file(copied, tmp_path):
    link, file = copied(f"{SITE}#run={as_line(RUN)}"), tmp_path / "link.txt"
    file.write_text(link)
    for argument in (link, str(file)):
        assert read_stored(argument).recording == stored_or_scenario(argument).recording == RUN


def test_a_link_to_a_scenario_keeps_its_seed():
    found = stored_or_scenario(f"{SITE}#scenario=raft-leader-crash&seed=41")
    assert (found.name, found.seed) == ("raft-leader-crash", 41)


@pytest.mark.parametrize(
    ("ending", "sentence"),
    [
        ("", "the link names no run"),
        ("#lesson=first-look", '"playground learn first-look" opens that'),
        ("#scenario=mine.toml", "is not built in"),
        ("#run=mine.toml", 'a share line must start with "playground1:"'),
    ],
)
def test_a_link_never_names_a_file(ending, sentence, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.toml").write_text('title = "Mine"\nsteps = "wait 1s"\n')
    with pytest.raises(BadInput, match=sentence):
        stored_or_scenario(SITE + ending)

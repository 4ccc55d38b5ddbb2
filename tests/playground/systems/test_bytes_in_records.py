"""Records may contain bytes: in messages, on disk, in settings, and so in digests, forks and recordings.

The system with such records is from another package.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from playground.cluster.digest import Digest
from playground.cluster.recording import load, save
from playground.cluster.session import Session, replay
from playground.io.errors import BadInput
from playground.model import catalogue
from playground.model.spec import Spec
from playground.scripts.files.scenario import read_scenario

MODULE = """
from functools import partial

from algorithms.machine import Received, Record, Save, Send, SetTimer, Started, TimerFired
from playground.system_api.system import Machines, System


class Seal(Record, frozen=True):
    key: bytes = b""


class Bearer:
    def __init__(self, peer, settings):
        self.peer, self.seal = peer, settings

    def handle(self, event, now):
        match event:
            case Started():
                return [SetTimer("send", 1_000, 2_000)]
            case TimerFired():
                return [Save("seal", self.seal), Send(self.peer, self.seal), SetTimer("send", 1_000, 2_000)]
            case Received(_, Seal(key)):
                self.seal = Seal(bytes(reversed(key)))
        return []

    def view(self):
        return self.seal


class SealMachines(Machines):
    settings = Seal

    def server(self, name, nodes, settings):
        return partial(Bearer, nodes[nodes.index(name) - 1], settings)

    def client(self, name, nodes, settings):
        return partial(Bearer, nodes[0], Seal())


SYSTEM = System(name="seal", machines=SealMachines())
"""


@pytest.fixture(autouse=True)
def installed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The package as installed by pip."""
    (tmp_path / "seal_system.py").write_text(MODULE, encoding="utf-8")
    about = tmp_path / "seal-1.0.dist-info"
    about.mkdir()
    (about / "METADATA").write_text("Metadata-Version: 2.1\nName: seal\nVersion: 1.0\n", encoding="utf-8")
    entry = f"[{catalogue.GROUP}]\nseal = seal_system:SYSTEM\n"
    (about / "entry_points.txt").write_text(entry, encoding="utf-8")
    monkeypatch.syspath_prepend(tmp_path)
    _forget()
    yield
    _forget()


def _forget() -> None:
    catalogue._from_elsewhere.cache_clear()
    catalogue.in_use.cache_clear()


def spec(key: str = "AP8=") -> Spec:
    text = f'title = "T"\n[cluster]\nnodes = 3\nclients = ["n9"]\nservices = ["seal"]\n[cluster.seal]\nkey = "{key}"\n'
    return read_scenario(text, "seal", "seal.toml").spec


def digest(key: str) -> str:
    found = Digest()
    Session(spec(key), 1, (found.observe,)).run_until(20_000)
    return found.hexdigest()


def test_a_setting_of_bytes_is_written_as_base64() -> None:
    assert spec().services[0].settings.key == b"\x00\xff"  # type: ignore[attr-defined]
    with pytest.raises(BadInput, match=r'^seal.toml, line 7: "key" must be a base64 string such as "AP8=", not'):
        spec("a seal")


def test_bytes_are_part_of_a_digest() -> None:
    assert digest("AP8=") == digest("AP8=") != digest("AP4=")


def test_a_fork_goes_on_with_the_same_bytes() -> None:
    session = Session(spec(), 1)
    session.run_until(10_000)
    fork = session.fork()
    for each in (session, fork):
        each.run_until(20_000)
    assert [fork.world.view(name, "seal") for name in fork.world.names] == [
        session.world.view(name, "seal") for name in session.world.names
    ]


def test_a_recording_keeps_bytes() -> None:
    session = Session(spec(), 1)
    session.run_until(10_000)
    recording = load(save(session.recording()), "run.json")
    assert recording == session.recording()
    assert replay(recording).recording() == recording


def test_a_recording_of_a_system_that_is_not_installed_is_refused_in_a_sentence(tmp_path: Path) -> None:
    saved = save(Session(spec(), 1).recording())
    (tmp_path / "seal-1.0.dist-info" / "entry_points.txt").unlink()
    _forget()
    with pytest.raises(BadInput, match=r'^run.json: unknown service kind "seal"; valid kinds: raft, ring, '):
        load(saved, "run.json")

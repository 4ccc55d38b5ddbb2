"""The types of the Python API hold: the manual's examples pass `mypy --strict`, and it has every signature."""

import inspect
import re
import subprocess
import sys
import typing

import pytest
from helpers.manual import ROOT, blocks

import playground

REFERENCE = "docs/reference/api.md"
PAGES = ("docs/guide/trio-and-pytest.md",)

BEYOND_THE_PAGES = """
from typing import assert_type

from playground import Cluster, Get, Value, open_cluster


async def accepted(cluster: Cluster) -> None:
    assert (await cluster.do("raft: get x")).value == 1
    assert (await cluster.call("raft", Get("x"))).value == 1
    assert cluster.figures("raft").lost_writes == 0
    assert cluster.in_chaos
    await cluster.outlast_chaos()
    assert_type(cluster.ask("term(raft)", int), int)
    async with open_cluster() as other:
        assert_type(await other.ring.on("c2").get("x"), Value)
    async for event in cluster.events(["raft", "ring"], ["elected", "rebalanced"]):
        assert_type(event.time, float)


async def rejected(cluster: Cluster) -> None:
    # In strict mode, a comment that silences no error is an error.
    await cluster.raft.put("x", b"1")  # type: ignore[arg-type]
    await cluster.rafft.get("x")  # type: ignore[attr-defined]
    cluster.events(kind="election")  # type: ignore[arg-type]
    cluster.killed(cluster.leader("raft"))  # type: ignore[arg-type]
"""


@pytest.mark.slow
def test_the_examples_have_no_type_error(tmp_path):
    """One process checks them all, with the settings and the cache of `make test`, so it reads little besides them."""
    sources = [source for page in PAGES for source in blocks("python", (ROOT / page).read_text(encoding="utf-8"))]
    assert len(sources) > len(PAGES)
    files = []
    for number, source in enumerate([*sources, BEYOND_THE_PAGES]):
        files.append(tmp_path / f"example_{number}.py")
        files[-1].write_text(source, encoding="utf-8")
    ran = subprocess.run([sys.executable, "-m", "mypy", "--pretty", *files], cwd=ROOT, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def as_in_the_reference(name, method):
    """The signature without `self`. A block has the type of what it gives."""
    text = f"{name}{inspect.signature(method)}".replace("self, ", "").replace("(self)", "()")
    text = re.sub(r"(: |-> )(['\"])(.*?)\2", r"\1\3", text)
    return re.sub(r"AsyncIterator\[(.*)\]$", r"\1", text)


@pytest.mark.parametrize("name", ["RaftClient", "RingClient", "BrokerClient", "Consumer", "KeeperClient"])
def test_the_reference_has_the_signature_of_every_method(name):
    page = (ROOT / REFERENCE).read_text(encoding="utf-8")
    methods = inspect.getmembers(getattr(playground, name), inspect.isfunction)
    signatures = [as_in_the_reference(*each) for each in methods if each[1].__doc__ and not each[0].startswith("_")]
    assert signatures
    assert [each for each in signatures if f"{each}`" not in page] == []


def annotations_of(value):
    """The texts of the annotations of a function, or of the public methods and properties of a class."""
    members = [value]
    if inspect.isclass(value):
        public = (each for name, each in inspect.getmembers(value) if not name.startswith("_"))
        members = [getattr(each, "fget", each) for each in public]
    return [str(text) for each in members for text in getattr(each, "__annotations__", {}).values()]


def test_every_type_in_a_stable_signature_is_exported():
    texts = (text for name in playground.STABLE for text in annotations_of(getattr(playground, name)))
    named = {word for text in texts for word in re.findall(r"\b[A-Z]\w+", text)}
    of_python = {*dir(typing), "None", "Path", "Random"}
    variables = {"Ts", "Function"}
    assert {"Observer", "Pace", "Body"} <= named
    exported = {getattr(getattr(playground, name), "__name__", name) for name in playground.__all__}
    assert named - of_python - variables - exported - {*playground.__all__} == set()

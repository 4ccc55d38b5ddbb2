"""A link carries a chaos script. It repeats the sender's run, and can do nothing but a bounded simulation."""

import io
import json
import re
import sys
import zlib
from base64 import urlsafe_b64decode, urlsafe_b64encode
from importlib.metadata import EntryPoint
from pathlib import Path

import pytest
from helpers.lesson_pages import scenes_in

from playground.cli.main import _main
from playground.cluster.session import Session
from playground.debugger.sharing.script_links import MOST_BYTES, linked_scenario, opened_link, pack
from playground.debugger.sharing.sharing import stored_or_scenario
from playground.io.errors import BadInput
from playground.model import catalogue, untrusted
from playground.runner.run import played
from playground.scripts.files.built_in import SCRIPTS, source_of
from playground.scripts.files.scenario import read_file
from playground.systems.ring.language.spool import Spool
from playground.teaching.walkthroughs import walkthrough_of
from playground.teaching.walkthroughs.linked import linked_walkthrough

RAFT = 'set services=["raft"]\nset nodes=3\n'
RING = 'set services=["ring"]\n'
DEMO = f"# Who leads?\n{RAFT}\n# The leader crashes.\nkill leader\nwait 500ms\n# Another one leads.\n"
READERS = (linked_walkthrough, linked_scenario)


@pytest.fixture
def shell(capsys, monkeypatch):
    """Run a command with many Enters as its input. Return its code, its output and its messages."""

    def run(*words):
        monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(b"\n" * 20)))
        return _main(list(words)), *capsys.readouterr()

    return run


@pytest.fixture(autouse=True)
def _own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PLAYGROUND_SITE", raising=False)
    Path("demo.chaos").write_text(DEMO)


@pytest.fixture
def plugin_trace(tmp_path, monkeypatch):
    """Install a plug-in called "planted", and return the file that importing it creates."""
    trace = tmp_path / "imported"
    (tmp_path / "planted_system.py").write_text(f"open({str(trace)!r}, 'w').close()\nraise ImportError")
    monkeypatch.syspath_prepend(tmp_path)
    plugin = EntryPoint("planted", "planted_system:SYSTEM", catalogue.GROUP)
    monkeypatch.setattr(catalogue, "_from_elsewhere", lambda: {"planted": plugin})
    return trace


def forged(content):
    """Pack any text or bytes, without the checks of the sender's side."""
    data = content if isinstance(content, bytes) else content.encode()
    return urlsafe_b64encode(zlib.compress(data)).decode().rstrip("=")


# ---------------------------------------------------------------- the sender's run


@pytest.mark.parametrize("script", [DEMO, "# The first caption.\nat 1s heal\n# The second.\nwait 10ms\n"])
def test_a_link_has_the_pages_of_its_file(script):
    assert linked_walkthrough(pack(script, "a.chaos")).lesson.pages == walkthrough_of(script, "a.chaos").lesson.pages


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--seed", "7", "--set", "nodes=5")])
def test_each_command_gets_the_senders_run_from_a_link(options, shell):
    digest = json.loads(shell("run", "demo.chaos", *options, "--json", "-")[1])["digest"]
    link = shell("share", "demo.chaos", *options)[1].strip()
    Path("link.txt").write_text(f"<{link[:70]}\n{link[70:]}>")
    assert len(link) < 400

    for words in (("run", link), ("replay", link), ("replay", "link.txt"), ("run", link[link.index("#") :])):
        assert f"digest {digest}" in shell(*words)[1]
    assert played(stored_or_scenario(link)).digest == digest

    dialogue = shell("learn", link, "--plain")[1]
    assert "Another one leads." in dialogue
    repeat = re.search(r"For the full report: playground (.*)", dialogue, re.DOTALL)[1]
    assert f"digest {digest}" in shell(*repeat.split())[1]


def test_a_link_states_its_seed():
    assert b'"seed":1' in zlib.decompress(urlsafe_b64decode(pack(DEMO, "a.chaos") + "=="))


@pytest.mark.parametrize(("edition", "is_remarked"), [(1, True), (2, False)])
def test_an_earlier_link_opens_and_says_if_its_edition_had_other_rules(edition, is_remarked):
    pins = f'{{"seed":4,"settings":["nodes=5"],"editions":{{"fault_edition":{edition}}}}}'
    scenario = linked_scenario(forged(f"#pinned {pins}\n{DEMO}"))
    assert (scenario.seed, len(scenario.spec.nodes)) == (4, 5)
    assert any("fault_edition" in remark for remark in scenario.remarks) == is_remarked


@pytest.mark.slow
def test_the_site_comes_from_the_option_or_the_environment(shell, monkeypatch):
    monkeypatch.setenv("PLAYGROUND_SITE", "https://a.example/play/#lesson=first-look")
    assert shell("share", "demo.chaos")[1].startswith("https://a.example/play/#script=")
    assert shell("share", "demo.chaos", "--site", "https://b.example/")[1].startswith("https://b.example/#script=")
    assert shell("share", "demo.chaos", "--site", "b.example")[0] == 2


@pytest.mark.slow
def test_what_a_link_cannot_carry_is_still_a_share_line(shell):
    for options in (("--line",), ("--at", "1s")):
        assert shell("share", "demo.chaos", *options)[1].startswith("playground1:")
    Path("file.chaos").write_text(f"{RING}file put demo.chaos\nwait 100ms\n")
    code, line, messages = shell("share", "file.chaos")
    assert (code, line[:12]) == (0, "playground1:")
    assert "may not read files" in messages


@pytest.mark.slow
def test_every_example_is_allowed_in_a_link():
    for name in SCRIPTS:
        with opened_link(pack(source_of(name), name)) as script:
            assert script.variants[0].spec == read_file(source_of(name), name).spec


# ---------------------------------------------------------------- a stranger's link


@pytest.mark.parametrize(
    ("packed", "reason"),
    [
        (forged(DEMO)[:-9], "damaged or truncated"),
        ("not base64!", "damaged or truncated"),
        ("领导者", "damaged or truncated"),
        (forged(b"kill n1 \xc3"), "not UTF-8"),
        (forged(""), "no commands"),
        (forged("kil n1"), "line 1"),
        (forged("#" * MOST_BYTES + "\nheal"), "too large"),
        (forged(bytes(5_000_000)), "too large"),
        (forged('title = "x"\n[cluster]\nservices = ["program"]'), "only a chaos script"),
        (forged("#pinned {\nheal"), "invalid"),
        (forged('#pinned {"name":"../../a.chaos"}\nheal'), "invalid"),
        (forged('#pinned {"seed":99999999999999999999}\nheal'), "invalid"),
        (forged('#pinned {"input":"a"}\nheal'), "invalid"),
        (forged('#pinned {"editions":{"nodes":3}}\nheal'), "invalid"),
        (forged('set gateways=["c7"]\nheal'), "gateways"),
    ],
    ids=lambda value: value[:20],
)
def test_a_malformed_or_oversized_link_is_rejected_with_the_reason(packed, reason, shell):
    for command in (("learn", "--text"), ("run",), ("replay",)):
        code, _, message = shell(*command, f"https://example.org/#script={packed}")
        assert code == 2
        assert reason in message


@pytest.mark.parametrize(
    "step",
    ["file put demo.chaos", "at 1s ring: file put demo.chaos", "every 1s for 2s file put a", "heal; file put a"],
)
@pytest.mark.parametrize("read", READERS)
def test_a_link_reads_no_file_even_if_recordings_may(step, read, monkeypatch):
    monkeypatch.setenv("PLAYGROUND_READ_FILES", "1")
    with pytest.raises(BadInput, match="line 2: a link may not read files"):
        read(forged(RING + step))


def test_a_confined_session_reads_no_file_whatever_gives_the_command(monkeypatch):
    monkeypatch.setattr(Spool, "take", lambda *_: pytest.fail("The file was read."))
    with untrusted.confined(), pytest.raises(BadInput, match="may not read files"):
        Session(read_file(f"{RING}heal", "a.chaos").spec, 1).do("file put demo.chaos")


@pytest.mark.parametrize("kind", [*catalogue.IN_PROCESSES, catalogue.OWN_CODE, "planted"])
@pytest.mark.parametrize(
    "header",
    [
        'set services=["KIND"]',
        'use production\nset services=["a"]\nset a.kind=KIND',
        'set services=["a"]\ncompare a.kind=raft,KIND',
        '#pinned {"settings":["services=[\\"KIND\\"]"]}',
    ],
)
def test_a_link_uses_no_system_with_code_even_if_programs_are_allowed(kind, header, monkeypatch, plugin_trace):
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")
    with pytest.raises(BadInput, match="may not start programs"):
        linked_walkthrough(forged(f"{header.replace('KIND', kind)}\nheal"))
    assert not plugin_trace.exists()


def test_a_confined_script_imports_no_plugin_even_for_a_hint(plugin_trace):
    with untrusted.confined():
        catalogue.plugins()
    assert not plugin_trace.exists()
    catalogue.plugins()
    assert plugin_trace.exists()


@pytest.mark.parametrize(
    ("limit", "value", "script", "reason"),
    [
        ("MOST_EVENTS", 2_000, f"{RAFT}wait 60s", "simulated events"),
        ("MOST_EVENTS", 2_000, f"{RAFT}set head_start=1000s\nheal", "simulated events"),
        ("MOST_EVENTS", 2_000, f"{RAFT}compare raft.pre_vote=true,false\nwait 1500ms", "simulated events"),
        ("LONGEST_RUN", 20_000_000, f"{RAFT}kill all\nwait 1000000s", "simulated time"),
        ("MOST_SECONDS", -1, DEMO, "real time"),
        ("MOST_MEMORY", -(2**30), DEMO, "memory"),
    ],
)
def test_all_runs_of_a_link_share_one_budget(limit, value, script, reason, monkeypatch):
    monkeypatch.setattr(untrusted, limit, value)
    with pytest.raises(BadInput, match=reason):
        linked_walkthrough(forged(script))
    assert played(read_file(DEMO, "a.chaos")).has_ended  # The budget has ended with the link.


@pytest.mark.slow
def test_a_links_texts_stay_text(shell):
    markup = "<img src=x onerror=a()> [red]x[/] [@click=app.quit]y[/] **z** {{7*7}} {0} ```run"
    text = f"{markup} \x1b]52;c;eA==\x07\x9b2J\u202e"
    link = "#script=" + forged(f'# {text}?\n{RAFT}# {text}\nput x "{markup}"\nwait 100ms\n# {text}\n')

    for mode in ("--plain", "--text", "--html"):
        code, output, messages = shell("learn", link, mode)
        assert code == 0
        assert not re.search("[\x1b\x07\x9b\u202e]", output + messages)
    assert "<img" not in output
    assert sum(markup in scene.caption for scene in scenes_in(output)) >= 2

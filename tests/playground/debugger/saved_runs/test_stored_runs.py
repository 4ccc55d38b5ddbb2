"""A stored run is replayed as it was, or whatever opens it says that it is another."""

from __future__ import annotations

import html
import json
import re
import shutil
import zlib
from base64 import b64encode, urlsafe_b64encode
from itertools import pairwise
from pathlib import Path

import msgspec
import pytest
from helpers.releases import other_code, other_random_numbers, playground

from nodes import is_compiled
from playground.cluster import origin
from playground.cluster.recording import Intervention, Recording, load, read, save
from playground.cluster.session import Session, replay
from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.sharing.sharing import as_line, as_scenario, read_line
from playground.io.errors import BadInput
from playground.io.release import VERSION, this_release
from playground.model.spec import Spec
from playground.scripts.files.scenario import load as scenario

STALE, CRASH, BUG = "raft-deposed-leader-read", "raft-leader-crash", "read-without-asking"
ANOTHER = "This is not the saved run"

patches_the_simulator = pytest.mark.skipif(is_compiled(), reason="compiled code cannot be patched")


@pytest.fixture(autouse=True)
def _in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def saved(name, *options, file="run.json"):
    report = json.loads(playground("run", name, "--save", file, "--json", "-", *options).out)
    return report["digest"]


def edit(change, file="run.json"):
    found = json.loads(Path(file).read_text())
    change(found)
    Path(file).write_text(json.dumps(found))


# ---------------------------------------------------------------- the same release


@pytest.mark.slow
def test_a_recording_holds_its_release_verdict_and_typed_commands():
    digest = saved(STALE, "--history", "history.jsonl", "--events-to", "events.jsonl")
    recording, found, _ = read(Path("run.json").read_bytes(), "run.json")
    assert (found.release, found.digest, found.verdict) == (this_release(), digest, "pass")
    assert [(each.name, each.held, each.expected) for each in found.checks] == [("linearizable", False, "fail")]
    assert 32 <= len(found.checkpoints) <= 64
    for lines, name in ((found.history, "history.jsonl"), (found.events, "events.jsonl")):
        assert lines.content("") == Path(name).read_bytes().replace(b'"generator":"playground",', b"", 1)
    assert (recording.interventions[0].typed, recording.interventions[0].text) == (
        "put x 1 on c1",
        "raft: put x 1 on c1",
    )


@pytest.mark.slow
@pytest.mark.parametrize("options", [(), ("--as-typed",), ("--until", "300ms"), ("--until", "2s")])
def test_the_same_release_repeats_the_run(options):
    digest = saved(CRASH)
    ran = playground("replay", "run.json", *options)
    assert (ran.code, ran.err) == (0, "")
    assert ran.out.endswith(f"digest {digest}\n") == ("--until" not in options)


def test_how_a_command_was_typed_does_not_make_another_run():
    session = Session(Spec(), 1)
    session.run_until(1_000_000)
    text = session.do("kill leader(raft)").text
    assert session.interventions == [Intervention(1_000_000, text)]
    assert replay(load(save(session.recording()), "")).interventions[0].typed == "kill leader(raft)"


@pytest.mark.slow
@pytest.mark.parametrize("form", ["file", "line"])
def test_a_stored_run_plants_its_own_bug(form):
    digest = saved("raft-deposed-leader-read-index", "--plant", BUG)
    run = "run.json" if form == "file" else playground("share", "run.json").out
    assert playground("replay", run).out.endswith(f"digest {digest}\n")
    assert "serves a read" in playground("why", run).out
    assert playground("replay", run, "--plant", "vote-not-saved").code == 2
    assert playground("diff", run, run).code == 0
    assert playground("diff", run, "raft-deposed-leader-read-index").code == 1


@pytest.mark.slow
def test_a_bug_that_the_run_did_not_have_makes_another_run():
    saved("raft-deposed-leader-read-index")
    ran = playground("replay", "run.json", "--plant", BUG)
    assert ran.code == 3
    assert f'because it was saved without the planted bug "{BUG}".' in ran.out


@pytest.mark.slow
def test_a_bug_that_no_longer_exists_is_named():
    saved("raft-deposed-leader-read-index", "--plant", BUG)
    edit(lambda found: found.update(plant="gone"))
    ran = playground("replay", "run.json")
    assert ran.code == 3
    assert 'the planted bug "gone", which this playground does not have' in ran.out


@pytest.mark.slow
def test_an_edited_recording_is_another_run():
    saved(CRASH)
    edit(lambda found: found["interventions"][3].update(at=found["interventions"][3]["at"] + 1))
    ran = playground("replay", "run.json")
    assert ran.code == 3
    assert re.match(rf"{ANOTHER}: it diverges between 0\.4\d+ s and 0\.4\d+ s, because the file was changed", ran.out)


@pytest.mark.slow
def test_a_scenario_only_notes_its_origin():
    saved("raft-deposed-leader-read-index", "--plant", BUG)
    Path("s.toml").write_text(as_scenario(load(Path("run.json").read_bytes(), ""), "T"))
    assert f"# Written by playground {this_release()}, with --plant {BUG}." in Path("s.toml").read_text()
    assert "✗ linearizable" not in playground("run", "s.toml").out
    assert "✗ linearizable" in playground("run", "s.toml", "--plant", BUG).out


# ---------------------------------------------------------------- a later release

OPENERS = {
    "replay": lambda run: ("replay", run),
    "replay a part": lambda run: ("replay", run, "--until", "1s"),
    "why": lambda run: ("why", run),
    "why as JSON": lambda run: ("why", run, "n1", "--json"),
    "trace": lambda run: ("trace", run, "--until", "600ms"),
    "export": lambda run: ("export", run, "--html", "page.html"),
    "share": lambda run: ("share", run),
    "share a part": lambda run: ("share", run, "--at", "1s"),
    "diff": lambda run: ("diff", run, run),
    "blame": lambda run: ("blame", run, "--check", "log-matching"),
    "shrink": lambda run: ("shrink", run, "--check", "log-matching"),
}


@pytest.fixture(scope="module")
def stale(tmp_path_factory):
    file = tmp_path_factory.mktemp("stale") / "run.json"
    saved(STALE, file=file)
    return {"file": file, "line": playground("share", STALE).out.strip()}


@pytest.mark.slow
@patches_the_simulator
@pytest.mark.parametrize("form", ["file", "line"])
@pytest.mark.parametrize("command", OPENERS)
def test_every_command_says_that_it_has_another_run(stale, form, command):
    with other_random_numbers():
        ran = playground(*OPENERS[command](stale[form]))
    assert ran.code == (0 if command == "replay" else 3)  # Only a whole replay has a verdict, and it is the same.
    assert ANOTHER in ran.both
    assert "whose random choices cannot be reproduced" in ran.both
    assert "✗ linearizable (an expected failure): at 1.465 s" in ran.both
    assert ("c2/0: get x 1 (ok)" in ran.both) == (form == "file")


@pytest.mark.slow
@patches_the_simulator
def test_what_outlasts_the_terminal_says_so_too(stale):
    with other_random_numbers():
        assert ANOTHER in json.loads(playground("why", stale["file"], "n1", "--json").out)["diverges"]
        for form in ("svg", "shiviz", "perfetto"):
            assert ANOTHER in playground("trace", stale["file"], "--until", "600ms", "--format", form).out
        playground("export", stale["file"], "--html", "page.html")
        line = playground("share", stale["file"]).out
        assert ANOTHER in playground("replay", line).out
    assert ANOTHER in Path("page.html").read_text(encoding="utf-8")
    assert "c2/0: get x 1 (ok)" in Path("page.html").read_text(encoding="utf-8")
    assert ANOTHER not in playground("replay", line).out


@pytest.mark.slow
def test_a_page_holds_the_origin_of_its_run(stale):
    playground("export", STALE, "--html", "page.html")
    found = json.loads(html.unescape(re.search(r'data-origin="([^"]*)"', Path("page.html").read_text("utf-8"))[1]))
    assert found["release"]["code"] == this_release().code
    assert (found["plant"], found["verdict"], found["checks"][0]["held"]) == ("", "pass", False)
    assert found["checkpoints"][-1][2] == read_line(stale["line"]).origin.digest


@pytest.mark.slow
@patches_the_simulator
def test_the_saved_history_and_events_are_handed_out_instead_of_todays():
    saved(STALE, "--history", "history.jsonl", "--events-to", "events.jsonl")
    with other_random_numbers():
        playground("replay", "run.json", "--history", "again.jsonl", "--events-to", "events-again.jsonl")
    assert Path("again.jsonl").read_text().rstrip() == Path("history.jsonl").read_text().rstrip()
    assert Path("events-again.jsonl").read_text().rstrip() == Path("events.jsonl").read_text().rstrip()


@patches_the_simulator
def test_other_code_with_the_same_run_is_no_divergence(stale):
    with other_code():
        ran = playground("replay", stale["file"])
    assert (ran.code, ANOTHER in ran.out) == (0, False)


@pytest.mark.slow
@patches_the_simulator
def test_a_check_that_has_changed_its_mind_is_reported_beside_the_saved_verdict():
    saved(STALE)
    edit(lambda found: found["origin"].update(checks=[]))
    with other_code():
        ran = playground("replay", "run.json")
    assert "its verdict: pass\nToday's checks give another verdict:\n  verdict: fail\n  ✗ linearizable" in ran.out
    assert ran.code == 3


@patches_the_simulator
def test_the_place_of_a_divergence_is_between_two_checkpoints(stale):
    with other_code(late_from=600_000):
        ran = playground("replay", stale["file"])
        assert playground("replay", stale["file"], "--until", "300ms").code == 0
        assert playground("share", stale["file"], "--at", "300ms").code == 0
    stored = read(Path(stale["file"]).read_bytes(), stale["file"])
    instants = [checkpoint.at for checkpoint in stored.origin.checkpoints if 500_000 < checkpoint.at < 800_000]
    places = [f"between {first / 1e6:.3f} s and {last / 1e6:.3f} s" for first, last in pairwise(instants)]
    assert any(place in ran.out for place in places), ran.out
    assert f"saved by another release ({this_release()}), and {VERSION}+0000beef behaves differently" in ran.out


LOST_WRITE = {"name": "lost-write", "verdict": "fail", "held": False, "expected": "pass", "detail": "x was lost"}


@pytest.mark.slow
@patches_the_simulator
@pytest.mark.parametrize(
    ("change", "code", "words"),
    [
        ({}, 0, "are the same as in the saved run"),
        ({"verdict": "undecided"}, 3, "The verdict was undecided, and is now pass."),
        ({"checks": []}, 3, "Newly failing: linearizable."),
        ({"verdict": "fail", "checks": [LOST_WRITE]}, 3, "No longer failing: lost-write."),
        ({"verdict": "fail", "checks": [LOST_WRITE | {"name": "liveness"}]}, 3, "Not repeated by a replay: liveness."),
    ],
)
def test_another_run_succeeds_only_with_the_saved_verdict_and_failed_checks(stale, change, code, words):
    shutil.copy(stale["file"], "run.json")
    edit(lambda found: found["origin"].update(change))
    with other_code(late_from=600_000):
        ran = playground("replay", "run.json")
    assert (ran.code, ran.out.startswith(ANOTHER), words in ran.out) == (code, True, True), ran.both


@pytest.mark.slow
@patches_the_simulator
def test_a_divergence_names_the_retired_settings_that_had_an_effect(stale):
    shutil.copy(stale["file"], "run.json")
    edit(lambda found: found["spec"].update(fault_edition=1, protocol_edition=1, production_edition=1))
    with other_code(late_from=600_000):
        first = playground("replay", "run.json").out.splitlines()[0]
    assert re.findall(r"\w+_edition=\d", first) == ["fault_edition=1"]


@pytest.mark.slow
@patches_the_simulator
@pytest.mark.parametrize(
    "steps", ["kill leader(raft); after 100ms restart it", "let old = leader(raft)\nkill old\nrestart old"]
)
def test_as_typed_chooses_its_nodes_anew(steps):
    Path("s.toml").write_text(f'title = "T"\nsteps = """\nwait 1s\n{steps.replace("; ", chr(10))}\nwait 1s\n"""')
    saved("s.toml")
    with other_random_numbers():
        session = Session(Spec(), 1)
        session.run_until(1_000_000)
        ran = playground("replay", "run.json", "--as-typed")
    assert ANOTHER in ran.out
    kill, restart = (ran.out.index(f'is now "{verb} {session.leader("raft")}"') for verb in ("kill", "restart"))
    assert (kill < restart, ran.out.count("is now")) == (True, 2)


@pytest.mark.slow
@patches_the_simulator
def test_a_command_that_another_run_cannot_take_is_no_bad_input():
    session = Session(Spec(), 1)
    session.run_until(1_000_000)
    recording = session.recording()
    impossible = msgspec.structs.replace(recording, interventions=(Intervention(1_000_000, "kill n9"),))
    Path("run.json").write_bytes(save(impossible, origin_of(recording)))
    assert playground("replay", "run.json").code == 3
    with other_random_numbers():
        for command in ("replay", "why", "export"):
            ran = playground(command, "run.json", *(("--html", "page.html") if command == "export" else ()))
            assert (ran.code, "verdict: pass" in ran.both) == (3, True)


# ---------------------------------------------------------------- the record without its recipe

NOTE = "The leader crashes <now>."
SCRIPT = f'set services=["raft"]\nset nodes=3\nwait 400ms\n# {NOTE}\nkill leader(raft)\nwait 400ms\n'
PARTS = {"--history": "history.jsonl", "--events-to": "events.jsonl", "--json": "report.json"}
BREAKAGES = {
    "an unknown system": lambda found: found["spec"]["services"][0].update(kind="gone"),
    "a setting of another type": lambda found: found["spec"]["services"][0]["settings"].update(pre_vote="maybe"),
    "an invalid cluster": lambda found: found["spec"].update(zone_aware=False),
    "an unknown command": lambda found: found["interventions"][0].update(text="smite n1"),
}


def with_parts(folder):
    return [argument for option, name in PARTS.items() for argument in (option, Path(folder, name))]


@pytest.fixture(scope="module")
def scripted(tmp_path_factory):
    """The directory with a script's recording, and with the history, events and report of the same run."""
    folder = tmp_path_factory.mktemp("scripted")
    (folder / "crash.chaos").write_text(SCRIPT)
    ran = playground("run", folder / "crash.chaos", "--save", folder / "run.json", *with_parts(folder))
    assert ran.code == 0, ran.both
    return folder


def assert_parts_are_those_of(folder):
    for name in ("history.jsonl", "events.jsonl"):
        assert Path(name).read_bytes().rstrip() == (folder / name).read_bytes().rstrip()
    then, now = (json.loads(Path(place, "report.json").read_bytes()) for place in (folder, "."))
    assert now["stats"].items() <= then["stats"].items()  # Only `--json` counts the traffic.
    assert now | {"stats": {}, "wall_seconds": 0} == then | {"stats": {}, "wall_seconds": 0}


@pytest.mark.slow
def test_a_recording_has_the_report_and_the_notes_of_its_script(scripted):
    ran = playground("replay", scripted / "run.json", *with_parts("."))
    assert (ran.code, f"0.400000  {NOTE}" in ran.out) == (0, True), ran.both
    assert_parts_are_those_of(scripted)


@pytest.mark.slow
@pytest.mark.parametrize("breakage", BREAKAGES)
def test_the_whole_record_is_output_although_the_recipe_cannot_run(scripted, breakage):
    shutil.copy(scripted / "run.json", "run.json")
    edit(BREAKAGES[breakage])
    for ran in (playground("replay", "run.json", *with_parts(".")), playground("why", "run.json")):
        assert (ran.code, "verdict: pass" in ran.both, NOTE in ran.both) == (3, True, True), ran.both
    assert_parts_are_those_of(scripted)


def test_an_invalid_recipe_without_a_record_is_invalid_input():
    Path("run.json").write_bytes(save(Recording(Spec(), 1, (), 0)))
    edit(BREAKAGES["an unknown system"])
    assert playground("replay", "run.json").code == 2


# ---------------------------------------------------------------- files from strangers


def test_a_recording_reads_no_file_without_consent(monkeypatch):
    monkeypatch.delenv("PLAYGROUND_RUN_PROGRAMS")
    Path("private.txt").write_text("secret")
    spec = scenario("ring-cascade").spec
    recording = Recording(spec, 1, (Intervention(1_000, 'ring: file put "private.txt" on c1'),), 2_000)
    for command in ("replay", "why", "share", "trace", "open"):
        ran = playground(command, as_line(recording))
        assert (ran.code, '"private.txt"' in ran.err, "PLAYGROUND_READ_FILES=1" in ran.err) == (2, True, True)
    monkeypatch.setenv("PLAYGROUND_READ_FILES", "1")
    assert playground("replay", as_line(recording)).code == 0


def test_a_typed_command_cannot_bring_in_a_file():
    command = Intervention(1_000, "ring: put x 1 on c1", typed='file put "missing.txt"')
    ran = playground("replay", as_line(Recording(scenario("ring-cascade").spec, 1, (command,), 2_000)), "--as-typed")
    assert (ran.code, "missing.txt" in ran.both) == (0, False)


def as_a_line(content):
    return "playground1:" + urlsafe_b64encode(zlib.compress(content, 9)).decode()


@pytest.mark.slow
def test_a_line_and_the_transcript_in_it_have_a_limit():
    with pytest.raises(BadInput, match="the line is too large: it unpacks to more than 4 MB"):
        read_line(as_a_line(b" " * 5_000_000))
    found = json.loads(save(Recording(scenario("maelstrom-echo").spec, 1, (), 0)))
    found["spec"]["services"][0]["settings"]["transcript"] = b64encode(zlib.compress(bytes(5_000_000))).decode()
    with pytest.raises(BadInput, match="the transcript of what the nodes wrote is too large"):
        read_line(as_a_line(json.dumps(found).encode()))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("content", "sentence"), [(b" " * 9_000_000, "is too large"), (b"[1", "is damaged")], ids=["large", "damaged"]
)
@pytest.mark.parametrize("part", ["history", "events"])
def test_the_saved_history_and_events_are_not_believed(part, content, sentence):
    saved(CRASH)
    edit(
        lambda found: (
            found.update(seed=2),
            found["origin"][part].update(zlib=b64encode(zlib.compress(content)).decode()),
        )
    )
    ran = playground("replay", "run.json")
    assert (ran.code, sentence in ran.err) == (2, True)


@pytest.mark.slow
def test_no_text_of_a_file_begins_a_line():
    saved(STALE)
    text = "\n::warning::injected"

    def change(found):
        found["seed"], found["origin"]["release"]["code"] = text, text
        found["origin"]["checks"][0].update(name=text, detail=text)

    edit(change)
    assert not re.search(r"^\s*::", playground("replay", "run.json").both, re.MULTILINE)


def test_a_long_log_keeps_the_lines_around_the_violation(monkeypatch):
    monkeypatch.setattr(origin, "MOST_KEPT", 40)
    lines = [b"%3d\n" % each for each in range(100)]
    for wanted, first in ((0, 0), (50, 45), (100, 90)):
        packed = origin.PackedLines.of(lines, wanted)
        assert (packed.content(""), packed.omitted) == (b"".join(lines[first : first + 10]), 90)


def test_an_empty_run_says_why_it_has_no_diagram():
    ran = playground("trace", as_line(Recording(Spec(), 1, (), 0)))
    assert ran.err == "playground: nothing to draw because the run ends at 0s\n"

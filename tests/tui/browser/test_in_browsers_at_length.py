"""The rest of what the static folder promises, in Chromium and in Firefox."""

import gzip
import json
import os
import shutil
import signal
import subprocess
from pathlib import Path
from threading import Event

import pytest
from helpers.browser import PATIENCE
from helpers.static_site import served

from playground.cluster.recording import Intervention, Recording, save
from playground.debugger.sharing.sharing import as_line, named, read_stored, recorded
from playground.scripts.files.scenario import load

pytestmark = [pytest.mark.long, pytest.mark.outside]

ROOT = Path(__file__).parents[3]

DIGESTS = """
import { boot } from "./boot.js";
const here = new URL("./", import.meta.url).href;
const python = await boot(here + "pyodide/", here + "standard.zip", (await fetch("app")).arrayBuffer(), {});
python.runPython(`
import gc; gc.enable()
from playground.io.errors import BadInput
from playground.runner.evidence import run_scenario as run
from playground.scripts.files.scenario import load
def digest(name, seed):
    try:
        return run(load(name), seed).digest[:16]
    except BadInput as refusal:
        return str(refusal)
`);
onmessage = ({ data }) => {
  try { postMessage(python.globals.get("digest")(...data)); } catch (error) { postMessage(String(error)); }
};
postMessage("ready");
"""
"""The page runs no Python for anyone, so the test brings its own worker."""

OF_EACH_KIND = (
    "balancer-scale-out", "broker-transaction", "file-on-three-nodes", "keeper-leader-crash", "maelstrom-lin-kv",
    "paxos-leader-crash", "paxos-value-adoption", "primary-backup-split-brain", "raft-random-chaos",
    "redis-lock-two-holders", "ring-node-joins",
)  # fmt: skip
WATCHER = """<iframe src="index.html" width="1300" height="700"></iframe><script>
setInterval(() => frames[0].document.body.textContent.includes("leads") && fetch("seen"), 500)</script>"""
OFFLINE = ("network.dns.disabled", True), ("network.captive-portal-service.enabled", False), ("network.trr.mode", 5)


def paused_at_the_end(page, seconds):
    """Open a run of this length, in which a node is killed."""
    run = Recording(load("raft-leader-crash").spec, 1, (Intervention(500_000, "kill n1"),), seconds * 1_000_000)
    page.open(f"run={as_line(run)}")
    page.until(rf"{seconds}\.00 s.*❚❚")
    return run


def test_the_tour_stops_when_raft_has_a_new_leader(page):
    page.open()
    page.until(r"(?s)Tour, 1 of.*x: kill")
    page.press("x")
    page.until(r"(?s)Tour, 1 of.*has won.*Space: continue")


def test_a_reload_comes_back_to_the_lesson_and_its_answers(page):
    page.open("lesson=mine")
    page.until("How many of three")
    page.press("1")
    page.browser.until(lambda: page.browser.value("localStorage.length"))
    page.reload()
    page.until("How many of three")
    page.click("record")
    assert json.loads(page.downloaded("mine-record.json").read_text())["moves"]


def test_share_copies_a_link_that_a_terminal_opens_and_the_library_refuses_processes(page):
    run = paused_at_the_end(page, 1)
    page.browser.call("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
    page.click("share")
    page.browser.until(lambda: page.browser.texts("#notice") == ["The link is copied."])
    link = page.browser.value("navigator.clipboard.readText()")
    assert (link.startswith(f"{page.address}#run="), read_stored(link).recording) == (True, run)
    page.press("L")
    page.until("This course")
    page.press(*"redis lock", "Enter")
    page.until("a browser has no processes")
    assert "1.00 s" in page.text, "The run is kept."


def test_a_dropped_run_replaces_the_shown_one_which_is_downloaded(page, tmp_path):
    before = paused_at_the_end(page, 1)
    (tmp_path / "program.toml").write_bytes((ROOT / "examples/web/broken.toml").read_bytes())
    page.drop(tmp_path / "program.toml")
    page.until("a browser has no")
    other = recorded(named("raft-leader-crash@3"))
    (tmp_path / "other.json").write_bytes(save(other))
    page.drop(tmp_path / "other.json")
    page.until(rf"{other.until / 1_000_000:.2f} s +❚❚ the end")
    assert read_stored(str(page.downloaded("seed-1-*.json"))).recording == before


def test_a_finger_is_enough_on_an_upright_phone(page):
    page.browser.call("Emulation.setTouchEmulationEnabled", enabled=True)
    page.open(width=390, height=720)
    assert page.browser.texts("#small:not([hidden])") == []
    for word, shown in (("Pause", "Resume"), ("Kill", "✕n3"), ("+2 more", "╭ Paxos"), ("Lessons", "Search")):
        page.click_on(word, with_finger=True)
        page.until(shown)
    assert page.browser.texts("#keyboard:not([hidden])") == ["Keyboard"]


def test_the_text_can_be_enlarged_until_the_window_is_too_small(page):
    page.open("scenario=my own")
    page.until(r"My <b>own</b> \[red\]scenario")
    while not (notice := page.browser.texts("#small:not([hidden])")):
        columns = page.size[0]
        page.click("larger")
        assert page.size[0] < columns
    assert "This window is too small" in notice[0]
    page.click("smaller")
    assert page.browser.texts("#small:not([hidden])") == []


@pytest.mark.parametrize("can_switch_stacks", [True, False])
def test_a_question_can_be_cancelled(page, site, can_switch_stacks):
    worker = (site / "worker.js").read_text()
    try:
        (site / "worker.js").write_text(worker if can_switch_stacks else f"delete WebAssembly.Suspending;\n{worker}")
        paused_at_the_end(page, 60)
    finally:
        (site / "worker.js").write_text(worker)
    page.press("!")
    page.until("Esc cancels")
    page.browser.until(lambda: can_switch_stacks or page.browser.texts("#notice") == ["Working. Esc cancels."])
    page.press("Escape")
    page.until("was cancelled")


@pytest.mark.parametrize(
    ("fragment", "refusal"),
    [
        ("scenario=<b>/app/tui/app.py", 'unknown scenario "<b>/app/tui/app.py"'),
        ("lesson=first-look&lang=../..", 'unknown language "../.."'),
        ("scenario=redis-lock-two-holders", "a browser has no processes"),
    ],
)
def test_an_address_names_no_file_and_its_text_stays_text(page, fragment, refusal):
    page.open(fragment)
    assert refusal in page.refusal
    asked = [each["request"]["url"] for each in page.browser.reported("Network.requestWillBeSent")]
    assert [each for each in asked if not each.startswith((page.address, "data:"))] == []


def test_a_scenario_of_each_kind_has_its_native_digest(page, site):
    (site / "digests.js").write_text(DIGESTS)
    (site / "app").write_bytes(gzip.decompress((site / "app.bin").read_bytes()))
    (site / "pyodide/pyodide.asm.wasm").write_bytes(gzip.decompress((site / "python.bin").read_bytes()))
    page.browser.open(f"{page.address}licences.txt")
    answer = "new Promise(done => tester.onmessage = ({data}) => done(data))"
    page.browser.value(f"tester = new Worker('digests.js', {{type: 'module'}}); {answer}")
    others = {}
    digests = json.loads((ROOT / "tests/digests.json").read_text())
    for name in OF_EACH_KIND:
        seed, digest = next(iter(digests[name].items()))
        if (found := page.browser.value(f"tester.postMessage([{name!r}, {seed}]); {answer}")) != digest:
            others[name] = found
    assert list(others) == ["redis-lock-two-holders"], others
    assert "a browser has no processes" in others["redis-lock-two-holders"]


@pytest.mark.skipif(shutil.which("firefox-esr") is None, reason="firefox-esr is not installed")
def test_the_dashboard_opens_in_firefox(site, tmp_path):
    (site / "watcher.html").write_text(WATCHER)
    (tmp_path / "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(on)});' for name, on in OFFLINE))
    seen = Event()
    with served(site, lambda path: path.endswith("/seen") and seen.set()) as address:
        command = ["firefox-esr", "--headless", "--no-remote", "--profile", tmp_path, f"{address}watcher.html"]
        with subprocess.Popen(command, stderr=subprocess.DEVNULL, start_new_session=True) as firefox:
            try:
                assert seen.wait(PATIENCE)
            finally:
                os.killpg(firefox.pid, signal.SIGKILL)


def test_unsaved_notes_guard_the_tab_until_they_are_downloaded(page):
    def is_guarded():
        return not page.browser.value("dispatchEvent(new Event('beforeunload', {cancelable: true}))")

    page.open()
    page.until("Quit")
    assert not is_guarded()
    page.press(*" x:note Mine.", "Enter")
    page.browser.until(is_guarded)
    page.press(*"load raft-leader-crash", "Enter")
    assert "# Mine." in page.downloaded("session.chaos").read_text()
    assert read_stored(str(page.downloaded("seed-*.json"))).origin.verdict
    page.browser.until(lambda: not is_guarded())

"""A student's visit to the static folder, in a real Chromium.

It is one test, since writing the folder and starting Python take most of the time, and each process would repeat them.
"""

import json

import pytest

from playground.debugger.saved_runs.saving import origin_of
from playground.debugger.sharing.script_links import pack
from playground.debugger.sharing.sharing import as_line, named, read_stored, recorded

SMALL = {"width": 840, "height": 540}
"""A window of 120 by 36 cells, which is cheap to paint without a graphics card."""

TOUR = (
    ("x", "the systems recovering"),
    ("n", "Tour, 2 of"),
    ("p", "Enter: apply the partition"),
    ("Enter", "Tour, 3 of"),
    ("H", "the systems recovering"),
    ("m", "Tour, 4 of"),
    ("L", "This course"),
)
"""Each key, and what it leads to. Time stands, and the key of the next step skips the watching."""


def take_the_tour(page):
    page.open(**SMALL)
    page.press(" ")
    page.until("paused")
    page.until("x: kill n3")
    page.click_on("x: kill n3")
    page.until("has lost its leader")
    for key, shown in TOUR:
        page.press(key)
        page.until(shown)


def finish_a_lesson(page):
    page.press("Enter")
    page.until("How many of three")
    page.press("1", "n")
    page.browser.until(lambda: '"done":true' in page.browser.value("Object.values(localStorage).join()"))
    page.browser.until(lambda: page.browser.value("location.hash") == "#lesson=mine")


def practise(page, streak):
    """Answer one case, after finding that so many were right in a row."""
    page.press("L")
    page.until("This course")
    page.press(*"practice paxos acceptor", "Enter")
    page.until(f"{streak} of 7 right in a row")
    promised, request = (page.until(rf"{before}(\d\.n\d)")[1] for before in (r"n\d +", r"(?:Accept|Prepare)\("))
    promise = "empty" if "nothing" in page.text else "value"
    agreement = "accept" if "Accept(" in page.text else promise
    page.press(*("reject" if request < promised else agreement), "Enter")
    page.until("Right: ")
    page.press("Escape")
    page.browser.until(lambda: "right in a row" not in page.text)


def reload_with_a_shared_run(page):
    """The new address comes with the reload, which saves a start of Python."""
    run = recorded(named("raft-leader-crash"))
    page.reload(f"run={as_line(run, origin_of(run, whole=False))}")
    page.click("save")
    assert read_stored(str(page.downloaded("seed-*.json"))).origin.digest == origin_of(run).digest


def download_the_record(page):
    page.browser.until(lambda: "Esc cancels" not in page.text)
    page.press("L")
    page.until("This course")
    page.press("Enter")
    page.browser.until(lambda: page.browser.texts("#record:not([hidden])"))
    page.click("record")
    assert json.loads(page.downloaded("mine-record.json").read_text())["done"]


def open_a_link_to_a_walkthrough(page):
    script = 'set services=["raft"]\nset nodes=3\n# <b>The leader</b> crashes.\nkill leader\nwait 10ms\n'
    fragment = f"script={pack(script, 'demo.chaos')}"
    page.reload(fragment)
    page.until("The cluster runs Raft")
    page.press("Enter")
    page.until("<b>The leader</b> crashes")
    page.click("share")
    page.until("The link opens this walkthrough")
    assert page.browser.value("location.hash") == f"#{fragment}"
    page.click_on("app2", with_finger=True)
    page.until("Kill app2")
    page.browser.call("Emulation.setDeviceMetricsOverride", width=390, height=800, deviceScaleFactor=1, mobile=False)
    page.click("share")
    page.browser.until(lambda: page.browser.value("document.getElementById('notice').clientWidth") > 300)


@pytest.mark.slow
def test_the_tour_a_lesson_a_reload_and_a_shared_run(page):
    take_the_tour(page)
    finish_a_lesson(page)
    practise(page, streak=0)
    reload_with_a_shared_run(page)
    download_the_record(page)
    practise(page, streak=1)
    open_a_link_to_a_walkthrough(page)

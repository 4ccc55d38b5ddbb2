"""The page that plays a run, and the screen that is served to a browser, both in a real Chromium."""

from __future__ import annotations

import socket
import subprocess
import sys
from base64 import b64decode
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from itertools import accumulate
from pathlib import Path

import pytest
from helpers.browser import PATIENCE, Browser, chromium

from playground.cli.main import _main
from playground.cluster.recording import Intervention, Recording
from playground.export.film import film
from playground.export.film.page import embed, embed_assets, render_film_page
from playground.model.spec import Spec

CALM = Recording(Spec(), 1, (), 1_000_000)
CRASH = Recording(Spec(), 1, (Intervention(400_000, "kill n3"), Intervention(450_000, "isolate n1")), 1_000_000)


@pytest.fixture(scope="module")
def browser(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    with chromium(tmp_path_factory.mktemp("profile")) as found:
        yield found


def show(browser: Browser, file: Path, players: int = 1, **device: int) -> None:
    browser.open(file.as_uri(), **device)
    browser.until(lambda: len(browser.texts(".clock")) == players)


@pytest.mark.slow
def test_a_film_has_faults_and_roles_at_their_exact_times() -> None:
    found = film.film(CRASH)
    track = dict(found["services"][0]["machines"])["n3"]
    first = {
        role: at for at, (role, *_) in reversed(list(zip(accumulate(track["gaps"]), track["values"], strict=True)))
    }
    assert first["down"] == 400_000
    assert first["leader"] == next(event[0] for event in found["events"] if event[1] == "leader")
    assert (found["links"]["gaps"], ("n1", "n2", "cut") in found["links"]["values"][1]) == ([0, 450_000], True)


@pytest.mark.slow
def test_a_busy_film_keeps_the_messages_near_important_events(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(film, "MOST_MESSAGES", 20)
    found = film.film(CALM)
    times = list(accumulate(found["services"][0]["messages"]["gaps"]))
    assert (len(times), found["omitted"]["messages"] > 50, max(times) < 300_000) == (20, True, True)


@pytest.mark.slow
def test_keys_move_through_time_and_branches_without_the_network(browser: Browser, tmp_path: Path) -> None:
    file, title = tmp_path / "run.html", "</title><img src=x>"
    file.write_text(render_film_page({"main": CALM, "b1": CRASH}, title), encoding="utf-8")
    show(browser, file)
    assert browser.texts(".title, .branches button") == [title, "main: seed 1", "b1: with kill n3 at 0.400 s"]
    assert browser.texts(".verdict")[0].startswith("✓ all")
    before = browser.picture()
    browser.press("m", "n", "n", "n")
    assert browser.texts(".leads .name") == ["n3"]
    assert "n3 wins the election for term 1" in browser.texts(".latest")[0]
    assert browser.texts(".flights path")
    browser.until(lambda: browser.picture() != before)
    browser.press("End", "b")
    assert (browser.texts(".out .name"), browser.texts(".mark")) == (["n3"], ["cut"] * 4)
    browser.press("Home", *"+" * 8, " ")
    browser.until(lambda: browser.texts(".play, .clock") == ["Play", "1.0000 s of 1.0000 s"])
    requests = [each["request"]["url"] for each in browser.reported("Network.requestWillBeSent")]
    assert [url for url in requests if not url.startswith(("data:", file.as_uri()))] == []
    assert browser.reported("Runtime.exceptionThrown") == []


@pytest.mark.slow
def test_the_page_opens_with_the_tiles_and_they_follow_the_time(browser: Browser, tmp_path: Path) -> None:
    (tmp_path / "run.html").write_text(render_film_page({"main": CRASH}, "A crash"), encoding="utf-8")
    show(browser, tmp_path / "run.html")
    tile, chart = "document.querySelector('.tiles canvas')", "document.querySelector('.chart')"
    visible = f"[{tile}, {chart}].map(each => each.checkVisibility())"
    assert browser.value(visible) == [True, False]
    browser.press("Home")
    before = browser.value(f"{tile}.toDataURL()")
    assert "Killed n3." not in browser.texts(".sentence span")
    browser.press("End")
    assert browser.value(f"{tile}.toDataURL()") != before
    assert [each.split(":")[0] for each in browser.texts(".tiles canvas")] == ["Raft"]
    assert "Killed n3." in browser.texts(".sentence span")
    browser.press("m")
    assert browser.value(visible) == [False, True]
    assert browser.reported("Runtime.exceptionThrown") == []


@pytest.mark.slow
def test_on_a_phone_the_page_fits_shows_the_violation_and_follows_a_finger(browser: Browser, tmp_path: Path) -> None:
    assert _main(["export", "primary-backup-split-brain", "--html", str(tmp_path / "run.html")]) == 0
    show(browser, tmp_path / "run.html", width=390, height=844, phone=True)
    assert browser.value("document.documentElement.scrollWidth") <= 390
    assert "one-primary" in browser.texts(".verdict")[0]
    browser.until(lambda: browser.tap(".timeline") or browser.texts(".mark") == ["cut"])


@pytest.mark.slow
def test_embedded_players_are_independent(browser: Browser, tmp_path: Path) -> None:
    html = f'<!doctype html><meta charset="utf-8">{embed(CALM)}{embed(CRASH, "After", since=420_000)}{embed_assets()}'
    (tmp_path / "lesson.html").write_text(html, encoding="utf-8")
    show(browser, tmp_path / "lesson.html", players=2)
    browser.value("document.querySelector('.player').focus()")
    browser.press("End")
    assert browser.texts(".clock, .out .name") == ["1.0000 s of 1.0000 s", "n3", "0.4200 s of 1.0000 s"]


@pytest.fixture
def address(tmp_path: Path) -> Iterator[str]:
    """Where `playground web` serves a quiet cluster."""
    (tmp_path / "a b.toml").write_text('title = "Quiet"\nsteps = "wait 60s"', encoding="utf-8")
    command = [sys.executable, "-m", "playground", "web", str(tmp_path / "a b.toml"), "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield server.stdout.readline().split()[4]
        finally:
            server.terminate()
            server.wait(PATIENCE)


@pytest.mark.slow
def test_the_served_screen_takes_keys_from_its_own_page_only(browser: Browser, address: str) -> None:
    def printed() -> bytes:
        frames = (each["response"] for each in browser.reported("Network.webSocketFrameReceived"))
        return b"".join(b64decode(each["payloadData"]) for each in frames if each["opcode"] == 2)

    browser.open(address)
    browser.until(lambda: b"n5" in printed() and browser.value("document.activeElement.tagName") == "TEXTAREA")
    assert b"killed" not in printed()
    before = browser.picture()
    browser.until(lambda: b"killed" in printed() or browser.press("x"))  # A key during the first paint may be lost.
    browser.until(lambda: browser.picture() != before)
    site, _, token = address.partition("/?token=")
    assert all(
        each["request"]["url"].startswith((site, "data:")) for each in browser.reported("Network.requestWillBeSent")
    )
    browser.open("about:blank")
    with closing(HTTPConnection(site.removeprefix("http://"), timeout=PATIENCE)) as stranger:
        stranger.request("GET", f"/ws/{token}", headers={"Origin": "http://example.org"})
        assert stranger.getresponse().status == 403


def test_a_port_that_is_taken_is_one_sentence(capsys: pytest.CaptureFixture[str]) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        assert _main(["web", "--port", str(taken.getsockname()[1])]) == 2
    assert "--port 0 takes a free one" in capsys.readouterr().err

"""A static folder with a teacher's lesson and scenario, and a tab for it. Writing it downloads packages once."""

import shutil

import pytest
from helpers.browser import chromium
from helpers.static_site import Page, served

from tui.browser.site.folder import write_site
from tui.browser.site.packages import DownloadFailed

LESSON = """+++
title = "Mine"
about = "A teacher's own lesson."
order = 1
minutes = 1
seed = 1

[cluster]
nodes = 3
+++

```quiz
How many of three are a majority?
- Two. {right}
  why More than half.
- One.
  why Too few.
```
"""
SCENARIO = 'title = "My <b>own</b> [red]scenario"\nsteps = "wait 100ms\\nkill n1"\n'


@pytest.fixture(scope="session")
def site(tmp_path_factory, pytestconfig):
    for program in ("npm", "chromium"):
        if shutil.which(program) is None:
            pytest.skip(f"{program} is not installed")
    folder = tmp_path_factory.mktemp("course")
    (folder / "mine.md").write_text(LESSON)
    (folder / "my own.toml").write_text(SCENARIO)
    try:
        with pytest.MonkeyPatch.context() as patch:  # The downloads are kept for the next run, but not at home.
            patch.setenv("XDG_CACHE_HOME", str(pytestconfig.rootpath / "build" / "cache"))
            write_site(str(folder / "site"), str(folder))
    except DownloadFailed as reason:
        pytest.skip(str(reason))
    return folder / "site"


@pytest.fixture
def page(site, tmp_path, request):
    """In a short visit, optimising WebAssembly costs more than it saves."""
    flags = "" if request.node.get_closest_marker("long") else "--js-flags=--wasm-tiering-budget=2000000000"
    with served(site) as address, chromium(tmp_path / "profile", flags) as browser:
        yield Page(browser, address, tmp_path)

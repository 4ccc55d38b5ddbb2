"""A program's files are on its node's disk, where a power loss takes what was not synced."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from helpers.platforms import needs_unix
from helpers.programs import printed


def after(fault, writing, seeds=8):
    """All that the second life can find, after the first has done `writing`."""
    server = f"""
import os, time
def save(path, text, synced):
    with open(path, "a") as file:
        file.write(text)
        file.flush()
        if synced:
            os.fsync(file.fileno())
if time.time() % 100 < 1:
    {writing}
else:
    print(repr(open("state").read()) if os.path.exists("state") else None)
"""
    steps = f"at 1s {fault}\nrestart n1\nwait 1s"
    return {line for seed in range(seeds) for line in printed(server, steps=steps, seed=seed)}


def test_a_kill_loses_nothing_that_was_written():
    assert after("kill n1", "save('state', 'abc', False)", seeds=3) == {"'abc'"}


@pytest.mark.slow
def test_a_power_loss_spares_what_was_synced_and_may_tear_the_rest():
    found = after("power-loss n1", "save('state', 'abc', True); save('state', 'defghijk', False)")
    assert all("'abcdefghijk'".startswith(each[:-1]) and each.startswith("'abc") for each in found)
    assert "'abc'" in found
    assert len(found) > 1


@pytest.mark.slow
def test_syncing_one_file_does_not_save_another():
    assert "''" in after("power-loss n1", "save('state', 'abc', False); save('other', 'x', True)")


RENAME = "save('state', 'old', True); save('next', 'new', {}); os.replace('next', 'state'); {}"
SYNC_FOLDER = "os.fsync(os.open('.', os.O_RDONLY))"


@pytest.mark.slow
def test_a_rename_is_atomic_but_needs_both_syncs_to_be_durable():
    assert after("power-loss n1", RENAME.format(True, SYNC_FOLDER)) == {"'new'"}
    assert after("power-loss n1", RENAME.format(True, "")) == {"'old'", "'new'"}
    assert "''" in after("power-loss n1", RENAME.format(False, SYNC_FOLDER))


def test_a_sync_takes_as_long_as_the_disk():
    server = "import os, time\ntime.sleep(1)\nos.fsync(open('log', 'w').detach())\nprint(round(time.time()) % 100)"
    assert printed(server, steps="at 500ms disk n1 slow 3s\nwait 9s") == ["4"]


def test_real_files_can_be_read_and_never_change():
    Path("settings").write_text("real", encoding="utf-8")
    Path("other").touch()
    server = """
    import os
    with open("settings", "a") as file:
        file.write(os.environ["PLAYGROUND_NODE"])
    os.remove("other")
    os.makedirs("data/new")
    print(open("settings").read(), sorted(os.listdir()))
    """
    assert printed(server, nodes=2) == [f"real{each} ['data', 'server.py', 'settings']" for each in ("n1", "n2")]
    assert (Path("settings").read_text(encoding="utf-8"), sorted(os.listdir())) == (
        "real",
        ["other", "server.py", "settings"],
    )


@pytest.mark.slow
@needs_unix
@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("shutil.copytree('a', 'b'); shutil.rmtree('a'); print(*Path().glob('*/**/*.txt'))", "b/c/d.txt"),
        ("os.rename('a', 'b'); os.chdir('b'); print(open('c/d.txt').read(), os.path.getsize('c/d.txt'))", "text 4"),
        ("f = tempfile.NamedTemporaryFile(); f.write(b'xy'); f.seek(1); print(f.read()); f.close()", "b'y'"),
        ("f = open('a/c/d.txt', 'r+b'); m = mmap.mmap(f.fileno(), 0); m[:1] = b'n'; print(f.read())", "b'next'"),
        ("s = shelve.open('db'); s['k'] = 1; s.sync(); print(dict(s))", "{'k': 1}"),
        ("z = zipfile.ZipFile('z', 'w'); z.write('a/c/d.txt'); z.close(); print(zipfile.is_zipfile('z'))", "True"),
        ("logging.basicConfig(filename='log'); logging.error('x'); print(open('log').read())", "ERROR:root:x"),
        ("with contextlib.suppress(FileExistsError): open('a/c/d.txt', 'x'); print('no')\nprint('end')", "end"),
        ("print('x', file=open(os.devnull, 'w')); print(len(open('/dev/urandom', 'rb').read(3)))", "3"),
        ("print(sqlite3.connect(':memory:').execute('select 1').fetchone())", "(1,)"),
    ],
)
def test_the_standard_library_works_on_them(code, expected):
    imports = "import contextlib, logging, mmap, os, shelve, shutil, sqlite3, tempfile, zipfile"
    start = f"{imports}\nfrom pathlib import Path\nos.makedirs('a/c'); Path('a/c/d.txt').write_text('text')"
    assert printed(f"{start}\n{code}") == [expected.replace("/", os.sep)]

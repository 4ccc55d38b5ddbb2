"""No command prints or saves a secret, by whichever route it has reached the user's code. All secrets are made up."""

import base64
import json
import os
import re
import shlex
import zlib
from contextlib import suppress
from pathlib import Path

import pytest
from helpers.releases import playground
from helpers.tiers import cases

from playground.io import Mask, withheld_line, withheld_setting, withholding

MARK = "zq9x"
"""A part of every secret here, which no escaping changes."""
VALUE = f"{MARK} <&> 'made-up' {MARK}"
APP = """import os, time
token = os.environ["API_TOKEN"]
print("starting in", os.environ.get("MODE"), "with", token, repr(token))
print("x" * 1990, token)
time.sleep(1)
if token.endswith("9x") and os.environ.get("MODE") == "fast":
    raise RuntimeError("rejected: " + token)
"""
LINE = f"API_TOKEN={shlex.quote(VALUE)} MODE=fast app.py"
TEST = ("--as", "programs", "--crashes-only", "--seeds", 1, "--jobs", 1)
CLUSTER = 'title = "t"\nsteps = "wait 2s"\n[cluster]\nnodes = 1\nservices = ["program"]\n[cluster.program]\n'
SCRIPT = 'set services=["program"]\nset nodes=1\n'
SCENARIOS = {
    "line.toml": f"{CLUSTER}program = {json.dumps(LINE)}\n",
    "env.toml": f'{CLUSTER}program = "app.py"\nenv = ["MODE=fast", {json.dumps(f"API_TOKEN={VALUE}")}]\n',
    "line.chaos": f"{SCRIPT}set program.program={json.dumps(LINE)}\nwait 2s\n",
    "inherits.chaos": f'{SCRIPT}set program.program="MODE=fast app.py"\nwait 2s\n',
    "empty.chaos": f"{SCRIPT}wait 2s\n",
}


@pytest.fixture(autouse=True)
def _project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("API_TOKEN", raising=False)
    for variable in ("XDG_STATE_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME"):
        monkeypatch.setenv(variable, str(tmp_path / "home"))
    for name, text in {"app.py": APP, **SCENARIOS}.items():
        Path(name).write_text(text, encoding="utf-8")


def with_unpacked_parts(content):
    """Yield the content, and whatever is compressed within it."""
    yield content
    unwrapped = content.replace(b"\n#: ", b"")
    for packed in re.findall(rb"[\w+/=-]{40,}", unwrapped):
        standard = packed.translate(bytes.maketrans(b"-_", b"+/")).rstrip(b"=")
        with suppress(ValueError, zlib.error):
            yield from with_unpacked_parts(zlib.decompress(base64.b64decode(standard + b"==")))


def leaks(*results):
    """List the commands' streams and the new files that contain the secret."""
    contents = {f"command {number}": (ran.out + ran.err).encode() for number, ran in enumerate(results)}
    contents |= {str(path): path.read_bytes() for path in Path().rglob("*") if path.is_file()}
    written = {name: content for name, content in contents.items() if name not in SCENARIOS}
    return [name for name in written if any(MARK.encode() in part for part in with_unpacked_parts(written[name]))]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "is_inherited"),
    [
        ((LINE,), False),
        (("--server", f"env {LINE}", "--nodes", 1), False),
        (("MODE=fast app.py", "--env", f"API_TOKEN={VALUE}"), False),
        (("MODE=fast app.py",), True),
    ],
    ids=["line", "server", "env", "inherited"],
)
def test_a_test_keeps_the_secret_and_its_failure_replays(arguments, is_inherited, monkeypatch):
    if is_inherited:
        monkeypatch.setenv("API_TOKEN", VALUE)
    tested = playground("test", *arguments, *TEST, "--junit", "j.xml", "--json", "j.json")
    recorded = playground("test", *arguments, *TEST, "--to", "found.json")
    assert (tested.code, recorded.code, "rejected: $API_TOKEN" in tested.out) == (1, 1, True)
    if not is_inherited:
        unset = playground("run", "app-failure.toml")
        assert (unset.code, "API_TOKEN" in unset.err, "Set API_TOKEN " in tested.out) == (2, True, True)

    monkeypatch.setenv("API_TOKEN", VALUE)
    rerun = playground("run", "app-failure.toml")
    replayed = playground("replay", "found.json")
    assert (rerun.code, "rejected: $API_TOKEN" in rerun.out, replayed.code) == (1, True, 0)
    assert leaks(tested, recorded, rerun, replayed) == []


@pytest.mark.parametrize(
    "scenario", cases(slow=["line.chaos", "empty.chaos"], long=["line.toml", "env.toml", "inherits.chaos"])
)
def test_the_commands_that_run_a_scenario_keep_the_secret(scenario, monkeypatch):
    run = (scenario, "--set", f"program.program={LINE}") if scenario == "empty.chaos" else (scenario,)
    if scenario == "inherits.chaos":
        monkeypatch.setenv("API_TOKEN", VALUE)
    reports = ("--junit", "r.xml", "--markdown", "r.md", "--html", "r.html", "--save", "saved.json")
    results = [
        playground("run", *run, "--json", *reports),
        playground("run", *run, "--events", "--verbose"),
        playground("sweep", *run, "--seeds", 2, "--jobs", 1, "--junit", "s.xml"),
        playground("shrink", *run, "--to", "small.toml"),
        playground("why", *run),
        playground("share", *run),
    ]
    assert [ran.code for ran in results[:3]] == [1, 1, 1]
    assert "with $API_TOKEN" in results[1].out
    monkeypatch.setenv("API_TOKEN", VALUE)
    results += [playground("replay", "saved.json"), playground("run", "small.toml")]
    assert [ran.code for ran in results[-2:]] == [0, 1]
    assert leaks(*results) == []


CLASS = """import os
from playground import Node
class Server(Node):
    def on_echo(self, request):
        print("with", os.environ["API_TOKEN"])
        if not hasattr(self, "token"):
            self.token = os.environ["API_TOKEN"]
            return self.reply(request, echo=request["echo"])
        raise RuntimeError("rejected: " + os.environ["API_TOKEN"])
"""
MAELSTROM_PROGRAM = """import json, os, sys
for line in sys.stdin:
    message = json.loads(line)
    print("with", os.environ["API_TOKEN"], file=sys.stderr)
    if message["body"]["type"] != "init":
        raise RuntimeError("rejected: " + os.environ["API_TOKEN"])
    body = {"type": "init_ok", "in_reply_to": message["body"]["msg_id"]}
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"""


@pytest.mark.slow
@pytest.mark.parametrize("code", [CLASS, MAELSTROM_PROGRAM], ids=["class", "program"])
def test_a_node_that_prints_an_inherited_secret_does_not_reveal_it(code, monkeypatch):
    monkeypatch.setenv("API_TOKEN", VALUE)
    Path("node.py").write_text(code, encoding="utf-8")
    effort = ("--nodes", 1, "--steps", 50, "--seeds", 1, "--jobs", 1)
    tested = playground("test", "node.py", "--workload", "echo", *effort, "--junit", "j.xml", "--json", "j.json")
    assert (tested.code, "rejected: $API_TOKEN" in tested.out, leaks(tested)) == (1, True, [])


@pytest.mark.slow
def test_a_secret_that_the_shell_has_put_into_an_argument_reaches_only_the_program(monkeypatch):
    monkeypatch.setenv("API_TOKEN", VALUE)
    Path("app.py").write_text("import os, sys\nassert sys.argv[1] != '--token=' + os.environ['API_TOKEN']\n")
    tested = playground("test", f"app.py --token={shlex.quote(VALUE)}", *TEST, "--junit", "j.xml", "--json", "j.json")
    rerun = playground("run", "app-failure.toml")
    assert (tested.code, rerun.code, "AssertionError" in rerun.out, leaks(tested, rerun)) == (1, 1, True, [])
    monkeypatch.delenv("API_TOKEN")
    unset = playground("run", "app-failure.toml")
    assert (unset.code, "API_TOKEN" in unset.err, "Set API_TOKEN " in tested.out) == (2, True, True)


def test_a_program_that_is_named_like_a_secret_keeps_its_name(monkeypatch):
    monkeypatch.setenv("PGPASSWORD", "postgres")
    assert withheld_line("python -m postgres --password postgres") == "python -m postgres --password $PGPASSWORD"
    assert withheld_setting('program.on=["n1: a.py postgres"]') == 'program.on=["n1: a.py $PGPASSWORD"]'


@pytest.mark.slow
def test_a_pattern_still_sees_what_the_program_printed(monkeypatch):
    monkeypatch.setenv("API_TOKEN", VALUE)
    tested = playground("test", "app.py", *TEST, "--never", r"with \w+ <")
    assert (tested.code, "forbidden line" in tested.out, leaks(tested)) == (1, True, [])


@pytest.mark.parametrize(
    ("line", "public"),
    [
        ("MODE=fast ID=1 KEY=k MAX_TOKENS=500 USE_TOKEN=true PWD=/srv/app app.py TOKEN=argument", None),
        ("API_TOKEN=$OTHER URL=redis://n1:6379 app.py", None),
        ("env A=1 'DB_PASSWORD=a b' python app.py > log &", "env A=1 DB_PASSWORD=$DB_PASSWORD python app.py > log &"),
        ("DATABASE_URL=postgres://me:made-up@n1 app.py", "DATABASE_URL=$DATABASE_URL app.py"),
    ],
)
def test_only_secret_assignments_are_withheld(line, public, monkeypatch):
    for name in ("DB_PASSWORD", "DATABASE_URL"):
        monkeypatch.delenv(name, raising=False)
    before = dict(os.environ)
    with withholding():
        assert withheld_line(line) == (public or line)
    assert os.environ == before


def test_two_values_of_one_name_get_two_variables():
    with withholding():
        setting = withheld_setting('program.on=["n1: API_TOKEN=first a.py", "n2: API_TOKEN=second a.py"]')
        assert setting == 'program.on=["n1: API_TOKEN=$API_TOKEN a.py", "n2: API_TOKEN=$API_TOKEN_2 a.py"]'
        assert Mask()("first, second, firstly") == "$API_TOKEN, $API_TOKEN_2, firstly"

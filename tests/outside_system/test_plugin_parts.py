"""A plug-in that is made of parts has its own workload record, and extends the language as a built-in system does."""

import os
import re
import subprocess
import sys
from contextlib import closing
from importlib import import_module
from pathlib import Path

import pytest
from helpers.screen.boards import Watched
from helpers.small_clusters import side_by_side
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cluster import recording
from playground.cluster.session import Session
from playground.io.errors import BadInput
from playground.language import complete_word, names_of, parse, parse_condition, write_command
from playground.language.table import language
from playground.meters.recorder.live import LiveRecorder
from playground.model import catalogue
from playground.model.forms import Form
from playground.narration.live.monitor import Monitor
from playground.runner.evidence import run_scenario as run
from playground.scripts.conditions.evaluation import evaluate
from playground.scripts.files.scenario import read_scenario
from playground.system_api.planted_bugs.catalogue import planted_bug
from playground.system_api.planted_bugs.mutation import planted
from tui.input.completion import console_forms
from tui.live.pace import Pace
from tui.live.runs import new_cluster_run
from tui.systems import registry as panes

PACKAGE = Path(__file__).with_name("counters")
STORY = PACKAGE / "forgotten.toml"
MS = 1_000


def forget():
    catalogue.forget_plugins()
    catalogue._from_elsewhere.cache_clear()
    panes.display_of.cache_clear()


@pytest.fixture(autouse=True, scope="module")
def installed():
    """For the whole module, because making the parser's tables takes a while."""
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(PACKAGE)
        forget()
        yield
    forget()


def spec_with(workload=""):
    text = f"title = 't'\nsteps = 'wait 1s'\n[cluster]\nservices = ['counters', 'raft']\nnodes = 3\n{workload}"
    return read_scenario(text, "t", "t.toml").spec


def holds(condition, session):
    return evaluate(parse_condition(condition, names=names_of(session.spec)), session)


@pytest.mark.slow
def test_its_checker_finds_the_forgotten_counter():
    story = STORY.read_text(encoding="utf-8").partition("[expect]")[0]
    verdicts = {each.name: each.verdict for each in run(read_scenario(story, "story", "story")).checks}
    assert verdicts == {"never-back": "fail", "lemmas": "pass", "liveness": "pass", "steps": "pass"}


def invariants_of_saving_counters():
    steps = "wait 3s\\nrestart all\\nwait 1s"
    cluster = "[cluster]\nservices = ['counters']\nnodes = 3\n[cluster.counters]\nsaves = true"
    story = read_scenario(f'title = "t"\nsteps = "{steps}"\n{cluster}\n[workload]\nrate = 100\nkeys = 1', "t", "t")
    return next(each for each in run(story).checks if each.name == "lemmas")


@pytest.mark.slow
def test_correct_counters_keep_the_general_invariants():
    assert invariants_of_saving_counters().verdict == "pass"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "sentence"),
    [
        ("[key]))", "[key]), sync=False)", "tells c1 that k1 is 1, but has not synced that value"),
        ("in saved.cells", "in ()", "as its counters at k1, but a restart would leave it with nothing"),
        ("self.sum += amount", "self.sum = amount", "keeps 1 as its sum, but a rebuild gives"),
    ],
)
def test_each_general_invariant_catches_a_bug_of_the_counters(old, new, sentence):
    target = "counters_machines:SavingServer.handle"
    with planted(replace(planted_bug("vote-not-saved").mutation, target=target, old=old, new=new)):
        found = invariants_of_saving_counters().detail
    assert sentence in found


def test_its_command_question_and_selector_work():
    session = Session(spec_with(), 1)
    assert session.do("increment visits by 5").text == 'counters: increment "visits" by 5 on c1'
    session.do("increment visits")
    session.run_until(50 * MS)
    assert holds("total(visits) == 6 and total(visits, counters) == 6 and count(shard(counters)) == 1", session)
    session.do("kill home(visits)")
    assert not holds("total(visits) >= 0", session)


def test_its_keywords_are_still_names():
    spec_with()
    assert write_command(parse("put increment 1")) == "put increment 1"


def test_help_and_completion_have_both_kinds_of_command():
    session = Session(spec_with(), 1)
    session.do("increment visits")
    session.run_until(50 * MS)

    def offers(text, start="command"):
        return complete_word(text, len(text), session.spec, session.world, start)

    assert offers("incr") == ["increment"]
    assert offers("increment ") == offers("kill home(") == ["visits"]
    assert "total(" in offers("expect tot", "step")
    assert "peek" in offers("counters: ")
    assert {form.verb: (form.form, form.help) for form in console_forms()}["peek"] == (
        "SERVICE: peek KEY [on CLIENT]",
        "Read a counter",
    )


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        ("increment visits by 0", "column 21: a counter grows by at least 1, not by 0"),
        ("increment", 'as in "increment visits by 5"'),
        ("incremnt visits", 'did you mean "increment"'),
        ("raft: increment visits", 'raft has no command "increment"'),
        ("counters: put x 1", 'counters has no command "put"; valid commands: increment, peek'),
        ("peek visits", '"peek" must be prefixed with a service name, as in "counters: peek KEY"'),
    ],
)
def test_a_wrong_command_is_explained(line, sentence):
    names = names_of(spec_with())
    with pytest.raises(BadInput, match=re.escape(sentence)):
        parse(line, names=names)


def test_its_workload_has_its_own_fields_in_a_recording_and_a_fork():
    session = Session(spec_with("[workload]\nrate = 50\nkeys = 1\nstep = 7\npeek = 1\n[workload.raft]"), 1)
    session.do("increment visits by 5")
    session.run_until(300 * MS)
    again = recording.load(recording.save(session.recording()), "saved")
    assert again == session.recording()
    assert (type(again.spec.workload).__name__, again.spec.workload.step) == ("CounterWorkload", 7)
    total = import_module("counters_language").counts(session.fork().world, "counters")["k1"]
    assert total > 7
    assert total % 7 == 0


@pytest.mark.parametrize(
    ("table", "sentence"),
    [
        ("step = 101", '"step" must be at most 100, not 101'),
        ("increment = 0", "a workload needs a positive weight for one of increment, peek"),
        ("topic = 'a'", 'unknown setting "workload.topic"'),
    ],
)
def test_a_wrong_workload_is_explained(table, sentence):
    with pytest.raises(BadInput, match=re.escape(sentence)):
        spec_with(f"[workload]\n{table}")


def test_it_has_a_health():
    session = Session(spec_with(), 1)
    monitor = Monitor(LiveRecorder.unchecked(session))
    session.do("pause n2")
    assert monitor.status("counters").sentence == "n2 is paused, so some counters are unavailable."


@pytest.mark.parametrize("size", [(40, 20), (120, 24)])
def test_it_has_a_picture_at_any_size(size):
    with closing(Watched(run=new_cluster_run(spec_with(), 1, Pace(1.0)))) as watched:
        watched.do("increment hits by 3", then=100 * MS)
        assert "hits=3" in watched.text("counters", size)


def test_the_guide_shows_this_code():
    """The guide's introduction has a smaller plug-in, which its transcript runs."""
    guide = (PACKAGE.parents[2] / "docs" / "guide" / "plug-ins.md").read_text(encoding="utf-8")
    page = guide.partition("\n## ")[2]
    paths = (*PACKAGE.glob("*.py"), *PACKAGE.glob("*/*.txt"), STORY)
    files = "".join(path.read_text(encoding="utf-8") for path in paths)
    shown = re.findall(r"^```(?:python|toml|ini)\n(.*?)^```$", page, re.DOTALL | re.MULTILINE)
    assert len(shown) > 5
    assert [block for block in shown if block not in files] == []


def test_a_cluster_without_it_keeps_the_built_in_language():
    forget()
    side_by_side()
    assert "counters" in catalogue.names()
    assert "increment" not in [form.verb for form in language().commands]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ({"commands": (Form("bump", "", "", "", '"bump" nowhere -> bump'),)}, "nowhere"),
        ({"answers": ""}, "name no module as `answers`"),
        ({"verbs": ""}, "name no module as `verbs`"),
    ],
)
def test_forms_that_do_not_fit_are_refused_and_spoil_no_other_cluster(changes, sentence, monkeypatch):
    requests = import_module("counters").CounterRequests
    monkeypatch.setattr(requests, "forms", replace(requests.forms, **changes))
    forget()
    with pytest.raises(BadInput, match=f"the commands of the plug-in counters cannot be added .*{sentence}"):
        spec_with()
    assert write_command(parse("put x 1")) == "put x 1"


@pytest.mark.parametrize("command", cases(slow=["run", "shrink"]))
def test_the_command_line_knows_it(command, tmp_path):
    story = tmp_path / "story.toml"
    text = STORY.read_text(encoding="utf-8")
    story.write_text(text if command == "run" else text.partition("[expect]")[0], encoding="utf-8")
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join((str(PACKAGE), os.environ.get("PYTHONPATH", "")))}
    line = [sys.executable, "-m", "playground", command, str(story)]
    ran = subprocess.run(line, env=environment, cwd=tmp_path, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    assert "never-back" in ran.stdout

"""Real processes as servers: in lockstep, in real time, dead, and gone."""

from __future__ import annotations

import shlex
import sys
from pathlib import Path

import pytest
from helpers.own_nodes import failures, scenario
from helpers.tiers import cases
from msgspec.structs import replace

from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import Session, replay
from playground.config.own_code import with_node
from playground.debugger.sharing.sharing import as_scenario
from playground.debugger.time_travel.branches import Branches
from playground.experiments.shrinking.shrinker import Shrinker
from playground.io.consent import APPROVED, RUN_PROGRAMS
from playground.io.errors import BadInput
from playground.runner.evidence import run_scenario as run
from playground.runner.run import played
from playground.scripts.files.scenario import read_scenario
from playground.usercode.hosts.maelstrom.guests.guest import ADMITTED, Input
from playground.usercode.hosts.maelstrom.guests.program import Command, Program
from playground.usercode.hosts.maelstrom.guests.transcript import forget_transcripts

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="only Linux shows whether a process is idle")

PROGRAM = """
import json, os, sys, threading, time
def send(dest, **body):
    sys.stdout.write(json.dumps({"dest": dest, "body": body}) + "\\n")
def reply(m, **body):
    send(m["src"], type=m["body"]["type"] + "_ok", in_reply_to=m["body"]["msg_id"], **body)
waiting = {}
for count, line in enumerate(sys.stdin):
    m = json.loads(line)
    if m["body"]["type"] == "init":
        reply(m)
    elif m["src"] == "timer":
        reply(waiting[m["body"]["in_reply_to"]], id=m["body"]["now_ms"])
    else:
        %s
"""
ON_A_THREAD = "threading.Thread(target=lambda: reply(m, id=[sum(range(20_000)), m['dest'], count])).start()"


@pytest.fixture
def program(tmp_path: Path):
    """Makes the command of a program that does this for each request."""

    def command(body: str) -> str:
        (tmp_path / "node.py").write_text(PROGRAM % body, encoding="utf-8")
        return shlex.join([sys.executable, "-S", str(tmp_path / "node.py")])

    return command


@pytest.mark.parametrize("runs", cases(slow=[4], long=[20]))
def test_a_program_in_lockstep_has_the_same_digest_each_time(program, runs: int) -> None:
    short, results = scenario("unique-ids", changes="nodes=1,time=200ms", command=program(ON_A_THREAD)), []
    for _ in range(runs):
        forget_transcripts()
        results.append(run(short))
    assert {(each.verdict, each.digest, each.sections[0].facts.reproducible) for each in results} == {
        ("pass", results[0].digest, True)
    }


@pytest.mark.slow
def test_the_timer_service_counts_virtual_time(program) -> None:
    command = program("waiting[count] = m; send('timer', type='set', name=str(count), ms=300, msg_id=count)")
    result = run(scenario("unique-ids", changes="nodes=1", command=command))
    assert failures(result) == {}
    assert 300_000 < result.sections[0].facts.median_latency < 310_000


def test_a_program_that_writes_by_itself_leaves_lockstep(program) -> None:
    session = Session(scenario("echo", command=program("reply(m, echo=os.getpid())")).spec, 1)
    request = session.do("maelstrom: rpc n0 echo pid").request_id
    session.run_until(10_000)
    # As a timer of the program would, but at a moment that the test knows.
    Path(f"/proc/{session.outcome(request).value}/fd/1").write_text('{"dest": "status", "body": {}}\n')
    session.run_until(200_000)
    section = session.system("maelstrom").inspection.section(session.world, "maelstrom", session.ledgers["maelstrom"])
    assert "has timers of its own, so it ran in real time: not reproducible" in section.lines[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    "timer",
    [
        "threading.Timer(0.3, reply, [m], {'id': count}).start()",
        "threading.Thread(target=lambda m=m, n=count: (time.sleep(0.3), reply(m, id=n))).start()",
        "import select; select.select([], [], [], 0.3); reply(m, id=count)",
        "import signal; signal.signal(14, lambda *_: reply(m, id=count)); signal.setitimer(0, 0.3)",
    ],
)
def test_lockstep_does_not_outrun_a_timer_of_the_program(program, timer: str) -> None:
    result = run(scenario("unique-ids", None, "nodes=1,rate=0", "wait 1ms", program(timer)))
    assert failures(result) == {}
    assert result.stats.operations_unknown == 0
    assert not result.sections[0].facts.reproducible


def test_a_program_that_is_never_idle_leaves_lockstep(program) -> None:
    command = Command(program("threading.Thread(target=lambda: all(iter(lambda: 1, 0))).start()"), lockstep=True)
    guest, line = Program(command), '{"src": "c1", "body": {"type": "%s", "msg_id": 1}}'
    assert not guest.react(Input(line % "init", 0, 0)).real_time
    guest._timeout = 0.1
    output = guest.react(Input(line % "generate", 0, 0))
    assert (output.end, output.real_time) == ("", True)


@pytest.mark.slow
def test_a_restart_is_a_new_process_and_the_failure_shrinks_to_it(program) -> None:
    steps = "wait 150ms; pause n0; wait 10ms; resume n0; restart n0; wait 10ms"
    running = played(scenario("unique-ids", None, "nodes=1,availability=0", steps, program("reply(m, id=count)")))
    shrinker = Shrinker(running.recording_before_settling, 3_000_000)
    list(shrinker.attempts())
    assert (shrinker.violation.name, [each.text for each in shrinker.best.interventions]) == (
        "consistency",
        ["restart n0"],
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "check", "words"),
    [
        ("sys.exit('out of ideas')", "no-crash", "n0: exited with code 1\n  last output:\n    out of ideas"),
        ("os.kill(os.getpid(), 9)", "no-crash", "signal 9"),
        ("print('got it')", "protocol", "n0: wrote got it (standard output is for JSON messages only"),
        ("os.write(1, b'{\\xff\\n')", "protocol", "malformed"),
        ("print('{\"body\": {}}')", "protocol", "`dest`"),
    ],
)
def test_a_program_that_dies_or_writes_nonsense_is_named(program, body: str, check: str, words: str) -> None:
    assert words in failures(run(scenario("echo", command=program(body))))[check]


def test_a_program_that_never_answers_is_given_up() -> None:
    output = Program(Command("sleep 999", lockstep=False, timeout=0.1)).react(Input("{}", 0, 0))
    assert output.end.startswith("did not answer init")


def test_killing_a_node_ends_its_process(program) -> None:
    session = Session(scenario("unique-ids", None, "nodes=1", command=program("reply(m, id=os.getpid())")).spec, 1)
    request = session.do("maelstrom: rpc n0 generate").request_id
    session.run_until(10_000)
    process = Path(f"/proc/{session.outcome(request).value}")
    assert process.exists()
    session.do("kill n0")
    assert not process.exists()


def test_the_recording_of_a_branch_has_what_its_programs_wrote(program) -> None:
    spec = scenario("unique-ids", changes="nodes=1", command=program("reply(m, id=os.urandom(9).hex())")).spec
    first, again, branch = Digest(), Digest(), Branches(spec).current
    session = Session(spec, 1, (first.observe,))
    session.run_until(200_000)
    branch.extend_to(session)
    forget_transcripts()
    replay(branch.recording(1), observers=(again.observe,))
    assert again.hexdigest() == first.hexdigest()


@pytest.mark.slow
def test_a_run_in_real_time_replays_without_its_program_and_never_starts_it(program, monkeypatch) -> None:
    plain, command = scenario("unique-ids", changes="nodes=2,time=300ms"), program("reply(m, id=os.urandom(9).hex())")
    running = played(replace(plain, spec=with_node(plain.spec, command)))
    assert "not reproducible" in running.result().sections[0].lines[0]
    saved = recording.load(recording.save(running.recording), "saved")
    del ADMITTED[command]
    monkeypatch.delenv(APPROVED)
    monkeypatch.delenv(RUN_PROGRAMS)
    digest = Digest()
    session = replay(saved, observers=(digest.observe,))
    assert digest.hexdigest() == running.digest
    session.do("restart n0")
    assert "the recording ends here" in session.world.machine("n0", "maelstrom").end
    other_run = played(replace(plain, spec=saved.spec, seed=saved.seed + 1))
    verdicts = {check.name: check.verdict for check in other_run.result().checks}
    assert (verdicts["no-crash"], verdicts["availability"]) == ("unknown", "unknown"), "The program is not to blame."
    with pytest.raises(BadInput, match="to allow that, add --node"):
        run(read_scenario(as_scenario(saved, "From a stranger"), "stranger", "stranger.toml"))

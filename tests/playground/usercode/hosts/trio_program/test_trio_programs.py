"""Programs that know nothing of the playground run on its nodes, suffer its faults, and repeat by seed."""

from __future__ import annotations

import errno
import threading
from pathlib import Path
from textwrap import dedent, indent

import pytest
import trio

from algorithms.machine import Note
from nodes.observation import Observation, Turn
from playground import open_cluster
from playground.cluster import recording
from playground.cluster.digest import Digest
from playground.cluster.session import Session
from playground.io.consent import APPROVED, RUN_PROGRAMS
from playground.io.errors import BadInput
from playground.model.spec import Spec, service_of
from playground.runner.evidence import run_scenario as run
from playground.runner.run import Run
from playground.scripts.files.scenario import Scenario, read_scenario
from playground.testing.cluster import run as run_trio

ECHO = """
async def echo(stream):
    with suppress(trio.BrokenResourceError):
        async for data in stream:
            await stream.send_all(data)
await trio.serve_tcp(echo, 7)
"""
CHATTER = """
with trio.socket.socket(type=socket.SOCK_DGRAM) as out:
    async def chat(name):
        while True:
            await trio.sleep(0.1)
            await out.sendto(f"{name} {random.random()} {uuid.uuid4()} {time.time()}".encode(), ("c1", 9))
    async with trio.open_nursery() as nursery:
        for name in range(5):
            nursery.start_soon(chat, name)
"""


RUNTIME = {"setting": ""}


@pytest.fixture(autouse=True, params=["", "runtime = 'shared'"], ids=["process", "shared"])
def _folder_and_runtime(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, request: pytest.FixtureRequest) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(APPROVED, "")
    monkeypatch.setitem(RUNTIME, "setting", request.param)


def scenario(server: str, client: str = "pass", steps: str = "wait 1s", arguments: str = "") -> Scenario:
    """`server` and `client` are the bodies of the main functions on n1 and c1."""
    head = "import random, socket, sys, time, uuid, trio\nfrom contextlib import suppress\nasync def main():\n"
    for name, body in (("server.py", server), ("client.py", client)):
        Path(name).write_text(f"{head}{indent(dedent(body), '    ')}\ntrio.run(main)\n", encoding="utf-8")
    return with_settings(f"program = 'server.py {arguments}'\nclient.program = 'client.py'", steps)


def with_settings(settings: str, steps: str = "") -> Scenario:
    cluster = (
        f"[cluster]\nnodes = 1\nservices = ['trio_program']\n[cluster.trio_program]\n{settings}\n{RUNTIME['setting']}"
    )
    return read_scenario(f"title = 'T'\nsteps = '''{steps}'''\n{cluster}", "test", "test.toml")


def printed(story: Scenario) -> list[str]:
    lines = []

    def listen(seen: Observation) -> None:
        lines.extend(each.text for each in (seen.effects if type(seen) is Turn else ()) if type(each) is Note)

    list(Run(story, observers=(listen,)).go_on())
    return [each for each in lines if each != "the program has ended"]


# ---------------------------------------------------------------- the network


@pytest.mark.slow
def test_a_large_stream_survives_loss_disorder_and_a_cut() -> None:
    client = """
    stream, content = await trio.open_tcp_stream("n1", 7), random.randbytes(200_000)
    async def send():
        await stream.send_all(content)
        await stream.send_eof()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(send)
        print(b"".join([each async for each in stream]) == content, trio.current_time() > 3)
    """
    steps = "lose c1 -- n1 10%\nduplicate c1 -- n1 10%\nat 300ms cut n1 -> c1\nat 3s heal\nwait 60s"
    assert printed(scenario(ECHO, client, steps)) == ["True True"]


@pytest.mark.slow
def test_errors_are_those_of_real_sockets() -> None:
    client = """
    stream = await trio.open_tcp_stream("10.0.0.1", 7)
    for address in ("n1", 8), ("192.0.2.1", 80), ("example.org", 80):
        try:
            await trio.socket.socket().connect(address)
        except OSError as error:
            print("no name" if isinstance(error, socket.gaierror) else error.errno)
    await trio.sleep(1)
    await stream.send_all(b"are you there?")
    try:
        await stream.receive_some()
    except trio.BrokenResourceError as error:
        print(error.__cause__.errno)
    """
    found = printed(scenario(ECHO, client, "at 500ms restart n1\nwait 1s"))
    assert found == [str(errno.ECONNREFUSED), str(errno.ENETUNREACH), "no name", str(errno.ECONNRESET)]


def test_other_nodes_reach_the_ports_of_the_loopback() -> None:
    server = """
    listener, inbox = socket.socket(), trio.socket.socket(type=socket.SOCK_DGRAM)
    listener.bind(("127.0.0.1", 7))  # As Hypercorn does.
    listener.listen()
    await inbox.bind(("localhost", 9))
    await trio.open_tcp_stream("n1", 7)
    print(await inbox.recv(9))
    """
    client = """
    out = trio.socket.socket()
    await out.bind(("127.0.0.1", 0))
    await out.connect(("n1", 7))
    await trio.sleep(0.1)
    await trio.socket.socket(type=socket.SOCK_DGRAM).sendto(b"hello", ("n1", 9))
    """
    hint = "accepts c1, but a real server would not: port 7 is bound to 127.0.0.1, not to 0.0.0.0"
    assert printed(scenario(server, client)) == [*([] if RUNTIME["setting"] else [hint]), "b'hello'"]


@pytest.mark.slow
def test_anyio_listens_connects_and_sends_datagrams() -> None:
    server = """
    import anyio
    async def greet(stream):
        async with stream, await anyio.create_connected_udp_socket("c1", 9) as out:
            await out.send(await stream.receive())
    await (await anyio.create_tcp_listener(local_port=7)).serve(greet)
    """
    client = """
    import anyio
    inbox = await anyio.create_udp_socket(local_host="0.0.0.0", local_port=9)
    await (await anyio.connect_tcp("n1", 7)).send(b"hello")
    data, (host, _) = await inbox.receive()
    print(data, host, round(trio.current_time(), 1))
    """
    assert printed(scenario(server, client, "slow n1 -> c1 300ms\nwait 1s")) == ["b'hello' 10.0.0.1 0.6"]


def test_the_tasks_of_a_test_use_the_same_network_and_come_back_after_a_crash() -> None:
    async def story() -> None:
        async with open_cluster(Spec(services=(service_of("trio_program"),))) as cluster:
            await cluster.install("n2", trio.serve_tcp, lambda stream: stream.send_all(cluster.here.encode()), 7)
            assert await (await trio.open_tcp_stream("n2", 7)).receive_some() == b"n2"
            assert 0.004 < cluster.now < 0.02
            await cluster.kill("n2")
            with pytest.raises(trio.TooSlowError), trio.fail_after(5):
                await trio.open_tcp_stream("n2", 7)
            await cluster.restart("n2")
            assert [each async for each in await trio.open_tcp_stream("n2", 7)] == [b"n2"]

    run_trio(story)


# ---------------------------------------------------------------- the node


def test_time_is_the_nodes_own() -> None:
    server = """
    began, booted = time.time(), time.monotonic()
    await trio.to_thread.run_sync(sum, range(100_000))
    await trio.sleep(1)
    time.sleep(100)
    print(round(time.monotonic() - booted), round(time.time() - began))
    """
    assert printed(scenario(server, steps="pause n1\nskew n1 7s\nat 5s resume n1\nwait 200s")) == ["105 112"]


@pytest.mark.slow
def test_only_the_folder_outlasts_a_life() -> None:
    Path("neighbour.py").write_text("lives = []", encoding="utf-8")
    server = """
    import neighbour
    neighbour.lives.append(sys.argv[2])
    with open(sys.argv[1], "a+", buffering=1) as file:
        print("boot", file=file)
        file.seek(0)
        print(neighbour.lives, file.read().split())
        try:
            await trio.sleep_forever()
        finally:
            print("goodbye", file=file)
    """
    story = scenario(server, steps="at 1s restart n1", arguments="{folder}/log {node}")
    assert printed(story) == ["['n1'] ['boot']", "['n1'] ['boot', 'boot']"]


def test_an_exception_fails_the_run_with_its_line() -> None:
    check = run(scenario("await trio.sleep(0.5)\n{}['key']")).checks[0]
    assert (check.verdict, check.detail) == (
        "fail",
        "0.500 s, n1: the program crashed with KeyError: 'key' (server.py, line 5)",
    )


@pytest.mark.slow
def test_a_client_that_only_ever_fails_does_not_pass() -> None:
    Path("client.py").write_text("async def get(key): return misspelt", encoding="utf-8")
    failed = [
        each.detail for each in run(with_settings("client.program = 'client.py'")).checks if each.verdict != "pass"
    ]
    assert failed == ["5s after all faults were cleared, no get has succeeded: NameError"]


@pytest.mark.slow
def test_the_threads_of_past_lives_end() -> None:
    story, before = scenario(ECHO, steps="every 10ms for 300ms restart n1"), threading.active_count()
    run(story)
    assert threading.active_count() <= before + 3


# ---------------------------------------------------------------- repeating


@pytest.mark.slow
def test_the_seed_decides_batches_random_numbers_and_the_time_of_day() -> None:
    first, again, other = (run(scenario(CHATTER), seed).digest for seed in (1, 1, 2))
    assert first == again != other


@pytest.mark.slow
def test_a_fork_continues_like_its_original() -> None:
    session, digests = Session(scenario(CHATTER).spec, 1), []
    session.run_until(450_000)
    for each in (session.fork(), session):
        digests.append(Digest())
        each.world.add_observer(digests[-1].observe)
        each.run_until(1_000_000)
    assert digests[0].hexdigest() == digests[1].hexdigest() != Digest().hexdigest()


def test_a_recording_runs_no_program_without_consent(monkeypatch: pytest.MonkeyPatch) -> None:
    saved = recording.save(Session(scenario(ECHO).spec, 1).recording()).replace(b"server.py", b"server.py --unseen")
    monkeypatch.delenv(RUN_PROGRAMS, raising=False)
    with pytest.raises(BadInput, match=f'starts the programs "server.py --unseen".*{RUN_PROGRAMS}=1'):
        recording.load(saved, "run.json")
    monkeypatch.setenv(RUN_PROGRAMS, "1")
    assert recording.load(saved, "run.json").seed == 1


@pytest.mark.parametrize(
    ("settings", "sentence"),
    [
        ("program = 'brokn.py'", 'line 7: .* cannot find the script "brokn.py"; did you mean "broken.py"'),
        ("program = 'broken.py'", "broken.py, line 1: invalid syntax"),
        ("program = '\"broken.py'", "No closing quotation"),
        ("on = ['n9: broken.py']", "a node and its program"),
    ],
)
def test_a_program_that_cannot_run_is_bad_input(settings: str, sentence: str) -> None:
    Path("broken.py").write_text("def", encoding="utf-8")
    with pytest.raises(BadInput, match=sentence):
        with_settings(settings)

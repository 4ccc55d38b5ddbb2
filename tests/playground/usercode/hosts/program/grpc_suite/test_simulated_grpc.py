"""The stand-in for gRPC does what grpcio does on the loopback, and refuses by name what it lacks."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from helpers.programs import compile_grpc, failures, played, printed, scenario
from helpers.tiers import cases

from playground.io.errors import BadInput
from playground.usercode.hosts.program.runtime.stand_ins import GAP

HERE = Path(__file__).parent
SERVER = """
import grpc, time
from concurrent.futures import ThreadPoolExecutor
from peers_pb2_grpc import PeerServicer, add_PeerServicer_to_server
class Peer(PeerServicer):
    def Ask(self, note, context):
        {}
        return note
server = grpc.server(ThreadPoolExecutor(2))
add_PeerServicer_to_server(Peer(), server)
server.add_insecure_port("[::]:7000")
server.start()
server.wait_for_termination()
"""
CLIENT = """
import grpc, time
from peers_pb2 import Note
from peers_pb2_grpc import PeerStub
def stub(*options):
    return PeerStub(grpc.insecure_channel("n1:7000", options))
def code(peer, **options):
    try:
        peer.Ask(Note(votes={str(n): n for n in range(20)}), **options)
    except grpc.RpcError as error:
        return error.code().name
    return "OK"
time.sleep(0.5)
"""


@pytest.fixture(scope="module")
def generated(tmp_path_factory):
    folder = tmp_path_factory.mktemp("stubs")
    shutil.copy(HERE / "peers.proto", folder)
    command = "-m grpc_tools.protoc -I. --python_out=. --grpc_python_out=. peers.proto"
    subprocess.run([sys.executable, *command.split()], cwd=folder, check=True)
    compile_grpc()
    return folder


@pytest.fixture(autouse=True)
def _beside_the_stubs(generated, tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(generated, tmp_path / "program"))
    monkeypatch.setenv("PLAYGROUND_RUN_PROGRAMS", "1")


def natively(source):
    direct = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    return subprocess.check_output([sys.executable, "-c", source], env=direct, text=True, timeout=120).splitlines()


def refusal(source):
    with pytest.raises(BadInput) as refused:
        printed(source)
    return str(refused.value)


@pytest.mark.parametrize("seeds", cases(slow=[[1]], long=[[2, 3]]))
@pytest.mark.parametrize("suite", ["blocking_cases.py", "aio_cases.py"])
def test_the_stand_in_prints_what_grpcio_does(suite, seeds):
    source = (HERE / suite).read_text("utf-8")
    real = natively(source)
    assert len(real) > 15
    for seed in seeds:
        assert [line for line in printed(source, seed=seed) if not line.startswith("a gRPC handler has died")] == real


@pytest.mark.slow
def test_no_public_name_of_grpcio_is_an_attribute_error():
    names = natively("import grpc\nfor m in grpc, grpc.aio:\n for name in m.__all__: print(f'{m.__name__}.{name}')")
    assert printed("\n".join(["import grpc", *names, "print('all there')"])) == ["all there"]


@pytest.mark.slow
def test_a_member_that_only_grpcio_has_is_our_gap():
    source = (HERE / "members.py").read_text("utf-8")
    members = natively(f"{source}\nfor kind in objects:\n for name in dir(objects[kind]): print(kind, name, sep=':')")
    ask = f"""
for kind, name in (member.split(":") for member in {members}):
    try: getattr(objects[kind], name)
    except AttributeError as error: {GAP!r} in vars(error) or print(kind, name)
print("all there")"""
    assert printed(source + ask) == ["all there"]


@pytest.mark.slow
def test_a_dropped_future_that_has_been_sent_is_served():
    client = f"{CLIENT}peer = stub()\ncode(peer)\npeer.Ask.future(Note(text='dropped'))\ntime.sleep(1)"
    assert printed(SERVER.format("note.text and print(note.text)"), client) == ["dropped"]


@pytest.mark.slow
def test_a_kept_channel_backs_off_and_a_new_one_does_not():
    client = """
kept = stub(("grpc.primary_user_agent", "kept"))
for pause in (0, 1.8, 1.5):
    time.sleep(pause)
    print(code(kept), code(stub()))
"""
    late = SERVER.format("").replace("class Peer", "time.sleep(2.1)\nclass Peer")
    lines = printed(late, CLIENT + client)
    assert lines == ["UNAVAILABLE UNAVAILABLE", "UNAVAILABLE OK", "OK OK"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("call", "lines"),
    [
        ("code(stub())", []),
        ("code(stub(), timeout=2)", ["DEADLINE_EXCEEDED"]),
        ("code(stub(('grpc.keepalive_time_ms', 1000), ('grpc.keepalive_timeout_ms', 1000)))", ["UNAVAILABLE"]),
    ],
)
def test_only_a_deadline_or_a_keepalive_ends_a_call_of_a_frozen_server(call, lines):
    assert printed(SERVER.format("time.sleep(999)"), f"{CLIENT}print({call})", "at 1s pause n1\nwait 9s") == lines


@pytest.mark.slow
def test_a_server_that_the_program_drops_stops():
    server = SERVER.format("").replace("server.wait_for_termination()", "del server\ntime.sleep(99)")
    assert printed(server, f"{CLIENT}print(code(stub()))") == ["UNAVAILABLE"]


@pytest.mark.slow
def test_the_exception_of_a_handler_is_reported_but_an_abort_is_not():
    (failure,) = failures(scenario(SERVER.format("{}['term']"), f"{CLIENT}code(stub())"))
    assert "a gRPC handler crashed with KeyError: 'term' (server.py, line 7)" in failure
    assert (
        failures(scenario(SERVER.format("context.abort(grpc.StatusCode.ABORTED, '')"), f"{CLIENT}code(stub())")) == []
    )


@pytest.mark.slow
def test_a_run_repeats():
    story = scenario(SERVER.format(""), f"{CLIENT}for _ in range(9): code(stub())")
    assert played(story)[0].digest == played(story)[0].digest


@pytest.mark.slow
@pytest.mark.parametrize(
    ("line", "feature"),
    [
        ("stub().Watch(Note())", "the streaming call /Peer/Watch"),
        ("grpc.insecure_channel('n1:1')._call_state", "the member _call_state"),
        ("grpc.ssl_channel_credentials()", "ssl_channel_credentials"),
        ("type('Mine', (grpc.ServerInterceptor,), {})()", "ServerInterceptor"),
        ("stub(('grpc.service_config', '{}'))", 'the option "grpc.service_config"'),
    ],
)
def test_what_is_missing_is_refused_by_name(line, feature):
    assert f"uses {feature} of gRPC (server.py, line " in refusal(CLIENT + line)


@pytest.mark.slow
@pytest.mark.parametrize(
    "line", ["import peers_pb2_grpc", "from protos import peers_pb2_grpc", "import protos.peers_pb2"]
)
def test_the_command_for_missing_stubs_generates_them(line):
    for stub in Path().glob("*_pb2*.py"):
        stub.unlink()
    os.renames("peers.proto", "protos/peers.proto")
    _, *arguments = shlex.split(refusal(line).partition("generate it with: ")[2])
    subprocess.run([sys.executable, *arguments], check=True)
    assert printed(f"{line}\nprint('imported')") == ["imported"]


def test_stale_stubs_are_not_the_programs_crash():
    Path("peers_pb2.py").write_text("raise TypeError('Descriptors cannot be created directly.')", "utf-8")
    assert "peers_pb2.py, which does not fit the installed protobuf; install grpcio-tools" in refusal(
        "import peers_pb2"
    )

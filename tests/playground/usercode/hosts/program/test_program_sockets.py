"""Programs use the simulated network through asyncio, blocking sockets and selectors."""

from __future__ import annotations

import pytest
from helpers.programs import failures, played, printed, scenario

from playground.cluster.digest import Digest
from playground.cluster.session import Session

ECHO = """
import asyncio
async def echo(reader, writer):
    while data := await reader.read(10_000):
        writer.write(data)
        await writer.drain()
    writer.close()
async def main():
    await (await asyncio.start_server(echo, port=7)).serve_forever()
asyncio.run(main())
"""


@pytest.mark.slow
def test_a_large_stream_survives_loss_and_a_cut():
    client = """
    import asyncio, random
    async def main():
        reader, writer = await asyncio.open_connection("n1", 7)
        writer.write(content := random.randbytes(200_000))
        writer.write_eof()
        print(await reader.read() == content)
    asyncio.run(main())
    """
    steps = "lose c1 -- n1 5%\nduplicate c1 -- n1 5%\nat 20ms cut n1 -> c1\nat 3s heal\nwait 60s"
    assert printed(ECHO, client, steps) == ["True"]


@pytest.mark.parametrize("host", ["n1", "localhost"])
def test_a_sender_waits_for_a_peer_that_does_not_read(host):
    listen = "import socket, time\nlistener = socket.create_server(('', 7))\n"
    client = f"""{listen}
stream = socket.create_connection(("{host}", 7), timeout=1)
try:
    stream.sendall(bytes(10_000_000))
except TimeoutError as error:
    print(error)
"""
    assert printed(f"{listen}time.sleep(9)", client) == ["timed out"]


def test_errors_are_those_of_real_sockets():
    client = """
    import socket, time
    stream = socket.create_connection(("10.0.0.1", 7))
    for address in ("n1", 8), ("localhost", 7), ("192.0.2.1", 80), ("example.invalid", 80):
        try:
            socket.create_connection(address)
        except OSError as error:
            print(type(error).__name__)
    time.sleep(1)
    stream.sendall(b"are you there?")
    try:
        stream.recv(1)
    except ConnectionResetError:
        print("reset")
    """
    refused = ["ConnectionRefusedError"] * 2
    assert printed(ECHO, client, "at 500ms restart n1\nwait 1s") == [*refused, "OSError", "gaierror", "reset"]


def test_a_port_of_the_loopback_is_for_its_own_node_only():
    ask = "import socket, time\nprint(socket.socket().connect_ex(('{}', 7)) == 0)\ntime.sleep(1)"
    server = "import socket\nlistener = socket.create_server(('127.0.0.1', 7))\n" + ask.format("localhost")
    hint = "refuses c1: port 7 is bound to 127.0.0.1, not to 0.0.0.0"
    assert printed(server, ask.format("n1")) == ["True", hint, "False"]


def test_asyncio_has_datagrams_raw_sockets_and_unix_sockets():
    server = """
    import asyncio, socket
    class Shout(asyncio.DatagramProtocol):
        def connection_made(self, transport):
            self.transport = transport
        def datagram_received(self, data, address):
            self.transport.sendto(data.upper(), address)
    async def main():
        await asyncio.get_running_loop().create_datagram_endpoint(Shout, local_addr=("0.0.0.0", 9))
        await asyncio.start_unix_server(lambda reader, writer: writer.write(b"local"), "control.sock")
        reader, writer = await asyncio.open_unix_connection("control.sock")
        print(await reader.read(5))
        await asyncio.sleep(1)
    asyncio.run(main())
    """
    client = """
    import asyncio, socket
    async def main():
        loop, raw = asyncio.get_running_loop(), socket.socket(type=socket.SOCK_DGRAM)
        raw.setblocking(False)
        await loop.sock_sendto(raw, b"hello", ("n1", 9))
        print(await loop.sock_recvfrom(raw, 100))
    asyncio.run(main())
    """
    assert printed(server, client) == ["b'local'", "(b'HELLO', ('10.0.0.1', 9))"]


def test_the_servers_and_clients_of_the_standard_library_work():
    server = """
    import http.server, pathlib, threading, xmlrpc.server
    pathlib.Path("page.txt").write_text("a page")
    calls = xmlrpc.server.SimpleXMLRPCServer(("", 81), logRequests=False)
    calls.register_function(pow)
    threading.Thread(target=calls.serve_forever).start()
    http.server.ThreadingHTTPServer(("", 80), http.server.SimpleHTTPRequestHandler).serve_forever()
    """
    client = """
    import urllib.request, xmlrpc.client
    print(urllib.request.urlopen("http://n1/page.txt").read(), xmlrpc.client.ServerProxy("http://n1:81").pow(2, 5))
    """
    logged, answers = printed(server, client, "wait 1s")
    assert (logged.split()[0], logged.split('"')[1], answers) == ("10.1.0.1", "GET /page.txt HTTP/1.1", "b'a page' 32")


@pytest.mark.parametrize(
    "wait",
    [
        "select.select([reading], [], [], 5)[0]",
        "(poll := select.poll()).register(reading, select.POLLIN) or poll.poll(5000)",
        "(poll := select.epoll()).register(reading, select.EPOLLIN) or poll.poll(5)",
        "(poll := selectors.DefaultSelector()).register(reading, selectors.EVENT_READ) and poll.select(5)",
    ],
)
def test_every_way_to_wait_sees_a_pipe_and_a_timeout(wait):
    server = f"""
    import os, select, selectors, threading, time
    reading, writing = os.pipe()
    began = time.monotonic()
    threading.Timer(7, os.write, (writing, b"x")).start()
    for _ in range(2):
        print(len({wait}), round(time.monotonic() - began))
    """
    assert printed(server) == ["0 5", "1 7"]


# ---------------------------------------------------------------- requests


@pytest.mark.parametrize("kind", ["async def", "def"])
def test_commands_call_the_functions_of_a_client(kind):
    client = f"values = {{}}\n{kind} put(key, value): values[key] = value\n{kind} get(key): return values.get(key)"
    assert failures(scenario(client=client, steps="put x 1\nwait 1s\nget x\nwait 1s\nexpect answer() == 1")) == []


def test_a_request_that_takes_too_long_is_cancelled():
    client = """
    import asyncio
    async def put(key, value):
        try:
            await asyncio.sleep(9)
        finally:
            print("cancelled")
    """
    assert printed(client=client, steps="put x 1\nwait 3s")[0] == "cancelled"


# ---------------------------------------------------------------- the simulated systems

PING = """
import os, socket, time
def ping(stream):
    try:
        stream.sendall(b"PING\\r\\n")
        return stream.recv(100)
    except OSError as error:
        return type(error).__name__
"""
WITH_RAFT = {"services": '"raft", "program"', "nodes": 3}


def test_a_store_is_found_under_its_usual_addresses():
    client = f"""{PING}
print(os.environ["REDIS_URL"], os.environ["PLAYGROUND_RAFT_HOSTS"])
for address in ("n3", 6379), ("redis", 6379), ("localhost", 6380), ("cache", 6379):
    print(ping(socket.create_connection(address)))
"""
    found = printed(client=client, steps="wait 1s", settings="hosts = ['cache: n2']", **WITH_RAFT)
    assert found == ["redis://n1:6379 n1:6379,n2:6379,n3:6379", *["b'+PONG\\r\\n'"] * 4]


def test_a_port_follows_its_server():
    client = f"""{PING}
began, stream = time.time(), socket.create_connection(("n1", 6379))
for at in 1, 3, 5:
    time.sleep(began + at - time.time())
    print(ping(stream), round(time.time() - began, 1))
print(socket.socket().connect_ex(("n1", 6379)) == 0)
"""
    steps = "at 500ms cut c1 -> n1\nat 1500ms heal\nat 2500ms pause n1\nat 3500ms resume n1\nat 4s kill n1\nwait 2s"
    pong = "b'+PONG\\r\\n'"
    assert printed(client=client, steps=steps, **WITH_RAFT) == [
        f"{pong} 1.5",
        f"{pong} 3.5",
        "ConnectionResetError 5.0",
        "False",
    ]


def test_a_client_with_a_program_gets_a_gateway_and_another_one_takes_the_commands():
    story = scenario(client="pass", steps="at 1s put x 1\nwait 1s", **WITH_RAFT)
    assert (story.spec.clients, story.spec.gateways) == (("admin", "c1"), ("c1",))
    assert played(story)[1] == [("c1", "the program has ended")]


@pytest.mark.slow
def test_a_server_that_is_added_can_be_reached():
    client = f"""{PING}
stream = socket.create_connection(("n1", 6379))
time.sleep(2)
print(ping(stream), ping(socket.create_connection(("n4", 6379))), socket.gethostbyname("n4"))
"""
    pong = "b'+PONG\\r\\n'"
    found = printed(client=client, steps="at 1s add node n4\nwait 2s", services='"ring", "program"', nodes=3)
    assert found == [f"{pong} {pong} 10.0.0.4"]


def test_a_fork_keeps_the_connections_to_a_store():
    client = f"{PING}\nstream = socket.create_connection(('n1', 6379))\nwhile ping(stream): time.sleep(0.1)"
    session, digests = Session(scenario(client=client, **WITH_RAFT).spec, 1), []
    session.run_until(450_000)
    for each in (session.fork(), session):
        digests.append(Digest())
        each.world.add_observer(digests[-1].observe)
        each.run_until(1_000_000)
        assert each.world.view("c1", "program").streams == 1
    assert digests[0].hexdigest() == digests[1].hexdigest()

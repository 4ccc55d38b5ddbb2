"""Prints what the module `grpc` does in each case. Events order the threads, so no result depends on their speed."""

import queue
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from types import SimpleNamespace

import grpc
from peers_pb2 import Note
from peers_pb2_grpc import PeerServicer, PeerStub, add_PeerServicer_to_server

LONG = 60
CODE = grpc.StatusCode


def echo(note, context):
    return note


def start(ask=echo, port=0, threads=2, **options):
    server = grpc.server(ThreadPoolExecutor(threads), **options)
    add_PeerServicer_to_server(SimpleNamespace(Ask=ask, Watch=echo), server)
    port = server.add_insecure_port(f"127.0.0.1:{port}")
    server.start()
    return server, port


def connect(port, **options):
    return grpc.insecure_channel(f"127.0.0.1:{port}", [(f"grpc.{key}", value) for key, value in options.items()])


@contextmanager
def served(ask=echo, **options):
    server, port = start(ask, **options)
    with connect(port) as channel:
        yield SimpleNamespace(ask=PeerStub(channel).Ask, channel=channel, server=server, port=port)
    server.stop(None)


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as port:
        return port.getsockname()[1]


def outcome(function, *arguments, **options):
    try:
        return repr(function(*arguments, **options)).strip() or "empty"
    except grpc.RpcError as error:
        has_own_words = error.code() in (CODE.UNAVAILABLE, CODE.RESOURCE_EXHAUSTED, CODE.DEADLINE_EXCEEDED)
        return type(error).__name__, error.code().name, "" if has_own_words else error.details()
    except Exception as error:
        return type(error).__name__


class Held:
    """A handler that waits until it is released."""

    def __init__(self):
        self.contexts, self.release, self.texts = queue.Queue(), threading.Event(), []

    def __call__(self, note, context):
        self.texts.append(note.text)
        self.contexts.put(context)
        self.release.wait()
        return note


def case(function):
    for result in function():
        print(function.__name__, result)


@case
def codes_and_states():
    yield [(code.name, int(code.value[0])) for code in CODE], CODE.NOT_FOUND.value[1]
    yield [state.name for state in grpc.ChannelConnectivity]
    yield outcome(getattr, grpc, "RPCError")


@case
def answers():
    with served() as peer:
        yield outcome(peer.ask, Note(text="hello"))
        yield outcome(peer.ask, Note())
        yield len(peer.ask(Note(text="x" * 300_000)).text)
        yield outcome(peer.ask, Note(text="x" * 5_000_000))
        yield outcome(peer.ask, "no note")
        yield outcome(peer.ask, Note(), metadata=[("Upper", "a")]), outcome(peer.ask, Note(), metadata=[("id", 1)])
        yield outcome(peer.channel.unary_unary("/Peer/Other"), b"")
        yield outcome(peer.channel.unary_unary("/Peer/Ask"), b"\xff")
        yield outcome(peer.server.start)
    yield outcome(peer.ask, Note())


@case
def handlers_that_fail():
    for ask in (
        lambda note, context: {}["term"],
        lambda note, context: None,
        lambda note, context: context.abort(CODE.NOT_FOUND, "no such key"),
        lambda note, context: context.abort(CODE.OK, "fine"),
        lambda note, context: context.set_code(CODE.ABORTED) or note,
        lambda note, context: context.set_code(CODE.ABORTED),
        PeerServicer().Ask,
    ):
        with served(ask) as peer:
            yield outcome(peer.ask, Note())


@case
def the_context():
    def ask(note, context):
        context.send_initial_metadata([("first", "1")])
        context.set_trailing_metadata([("leader", "n2")])
        sent = [pair.value for pair in context.invocation_metadata() if pair.key == "id"]
        return Note(text=str([sent, context.peer()[:15], context.is_active(), context.time_remaining() < 2 * LONG]))

    with served(ask) as peer:
        note, call = peer.ask.with_call(Note(), LONG, [("id", "7")])
        yield note.text, call.code(), dict(call.initial_metadata()), dict(call.trailing_metadata())
        yield peer.ask(Note()).text


@case
def futures():
    with served(held := Held()) as peer:
        future, called = peer.ask.future(Note(text="a")), queue.Queue()
        future.add_done_callback(lambda done: called.put(peer.ask(done.result()).text))
        yield future.done(), future.running(), future.time_remaining(), outcome(future.result, 0.01)
        held.release.set()
        yield called.get(), future.done(), future.exception(), future.cancel()


@case
def a_cancelled_call_leaves_its_handler_running():
    with served(held := Held()) as peer:
        future, ended = peer.ask.future(Note()), threading.Event()
        context = held.contexts.get()
        yield context.add_callback(ended.set), future.cancel(), future.cancelled(), future.code(), future.details()
        yield outcome(future.result), ended.wait(), context.is_active()
        held.release.set()


@case
def a_full_pool_makes_calls_wait():
    with served(held := Held(), threads=1) as peer:
        first = peer.ask.future(Note(text="first"))
        held.contexts.get()
        yield outcome(peer.ask, Note(text="late"), timeout=0.05)
        outcome(peer.channel.unary_unary("/Peer/Other"), b"")  # After this, the server knows that it is too late.
        held.release.set()
        yield first.result().text, peer.ask(Note(text="last")).text, held.texts
    with served(held := Held(), maximum_concurrent_rpcs=1) as peer:
        first = peer.ask.future(Note())
        held.contexts.get()
        yield outcome(peer.ask, Note())
        held.release.set()


@case
def closing_a_channel_cancels_its_calls():
    with served(held := Held()) as peer:
        future = peer.ask.future(Note())
        held.contexts.get()
        peer.channel.close()
        yield outcome(future.result), future.cancelled()
        held.release.set()


@case
def stopping():
    for grace in (None, LONG):
        with served(held := Held()) as peer:
            future = peer.ask.future(Note(text="under way"))
            held.contexts.get()
            yield peer.server.wait_for_termination(0.01)
            stopped = peer.server.stop(grace)
            yield stopped.is_set()
            held.release.set()
            yield outcome(future.result), stopped.wait(), peer.server.wait_for_termination(), outcome(peer.ask, Note())


@case
def open_channels_share_one_connection():
    with served(lambda note, context: Note(text=context.peer())) as peer, connect(peer.port) as other:
        yield peer.ask(Note()) == peer.ask(Note()) == PeerStub(other).Ask(Note())


@case
def a_channel_backs_off_although_the_server_is_back():
    port = free_port()
    with connect(port, initial_reconnect_backoff_ms=1_000 * LONG) as channel:
        yield outcome(PeerStub(channel).Ask, Note())
        with served(port=port) as peer, connect(port, initial_reconnect_backoff_ms=1_000 * LONG) as twin:
            yield outcome(PeerStub(channel).Ask, Note()), outcome(PeerStub(twin).Ask, Note())
            yield outcome(peer.ask, Note(text="other options"))


@case
def a_channel_reconnects_by_itself():
    port, states = free_port(), queue.Queue()
    with connect(port, initial_reconnect_backoff_ms=100) as channel:
        ask = PeerStub(channel).Ask
        yield outcome(ask, Note()), outcome(ask, Note(), timeout=0.01, wait_for_ready=True)
        channel.subscribe(states.put)
        ready, waiting = grpc.channel_ready_future(channel), ask.future(Note(text="waited"), wait_for_ready=True)
        yield states.get(), outcome(ready.result, 0.01)
        with served(port=port):
            yield waiting.result().text, ready.result(), states.get()
        yield states.get()


@case
def a_port_that_is_taken_or_silent():
    with socket.create_server(("127.0.0.1", 0)) as silent, connect(silent.getsockname()[1]) as channel:
        yield outcome(start, port=silent.getsockname()[1]), outcome(PeerStub(channel).Ask, Note(), timeout=0.05)


@case
def a_new_channel_does_not_inherit_the_back_off_of_one_that_is_gone():
    port, options = free_port(), {"initial_reconnect_backoff_ms": 1_000 * LONG}
    channel = connect(port, **options)
    yield outcome(PeerStub(channel).Ask, Note())
    caller = threading.Thread(target=lambda: outcome(PeerStub(connect(port, **options)).Ask, Note()))
    caller.start()
    caller.join()
    with served(port=port):
        for _ in range(100):  # grpcio frees a connection in the background.
            channel = connect(port, **options)
            if (answer := outcome(PeerStub(channel).Ask, Note())) == "empty":
                break
            time.sleep(0.05)
        yield answer


@case
def the_longest_back_off_also_caps_the_first():
    port = free_port()
    with connect(port, initial_reconnect_backoff_ms=1_000 * LONG, max_reconnect_backoff_ms=100) as channel:
        yield outcome(PeerStub(channel).Ask, Note())
        with served(port=port):
            yield outcome(PeerStub(channel).Ask, Note(), timeout=LONG / 3, wait_for_ready=True)


@case
def a_port_can_be_bound_again_at_once():
    first, port = start()
    first.stop(0)
    with served(port=port) as peer:
        yield outcome(peer.ask, Note())
        yield start(port=port)[1] == port


@case
def a_dropped_future_is_cancelled_unless_it_has_a_callback():
    port, texts, done = free_port(), [], threading.Event()
    with connect(port, initial_reconnect_backoff_ms=100) as channel:
        PeerStub(channel).Ask.future(Note(text="dropped"), wait_for_ready=True)
        PeerStub(channel).Ask.future(Note(text="kept"), wait_for_ready=True).add_done_callback(lambda _: done.set())
        with served(lambda note, context: texts.append(note.text) or note, port=port, threads=1):
            yield done.wait(), texts


@case
def the_core_channel_tells_the_state():
    with served() as peer:
        yield peer.channel._channel.check_connectivity_state(False)
        peer.ask(Note())
        yield peer.channel._channel.check_connectivity_state(True)

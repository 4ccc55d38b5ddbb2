"""Prints what the module `grpc.aio` does in each case. No result depends on the speed of a task."""

import asyncio
from contextlib import asynccontextmanager
from types import SimpleNamespace

import grpc
from peers_pb2 import Note
from peers_pb2_grpc import PeerServicer, PeerStub, add_PeerServicer_to_server

LONG = 60
CODE = grpc.StatusCode


async def echo(note, context):
    return note


@asynccontextmanager
async def served(ask=echo):
    server = grpc.aio.server()
    add_PeerServicer_to_server(SimpleNamespace(Ask=ask, Watch=echo), server)
    port = server.add_insecure_port("127.0.0.1:0")
    await server.start()
    async with grpc.aio.insecure_channel(f"127.0.0.1:{port}") as channel:
        yield SimpleNamespace(ask=PeerStub(channel).Ask, channel=channel, server=server)
    await server.stop(None)


async def outcome(function, *arguments, **options):
    try:
        return repr(await function(*arguments, **options)).strip()
    except grpc.RpcError as error:
        has_own_words = error.code() in (CODE.UNAVAILABLE, CODE.DEADLINE_EXCEEDED)
        return type(error).__name__, error.code().name, "" if has_own_words else error.details()[:40]
    except BaseException as error:
        return type(error).__name__


class Held:
    """Its handler waits until it is released."""

    def __init__(self):
        self.events, self.release = asyncio.Queue(), asyncio.Event()

    async def ask(self, note, context):
        self.events.put_nowait("began")
        try:
            await self.release.wait()
        except asyncio.CancelledError:
            self.events.put_nowait("cancelled")
            raise
        return note


async def answers():
    async with served() as peer:
        yield peer.channel.get_state(), await peer.channel.channel_ready(), peer.channel.get_state()
        yield [note.text for note in await asyncio.gather(*(peer.ask(Note(text=text)) for text in "abc"))]
        yield await outcome(peer.ask, "no note"), await outcome(peer.ask, Note(), LONG)
        yield await outcome(peer.channel.unary_unary("/Peer/Other"), b"")
        yield await peer.server.wait_for_termination(0.01)
        await peer.server.stop(None)
        await peer.channel.wait_for_state_change(grpc.ChannelConnectivity.READY)
        yield await peer.server.wait_for_termination(), await outcome(peer.ask, Note()), peer.channel.get_state()
    yield await outcome(peer.ask, Note()), peer.channel.get_state()


async def handlers():
    async def raises(note, context):
        raise KeyError("term")

    async def returns_nothing(note, context):
        pass

    async def aborts(note, context):
        await context.abort(CODE.NOT_FOUND, "no such key")

    async def sets_a_code(note, context):
        context.set_code(CODE.ABORTED)

    for ask in (raises, returns_nothing, aborts, sets_a_code, PeerServicer().Ask, lambda note, context: note):
        async with served(ask) as peer:
            yield await outcome(peer.ask, Note(text="hello"))


async def the_context():
    async def ask(note, context):
        await context.send_initial_metadata((("first", "1"),))
        context.set_trailing_metadata((("leader", "n2"),))
        sent = dict(context.invocation_metadata())["id"]
        return Note(text=str([sent, context.peer()[:15], context.time_remaining(), context.done()]))

    async with served(ask) as peer:
        call = peer.ask(Note(), metadata=grpc.aio.Metadata(("id", "7")))
        yield (await call).text, await call.code(), call.done(), call.cancel()
        yield (await call.initial_metadata())["first"], dict(await call.trailing_metadata())


async def a_handler_is_cancelled_with_its_call():
    async with served((held := Held()).ask) as peer:
        call = peer.ask(Note())
        yield await held.events.get(), await outcome(asyncio.wait_for, call, 0.01), await held.events.get()
        yield call.cancelled(), await call.code(), await outcome(lambda: call)
        call = peer.ask(Note())
        yield await held.events.get(), await peer.channel.close(), await outcome(lambda: call), await held.events.get()
    async with served(Held().ask) as peer:
        yield await outcome(peer.ask, Note(), timeout=0.05)


async def stopping_with_grace():
    async with served((held := Held()).ask) as peer:
        call = peer.ask(Note(text="under way"))
        await held.events.get()
        asyncio.get_running_loop().call_later(0.01, held.release.set)
        yield await peer.server.stop(LONG), (await call).text


async def main():
    for case in (answers, handlers, the_context, a_handler_is_cancelled_with_its_call, stopping_with_grace):
        async for result in case():
            print(case.__name__, result)


asyncio.run(main())

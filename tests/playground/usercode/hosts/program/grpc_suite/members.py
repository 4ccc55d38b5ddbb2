"""Leaves one object of each of gRPC's kinds in `objects`."""

import asyncio
from concurrent.futures import ThreadPoolExecutor

import grpc

objects = {}


def serve(server, kind):
    def echo(body, context):
        objects.setdefault(f"{kind} context", context)
        return body

    async def echo_later(body, context):
        return echo(body, context)

    handler = grpc.unary_unary_rpc_method_handler(echo_later if kind == "aio" else echo)
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("Peer", {"Echo": handler})])
    objects[f"{kind} server"] = server
    return f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"


def blocking():
    server = grpc.server(ThreadPoolExecutor(1))
    channel = grpc.insecure_channel(serve(server, "blocking"))
    server.start()
    method = channel.unary_unary("/Peer/Echo")
    objects.update(channel=channel, core=channel._channel, method=method, future=method.future(b""))
    objects.update(call=method.with_call(b"")[1], ready=grpc.channel_ready_future(channel))
    objects["ready"].result()
    server.stop(None)


async def aio():
    server = grpc.aio.server()
    channel = objects["aio channel"] = grpc.aio.insecure_channel(serve(server, "aio"))
    await server.start()
    objects["aio call"] = channel.unary_unary("/Peer/Echo")(b"")
    await objects["aio call"]
    await server.stop(None)


blocking()
asyncio.run(aio())

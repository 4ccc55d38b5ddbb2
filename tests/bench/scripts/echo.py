"""An echo server and its client in plain asyncio. Arguments: none for the server; servers and rounds for the client."""

import asyncio
import sys

PORT, LINE = 7000, b"x" * 63 + b"\n"


async def echo(reader, writer):
    while line := await reader.readline():
        writer.write(line)
        await writer.drain()
    writer.close()


async def serve():
    async with await asyncio.start_server(echo, "0.0.0.0", PORT) as server:
        await server.serve_forever()


async def talk(host, rounds):
    reader, writer = await asyncio.open_connection(host, PORT)
    for _ in range(rounds):
        writer.write(LINE)
        await writer.drain()
        assert await reader.readline() == LINE
    writer.close()


async def ask(hosts, rounds):
    await asyncio.sleep(0.1)
    await asyncio.gather(*(talk(each, rounds) for each in hosts))


if __name__ == "__main__":
    asyncio.run(ask(sys.argv[1].split(","), int(sys.argv[2])) if sys.argv[1:] else serve())

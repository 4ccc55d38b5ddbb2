"""Usage: dead_task.py ID. The election task dies before its first message; the server goes on listening."""

import asyncio
import sys

ME, PORTS = sys.argv[1], {0: 8200, 1: 8201, 2: 8202}


class Server:
    async def campaign(self):
        await asyncio.sleep(0.3)
        await asyncio.open_connection("127.0.0.1", PORTS[ME])  # ME is a string

    async def run(self):
        server = await asyncio.start_server(lambda reader, writer: writer.close(), "127.0.0.1", PORTS[int(ME)])
        self.task = asyncio.create_task(self.campaign())
        await server.serve_forever()


asyncio.run(Server().run())

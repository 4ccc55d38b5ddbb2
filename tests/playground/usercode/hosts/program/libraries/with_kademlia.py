"""A node of a distributed hash table, which stores a value and looks it up again."""

import asyncio
import random
import socket
import sys

from kademlia.network import Server


async def main(nodes):
    server = Server()
    await server.listen(8468)
    peers = [(socket.gethostbyname(each), 8468) for each in nodes if each != socket.gethostname()]
    while True:
        await asyncio.sleep(1)
        if len(server.bootstrappable_neighbors()) < 2:
            await server.bootstrap(peers)
        key = f"key {random.randrange(10)}"
        if await server.set(key, "value") and await server.get(key) == "value":
            print("done")


asyncio.run(main(sys.argv[1].split(",")))

"""Uses all that the first runtime replaces: sockets, clocks, random numbers and the node's folder."""

import random
import sys
import time
from pathlib import Path

import trio


async def main(folder):
    out = trio.socket.socket(type=trio.socket.SOCK_DGRAM)
    while True:
        await trio.sleep(0.2)
        text = f"{random.random()} {time.time()} {time.monotonic()}"
        (folder / "last").write_text(text, encoding="utf-8")
        await out.sendto(text.encode(), ("c1", 9))


trio.run(main, Path(sys.argv[1]))

"""The shorter ways through asyncio's loop do what asyncio's own code does, which a subclass of the loop still gets."""

import pytest
from helpers.programs import printed

ON_BOTH_LOOPS = """
class Own(asyncio.SelectorEventLoop):
    pass

def outcome(kind):
    with asyncio.Runner(loop_factory=kind) as runner:
        return runner.run(main())

usual, own = outcome(asyncio.SelectorEventLoop), outcome(Own)
print(usual == own, len(own))
"""


@pytest.mark.slow
def test_callbacks_timers_and_sockets_come_in_the_order_of_asyncio():
    main = """
import asyncio, contextvars, random, socket

async def main():
    loop, rng, seen, handles = asyncio.get_running_loop(), random.Random(1), [], []
    began, mark = loop.time(), contextvars.ContextVar("mark", default=None)
    pairs = [socket.socketpair(type=kind) for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM)]
    loop.set_exception_handler(lambda loop, context: seen.append(repr(context["exception"])))

    def write(end, number):
        loop.remove_writer(end)
        end.send(b"%d" % number)

    def act(number):
        seen.append((number, mark.get(), round(loop.time() - began, 4)))
        mark.set(number)
        for _ in range(2 if len(handles) < 1_500 else 0):
            delay = rng.choice([None, None, -1, 0, 0.001, 0.002, 5])
            new = act, len(handles)
            handles.append(loop.call_soon(*new) if delay is None else loop.call_later(delay, *new))
            if delay == 5 and number % 9:
                handles[-1].cancel()
        if number % 7 == 6:
            rng.choice(handles).cancel()
        if number % 5 == 0:
            loop.add_writer(end := rng.choice(pairs)[0], write, end, number)
        if number % 50 == 0:
            raise ValueError(number)

    for _, end in pairs:
        loop.add_reader(end, lambda end=end: seen.append(end.recv(3)))
    for number in range(9):
        loop.call_soon(act, number)
    await asyncio.sleep(60)
    return seen
"""
    (line,) = printed(main + ON_BOTH_LOOPS, steps="wait 121s")
    assert line.startswith("True")
    assert int(line.split()[1]) > 1_000


@pytest.mark.slow
def test_debug_mode_names_the_line_that_has_made_a_handle():
    server = """
    import asyncio
    async def main():
        loop = asyncio.get_running_loop()
        for handle in loop.call_soon(int), loop.call_later(1, int):
            print(repr(handle).endswith("server.py:5>"))
    asyncio.run(main(), debug=True)
    """
    assert printed(server) == ["True", "True"]


def test_a_closed_loop_takes_no_callback():
    server = """
    import asyncio
    loop = asyncio.new_event_loop()
    loop.close()
    for plan in lambda: loop.call_soon(int), lambda: loop.call_at(1, int):
        try:
            plan()
        except RuntimeError as error:
            print(error)
    """
    assert printed(server) == ["Event loop is closed"] * 2

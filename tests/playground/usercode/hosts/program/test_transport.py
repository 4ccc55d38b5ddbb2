"""Connections deliver every byte once and in order, whatever the links do to their packets."""

from __future__ import annotations

import errno
from collections import deque
from random import Random

from hypothesis import given, settings
from hypothesis import strategies as st

from nodes.random_streams import RandomStream
from playground.usercode.hosts.program.transport import BUFFER, GIVE_UP, LARGEST, Endpoint, Transport

STEP = 50_000


class Pair:
    """`a` connects to `b`. Each packet is lost with the probability `trouble`, and as often delayed or duplicated."""

    def __init__(self, seed: int = 0, trouble: float = 0.0) -> None:
        self.ends = {name: Transport(RandomStream(name)) for name in "ab"}
        self.backlog = self.ends["b"].backlogs[80] = deque()
        self.opener = self.ends["a"].connect(40_000, Endpoint("b", 80))
        self.rng, self.trouble, self.now = Random(seed), trouble, 0
        self.under_way, self.sent = [], []

    def step(self, times: int = 1) -> None:
        for _ in range(times):
            self.now += STEP
            packets, self.under_way = self.under_way, []
            for source, send in packets:
                if self.rng.random() < self.trouble:
                    self.under_way.append((source, send))
                if self.rng.random() >= self.trouble:
                    self.ends[send.target].receive(source, send.message, self.now)
            for name, end in self.ends.items():
                end.check_timeouts(self.now)
                self.under_way += [(name, each) for each in end.output(self.now)]
            self.sent += self.under_way


@settings(max_examples=60, derandomize=True)
@given(st.integers(), st.floats(0, 0.4), st.sampled_from([0, 1, LARGEST, 5_000, 3 * BUFFER]))
def test_a_stream_arrives_whole_and_both_ends_forget_it(seed: int, trouble: float, size: int) -> None:
    pair, content, read = Pair(seed, trouble), Random(seed).randbytes(size), bytearray()
    pair.opener.unsent += content
    pair.opener.is_ending = True
    while any(each.connections for each in pair.ends.values()):
        pair.step()
        assert pair.now < 10 * GIVE_UP
        if pair.backlog and pair.rng.random() < 0.2:
            read += pair.backlog[0].unread
            pair.backlog[0].unread.clear()
            pair.backlog[0].is_ending = pair.backlog[0].has_peer_ended
    assert (read, len(pair.backlog)) == (content, 1)


def test_a_sender_waits_for_a_slow_reader_however_long() -> None:
    pair = Pair()
    pair.opener.unsent += bytes(3 * BUFFER)
    pair.step(2 * GIVE_UP // STEP)
    assert (pair.opener.error, len(pair.backlog[0].unread) // BUFFER) == (0, 1)


def test_a_silent_peer_ends_in_a_timeout() -> None:
    pair = Pair(trouble=1.0)
    pair.step(2 * GIVE_UP // STEP)
    assert pair.opener.error == errno.ETIMEDOUT


def test_late_copies_do_not_deliver_a_request_to_the_next_life_again() -> None:
    pair = Pair()
    pair.opener.unsent += b"pay"
    pair.step(5)
    reborn = Transport(RandomStream("b again"))
    reborn.backlogs[80] = deque()
    for source, send in pair.sent:
        if source == "a":
            reborn.receive(source, send.message, 0)
            reborn.output(0)
    assert (pair.backlog[0].unread, list(reborn.backlogs[80])) == (b"pay", [])

"""When Linux sends a packet again, and how many it sends without an acknowledgement.

It notices a loss in three ways. A later packet is acknowledged (RACK, `tcp_recovery.c`). No acknowledgement comes, and
it probes once (`tcp_schedule_loss_probe`). Or the retransmission timeout runs out, which then doubles (`tcp_timer.c`).
"""

from __future__ import annotations

from collections.abc import Iterator

from algorithms.units import MS, SECOND
from nodes.agenda import Acknowledgement, Arrival

RTO_MIN = 200 * MS
RTO_MAX = 120 * SECOND
PROBE_MIN = 2 * MS
INITIAL_WINDOW = 10
CUBIC_BETA = 0.7
"""The share of the congestion window that is left after a loss."""


class Segment:
    """Messages that share one packet, and so one fate."""

    __slots__ = ("is_lost", "is_repeated", "order", "packets", "sent_at")

    def __init__(self, packets: list[Arrival], sent_at: int) -> None:
        self.packets = packets
        self.sent_at = sent_at
        self.is_repeated = False
        self.order = 0
        """The place of its latest transmission among all of the sender's."""
        self.is_lost = False
        """Whether the sender takes it for lost, and has not repeated it yet."""


def _start_of_round_trip(arrived: list[Segment], ack: Acknowledgement) -> int | None:
    """When the packet left that caused this acknowledgement; None if nobody can tell (`tcp_ack_update_rtt`).

    Any copy of a repeated segment may have caused it (Karn's rule). Then only a segment behind a gap can be timed, or
    else the timestamp that the receiver echoes.
    """
    sent_once = [segment for segment in arrived if not segment.is_repeated]
    is_ambiguous = any(segment.is_repeated and segment.packets[-1].sequence < ack.expected for segment in arrived)
    if is_ambiguous and ack.echo is not None:
        return next((segment.sent_at for segment in sent_once if segment.packets[-1].sequence > ack.expected), ack.echo)
    return sent_once[0].sent_at if sent_once else None


class Recovery:
    """The sender's side of one direction. A socket has it only while packets can get lost."""

    def __init__(self, round_trip: int) -> None:
        self._round_trip = round_trip
        self._variation = 0
        self.unacknowledged: list[Segment] = []
        self.timeouts = 0
        """How many have run out since the oldest segment was sent."""
        self.waits_since = 0
        """When the retransmission timer was last started."""
        self._sent_at = 0
        self._window = float(INITIAL_WINDOW)
        self._threshold = float(INITIAL_WINDOW)
        """Up to here the window grows by one with each acknowledged segment (slow start)."""
        self._transmissions = 0
        self._has_probed = False
        self._recovers_until = -1
        """After a loss: the last message that was sent by then. Losses up to there count as one."""
        self._is_fast_recovery = False
        """Whether it repairs a loss, and no timeout has run out meanwhile."""

    def adopt(self, packet: Arrival, now: int) -> None:
        """Take care of a lost packet, which may have left when nothing could get lost."""
        if any(packet in segment.packets for segment in self.unacknowledged):
            return
        self._add([packet], now)
        self.unacknowledged.sort(key=lambda segment: segment.packets[0].sequence)

    def _add(self, packets: list[Arrival], now: int) -> Segment:
        if not self.unacknowledged:
            self.waits_since = now
        self._sent_at = now
        self.unacknowledged.append(Segment(packets, now))
        return self.unacknowledged[-1]

    def sendable(self, unsent: list[Arrival], now: int, merges: bool) -> Iterator[Segment]:
        """What the window has room for, repeats first. With `merges`, all that is `unsent` leaves in one segment."""
        lost = [segment for segment in self.unacknowledged if segment.is_lost]
        room = int(self._window) - (len(self.unacknowledged) - len(lost))
        for _ in range(room):
            if lost:
                segment = lost.pop(0)
                if segment is self.unacknowledged[0]:
                    self.waits_since = now
                yield self._numbered(segment)
            elif unsent:
                yield self._next(unsent, now, merges)

    def _next(self, unsent: list[Arrival], now: int, merges: bool) -> Segment:
        count = len(unsent) if merges else 1
        segment = self._add(unsent[:count], now)
        del unsent[:count]
        return self._numbered(segment)

    def _numbered(self, segment: Segment) -> Segment:
        self._transmissions += 1
        segment.is_repeated = segment.is_lost or segment.order > 0
        segment.order = self._transmissions
        segment.is_lost = False
        return segment

    # ------------------------------------------------------------ acknowledgements

    def acknowledge(self, ack: Acknowledgement, now: int) -> None:
        """Forget the segments that have arrived. One that left before them is lost."""
        early = set(ack.early)
        arrived = [
            segment
            for segment in self.unacknowledged
            if all(packet.sequence < ack.expected or packet.sequence in early for packet in segment.packets)
        ]
        if not arrived:
            return
        if (sent_at := _start_of_round_trip(arrived, ack)) is not None:
            self._measure(now - sent_at)
        if arrived[0] is self.unacknowledged[0]:
            self.timeouts = 0
            self.waits_since = self._sent_at = now
            self._has_probed = False
        self._grow(len(arrived))
        if ack.expected > self._recovers_until >= 0:
            self._end_recovery()
        latest = max(segment.order for segment in arrived)
        left = [segment for segment in self.unacknowledged if segment not in arrived]
        if overtaken := [segment for segment in left if segment.order < latest]:
            self._take_for_lost(overtaken)
        self.unacknowledged = left
        if self._is_fast_recovery:  # A segment may leave for each that has arrived (RFC 6937).
            under_way = sum(not segment.is_lost for segment in left)
            self._window = min(under_way + len(arrived), max(self._threshold, under_way + 1))

    def _measure(self, sample: int) -> None:
        """RFC 6298. An acknowledgement that was delayed or lost makes the round trip seem longer."""
        self._variation += (abs(sample - self._round_trip) - self._variation) // 4
        self._round_trip += (sample - self._round_trip) // 8

    def _grow(self, segments: int) -> None:
        if self._window < self._threshold:
            self._window = min(self._window + segments, self._threshold)
        elif len(self.unacknowledged) >= int(self._window) and self._recovers_until < 0:
            self._window += segments / self._window  # Only a window that is used grows.

    def _end_recovery(self) -> None:
        if self._is_fast_recovery:
            self._window = self._threshold
        self._is_fast_recovery = False
        self._recovers_until = -1

    def _take_for_lost(self, segments: list[Segment]) -> None:
        for segment in segments:
            segment.is_lost = True
        if self._recovers_until < 0:
            self._is_fast_recovery = True
            self._recovers_until = self.unacknowledged[-1].packets[-1].sequence
            self._window = self._threshold = max(2, int(self._window * CUBIC_BETA))

    # ------------------------------------------------------------ the timer

    @property
    def may_probe(self) -> bool:
        return not self._has_probed and self._recovers_until < 0

    def due(self) -> int:
        """When to `probe` or to `time_out`, if no acknowledgement comes."""
        first = self._round_trip + max(RTO_MIN, 4 * self._variation)
        timeout = self.waits_since + min(first << self.timeouts, RTO_MAX)
        if not self.may_probe:
            return timeout
        # The receiver may be delaying the acknowledgement of a single packet.
        allowance = RTO_MIN if len(self.unacknowledged) == 1 else PROBE_MIN
        return min(timeout, self._sent_at + 2 * self._round_trip + allowance)

    def probe(self, unsent: list[Arrival], now: int, merges: bool) -> Segment:
        """One segment beyond the window, whose acknowledgement will show what is missing."""
        self._has_probed = True
        self.waits_since = now
        return self._next(unsent, now, merges) if unsent else self._numbered(self.unacknowledged[-1])

    def time_out(self) -> None:
        """Take everything for lost, and begin again with one segment."""
        self._take_for_lost(self.unacknowledged)
        self._is_fast_recovery = False
        self._window = 1
        self.timeouts += 1

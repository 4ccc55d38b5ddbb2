"""Record batches in Kafka's format (magic 2, KIP-98).

A consumer gets the bytes that the producer sent, compressed or not. Only the base offset and the leader epoch are
patched, which the CRC does not cover, and the time of the append if the topic asks for it. A batch is still read once,
because compaction, the checks and the screen need keys and values. It is written anew only after compaction, or if it
began inside the simulation.

`kio.records` is not used: it rounds timestamps to seconds and knows no compression.
"""

import hashlib
import struct
from collections.abc import Callable, Iterator
from io import BytesIO
from typing import Any, NamedTuple

import cramjam
import google_crc32c
import msgspec
from kio.serial.errors import SerialError
from kio.serial.readers import read_signed_varlong
from kio.serial.writers import write_signed_varlong
from kio.static.primitive import svarlong

from algorithms.broker.errors import Error
from algorithms.broker.records import ExternalBatch, KeyValue, RecordBatch, StampedBatch, Value
from algorithms.units import MS

PLACE = struct.Struct(">qii")
"""Base offset, the length of all that follows it, leader epoch."""
SEAL = struct.Struct(">bI")
"""Magic, and the CRC-32C of all that follows it."""
HEADER = struct.Struct(">hiqqqhii")
BEFORE_LENGTH = 12
BEFORE_HEADER = PLACE.size + SEAL.size
BEFORE_RECORDS = BEFORE_HEADER + HEADER.size
MAGIC = 2

# Bits of a batch's attributes.
COMPRESSION = 0x07
LOG_APPEND_TIME = 0x08
TRANSACTIONAL = 0x10
CONTROL = 0x20

XERIAL = b"\x82SNAPPY\0" + struct.pack(">ii", 1, 1)
"""Java frames Snappy's blocks in this way; librdkafka sends one bare block."""

MOST_INFLATED = 64 << 20
"""Bytes that may be allocated to decompress the batches of one request."""
MOST_RECORDS = 200_000
"""Records and their headers in one request."""
LATEST_TIME = (1 << 63) // MS - 1
"""The largest timestamp (ms) that fits 64 bits as microseconds."""
LONGEST_TEXT = 256
"""The most bytes of a key or value that stands for itself."""
PREVIEW = 24
"""The bytes of the beginning by which a longer one is shown."""


class BadBatch(Exception):
    """Raised for a batch that a broker would refuse, with `error`."""

    def __init__(self, error: Error = Error.INVALID_RECORD) -> None:
        self.error = error


class _Header(NamedTuple):
    attributes: int
    last_offset_delta: int
    base_timestamp: int
    max_timestamp: int
    producer_id: int
    producer_epoch: int
    base_sequence: int
    records: int


def summary(data: bytes | None) -> str | None:
    """A key or value for the simulation: itself if it is a short line of text, else its beginning and its hash."""
    if data is None:
        return None
    if len(data) <= LONGEST_TEXT:
        text = data.decode(errors="surrogateescape")
        if text.isprintable():
            return text
    beginning = "".join(chr(byte) if 32 <= byte < 127 else "." for byte in data[:PREVIEW])
    return f"{beginning}#{hashlib.sha256(data).hexdigest()[:16]}"


# ---------------------------------------------------------------- reading


def _unsnap(data: bytes, into: bytearray) -> int:
    if not data.startswith(XERIAL):
        return cramjam.snappy.decompress_raw_into(data, into)
    at = len(XERIAL)
    size = 0
    while at < len(data):
        start = at + 4
        at = start + int.from_bytes(data[at:start])
        if at > len(data):
            raise BadBatch
        size += cramjam.snappy.decompress_raw_into(data[start:at], memoryview(into)[size:])
    return size


CODECS: dict[int, Callable[[Any, Any], int]] = {
    1: cramjam.gzip.decompress_into,
    2: _unsnap,
    3: cramjam.lz4.decompress_into,
    4: cramjam.zstd.decompress_into,
}
TOO_SMALL = "whole buffer", "output buffer"
"""Only the words of cramjam's error tell a buffer that is too small from damaged data."""


class BatchReader:
    """Reads the batches of one request, which share its limits."""

    def __init__(self) -> None:
        self._bytes_left = MOST_INFLATED
        self._records_left = MOST_RECORDS
        self._data = b""
        self._at = 0

    def read(self, data: bytes, now: int) -> ExternalBatch:
        """The one batch that a producer sends for a partition; it arrives at `now` (us). Raises BadBatch."""
        header = _checked_header(data)
        try:
            records = tuple(record for record, _ in self.records(header, data))
        except (SerialError, ValueError, OverflowError) as error:
            raise BadBatch from error
        return ExternalBatch(
            records,
            producer_id=header.producer_id,
            producer_epoch=header.producer_epoch,
            base_sequence=header.base_sequence,
            is_transactional=bool(header.attributes & TRANSACTIONAL),
            data=data,
            count=len(records),
            received_at=now,
        )

    def records(self, header: _Header, data: bytes) -> Iterator[tuple[KeyValue, bytes]]:
        """Each record of a batch, and its bytes."""
        self._data = self._inflated(header.attributes & COMPRESSION, data[BEFORE_RECORDS:])
        self._at = 0
        for delta in self._counted(header.records):
            start = self._at
            length = self._number()
            end = self._at + length
            self._number()  # The attributes, which are 0.
            timestamp = header.base_timestamp + self._number()
            offset_delta = self._number()
            key = self._bytes()
            value = self._bytes()
            for _ in self._counted(self._number()):
                self._skip_header()
            if self._at != end or offset_delta != delta:
                raise BadBatch
            if abs(timestamp) > LATEST_TIME:
                raise BadBatch(Error.INVALID_TIMESTAMP)
            yield KeyValue(summary(key), summary(value), timestamp * MS), self._data[start:end]
        if self._at != len(self._data):
            raise BadBatch

    def _inflated(self, codec: int, data: bytes) -> bytes:
        """The size is not known beforehand, and must not be the client's choice: so ever larger buffers are tried."""
        if not codec:
            return data
        size = 4 * len(data) + 4096
        while codec in CODECS and self._bytes_left:
            buffer = bytearray(min(size, self._bytes_left))
            self._bytes_left -= len(buffer)
            try:
                return bytes(buffer[: CODECS[codec](data, buffer)])
            except cramjam.DecompressionError as error:
                if not any(words in str(error) for words in TOO_SMALL):
                    break
                size *= 4
        raise BadBatch

    def _counted(self, count: int) -> range:
        if count < 0:
            raise BadBatch
        if count > self._records_left:
            raise BadBatch(Error.MESSAGE_TOO_LARGE)
        self._records_left -= count
        return range(count)

    def _number(self) -> int:
        value, size = read_signed_varlong(self._data, self._at)
        self._at += size
        return value

    def _bytes(self) -> bytes | None:
        size = self._number()
        if size == -1:
            return None
        if not 0 <= size <= len(self._data) - self._at:
            raise BadBatch
        self._at += size
        return self._data[self._at - size : self._at]

    def _skip_header(self) -> None:
        """Consumers stop for good at a header whose name is not text."""
        name = self._bytes()
        _ = self._bytes()
        if name is None:
            raise BadBatch
        name.decode()


def sequence_of(data: bytes) -> tuple[int, int, int] | None:
    """Producer id, epoch and first sequence number of a batch that may be invalid; None without idempotence."""
    header = _Header(*HEADER.unpack_from(data, BEFORE_HEADER)) if len(data) >= BEFORE_RECORDS else None
    if header is None or header.producer_id < 0:
        return None
    return header.producer_id, header.producer_epoch, header.base_sequence


def _checked_header(data: bytes) -> _Header:
    if len(data) < BEFORE_RECORDS:
        raise BadBatch  # Kafka finds no batch in bytes that end too early.
    size = BEFORE_LENGTH + PLACE.unpack_from(data)[1]
    (magic, crc) = SEAL.unpack_from(data, PLACE.size)
    if magic != MAGIC or size != len(data):
        raise BadBatch
    if crc != _crc(data[BEFORE_HEADER:]):
        raise BadBatch(Error.CORRUPT_MESSAGE)
    header = _Header(*HEADER.unpack_from(data, BEFORE_HEADER))
    if header.attributes & CONTROL or not 0 < header.records == header.last_offset_delta + 1:
        raise BadBatch
    if header.producer_id >= 0 and min(header.producer_epoch, header.base_sequence) < 0:
        raise BadBatch
    return header


def _crc(data: bytes) -> int:
    return int(google_crc32c.value(data))


# ---------------------------------------------------------------- writing


def write_batch(batch: RecordBatch) -> bytes:
    """A batch of a log as a consumer gets it."""
    if not isinstance(batch, ExternalBatch):
        rest = _simulated(batch)
    elif len(batch.records) < batch.count:
        rest = _compacted(batch)
    elif isinstance(batch, StampedBatch):
        rest = _sealed(_stored_header(batch), [batch.data[BEFORE_RECORDS:]])
    else:
        rest = batch.data[PLACE.size :]
    return PLACE.pack(batch.base_offset, PLACE.size + len(rest) - BEFORE_LENGTH, batch.partition_leader_epoch) + rest


def _sealed(header: _Header, records: list[bytes]) -> bytes:
    data = HEADER.pack(*header) + b"".join(records)
    return SEAL.pack(MAGIC, _crc(data)) + data


def _stored_header(batch: ExternalBatch) -> _Header:
    """The time of the append stands in the header only, and counts for all records."""
    header = _Header(*HEADER.unpack_from(batch.data, BEFORE_HEADER))
    if not isinstance(batch, StampedBatch):
        return header
    return header._replace(attributes=header.attributes | LOG_APPEND_TIME, max_timestamp=batch.log_append_time // MS)


def _compacted(batch: ExternalBatch) -> bytes:
    """The records that are left, each byte for byte, without compression."""
    header = _stored_header(batch)
    records = [data for _, data in BatchReader().records(header, batch.data)]
    kept = [records[delta] for delta in batch.offset_deltas]
    return _sealed(header._replace(attributes=header.attributes & ~COMPRESSION, records=len(kept)), kept)


def _simulated(batch: RecordBatch) -> bytes:
    """A transaction marker, or the records of a simulated client or a coordinator."""
    times = [max(0, record.timestamp // MS) for record in batch.records]
    first = min(times, default=-1)
    last = max(times, default=-1)
    if batch.control:
        key = struct.pack(">hh", 0, batch.control == "COMMIT")
        value = struct.pack(">hi", 0, batch.coordinator_epoch)
        records = [_record(0, 0, key, value)]
    else:
        records = [
            _record(time - first, offset - batch.base_offset, _as_bytes(each.key), _as_bytes(each.value))
            for time, offset, each in zip(times, batch.offsets(), batch.records, strict=True)
        ]
    attributes = (TRANSACTIONAL if batch.is_transactional else 0) | (CONTROL if batch.control else 0)
    producer = batch.producer_id, batch.producer_epoch, -1 if batch.control else batch.base_sequence
    header = _Header(attributes, batch.last_offset - batch.base_offset, first, last, *producer, len(records))
    return _sealed(header, records)


def _as_bytes(value: Value) -> bytes | None:
    """The values of the internal topics become JSON, so that people can read them."""
    if value is None:
        return None
    return value.encode() if isinstance(value, str) else msgspec.json.encode(value)


def _record(time_delta: int, offset_delta: int, key: bytes | None, value: bytes | None) -> bytes:
    """A record without attributes or headers."""
    return _sized(b"\0" + _varint(time_delta) + _varint(offset_delta) + _sized(key) + _sized(value) + b"\0")


def _sized(data: bytes | None) -> bytes:
    return _varint(-1) if data is None else _varint(len(data)) + data


def _varint(number: int) -> bytes:
    buffer = BytesIO()
    write_signed_varlong(buffer, svarlong(number))
    return buffer.getvalue()

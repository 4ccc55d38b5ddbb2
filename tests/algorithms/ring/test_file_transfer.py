"""Files as chunks and a manifest, which is written last and read first."""

from __future__ import annotations

from helpers.ring.client_talk import ask, client, fire, has_ended, outcome, reply
from helpers.ring.server_talk import notes, sent
from helpers.ring.values import written

from algorithms.machine import Effect, Failed, Ok, Unknown
from algorithms.ring.client import RingClient
from algorithms.ring.commands import FileFound, GetFile, PutFile, Quorum
from algorithms.ring.messages import ReadRequest, WriteRequest
from algorithms.ring.versions import NOTHING, Chunk, Manifest, join

CHUNKS = tuple(Chunk(letter * 64, 10) for letter in "abcde")
FILE = Manifest(50, "f" * 64, CHUNKS)
EMPTY = Manifest(0, "e" * 64, ())
KEYS = tuple(f"file/report/{number:06d}" for number in range(5))
WIDE = Quorum(3, 2, 3)


def keys(effects: list[Effect]) -> list[str]:
    """The keys that are written or read."""
    return [request.key for _, request in [*sent(effects, WriteRequest), *sent(effects, ReadRequest)]]


def putting(manifest: Manifest = FILE, at_once: int = 2) -> tuple[RingClient, list[Effect]]:
    machine = client(chunks_at_once=at_once)
    return machine, ask(machine, PutFile("report", manifest, WIDE))


def getting(at_once: int = 2) -> tuple[RingClient, list[Effect]]:
    machine = client(chunks_at_once=at_once)
    return machine, ask(machine, GetFile("report", WIDE))


def found(machine: RingClient, sequence: int, value: Chunk | Manifest) -> list[Effect]:
    return reply(machine, "n1", "ok", sequence, written(value))


# ---------------------------------------------------------------- put


def test_the_number_of_chunks_under_way_is_limited() -> None:
    machine, effects = putting()
    assert keys(effects) == [KEYS[0], KEYS[1]]
    assert keys(reply(machine, "n1", "ok", 2)) == [KEYS[2]]


def test_chunks_are_written_with_the_files_quorum() -> None:
    _, effects = putting()
    assert [(each.version.value, each.quorum) for _, each in sent(effects, WriteRequest)] == [
        (CHUNKS[0], WIDE),
        (CHUNKS[1], WIDE),
    ]


def test_the_manifest_is_written_after_all_chunks_and_completes_the_file() -> None:
    machine, _ = putting()
    for sequence in (1, 2, 3, 4):
        effects = reply(machine, "n1", "ok", sequence)
        assert "file/report" not in keys(effects)
    last = reply(machine, "n1", "ok", 5)
    ((_, request),) = sent(last, WriteRequest)
    assert (request.key, request.version.value) == ("file/report", FILE)
    assert not has_ended(last)
    assert outcome(reply(machine, "n1", "ok", 6)) == Ok("report")


def test_the_manifest_of_a_small_file_waits_for_its_chunks_too() -> None:
    machine, effects = putting(Manifest(20, "f" * 64, CHUNKS[:2]), at_once=4)
    assert keys(effects) == [KEYS[0], KEYS[1]]
    assert keys(reply(machine, "n1", "ok", 1)) == []
    assert keys(reply(machine, "n1", "ok", 2)) == ["file/report"]


def test_an_empty_file_is_a_manifest() -> None:
    machine, effects = putting(EMPTY)
    assert keys(effects) == ["file/report"]
    assert outcome(reply(machine, "n1", "ok", 1)) == Ok("report")


def test_a_chunk_is_retried_like_any_write() -> None:
    machine, _ = putting()
    assert keys(fire(machine, "try 1")) == [KEYS[0]]


def test_after_a_refused_chunk_no_other_is_sent() -> None:
    machine, _ = putting()
    assert keys(reply(machine, "n1", "refused", 1, reason="W is 3, but N is only 2")) == []
    assert outcome(reply(machine, "n1", "refused", 2, reason="W is 3, but N is only 2")) == Failed(
        "W is 3, but N is only 2"
    )


def test_a_failed_transfer_waits_for_the_requests_under_way() -> None:
    machine, _ = putting()
    assert not has_ended(reply(machine, "n1", "refused", 1, reason="W is 3, but N is only 2"))


def test_a_partly_written_file_has_not_simply_failed() -> None:
    """The chunks stay, and may have replaced those of an older file of this name."""
    machine, _ = putting()
    reply(machine, "n1", "ok", 1)
    reply(machine, "n1", "refused", 2, reason="W is 3, but N is only 2")
    effects = reply(machine, "n1", "ok", 3)
    assert outcome(effects) == Unknown("2 of 5 chunks were written, the manifest was not: W is 3, but N is only 2")
    assert notes(effects)[0].startswith("cannot tell whether its upload of report took effect: 2 of 5")


def test_an_unknown_chunk_outweighs_a_failed_one() -> None:
    machine, _ = putting()
    reply(machine, "n1", "refused", 1, reason="W is 3, but N is only 2")
    assert isinstance(outcome(fire(machine, "deadline 2")), Unknown)


def test_an_unknown_manifest_is_reported_as_such() -> None:
    machine, _ = putting(Manifest(10, "f" * 64, CHUNKS[:1]))
    reply(machine, "n1", "ok", 1)
    result = outcome(fire(machine, "deadline 2"))
    assert isinstance(result, Unknown)
    assert result.reason.startswith("1 of 1 chunks were written, the manifest may have been: no answer from")


# ---------------------------------------------------------------- get


def test_the_manifest_is_read_first_and_alone() -> None:
    machine, effects = getting()
    assert keys(effects) == ["file/report"]
    assert keys(found(machine, 1, FILE)) == [KEYS[0], KEYS[1]]


def test_a_file_with_all_its_chunks_is_whole() -> None:
    machine, _ = getting()
    found(machine, 1, FILE)
    for number, chunk in enumerate(CHUNKS):
        effects = found(machine, number + 2, chunk)
    assert outcome(effects) == FileFound("report", FILE, CHUNKS)
    assert FileFound("report", FILE, CHUNKS).whole


def test_chunks_may_come_in_any_order() -> None:
    machine, _ = getting(5)
    found(machine, 1, FILE)
    for number in (3, 0, 4, 2, 1):
        effects = found(machine, number + 2, CHUNKS[number])
    assert outcome(effects) == FileFound("report", FILE, CHUNKS)


def test_an_empty_file_is_whole() -> None:
    machine, _ = getting()
    result = outcome(found(machine, 1, EMPTY))
    assert result == FileFound("report", EMPTY, ())
    assert isinstance(result, FileFound)
    assert result.whole


def test_a_wrong_chunk_counts_as_missing() -> None:
    machine, _ = getting(5)
    found(machine, 1, FILE)
    reply(machine, "n1", "ok", 2, NOTHING)
    found(machine, 3, CHUNKS[0])
    reply(machine, "n1", "refused", 4, reason="R is 3, but N is only 2")
    found(machine, 5, CHUNKS[3])
    result = outcome(found(machine, 6, CHUNKS[4]))
    assert result == FileFound("report", FILE, (None, None, None, CHUNKS[3], CHUNKS[4]))
    assert isinstance(result, FileFound)
    assert not result.whole


def test_among_siblings_the_manifest_chooses_the_chunk() -> None:
    machine, _ = getting()
    found(machine, 1, Manifest(10, "f" * 64, CHUNKS[:1]))
    both = join(written(CHUNKS[1], "c2.1"), written(CHUNKS[0], "c3.1"))
    result = outcome(reply(machine, "n1", "ok", 2, both))
    assert isinstance(result, FileFound)
    assert result.whole


def test_a_file_that_does_not_exist_fails_with_that_reason() -> None:
    machine, _ = getting()
    assert outcome(reply(machine, "n1", "ok", 1, NOTHING)) == Failed("there is no file report")


def test_a_manifest_that_cannot_be_read_fails_the_transfer() -> None:
    machine, _ = getting()
    assert outcome(reply(machine, "n1", "refused", 1, reason="R is 3, but N is only 2")) == Failed(
        "R is 3, but N is only 2"
    )


def test_two_transfers_run_side_by_side() -> None:
    machine = client(chunks_at_once=1)
    ask(machine, PutFile("a", EMPTY), 7)
    ask(machine, PutFile("b", EMPTY), 8)
    assert outcome(reply(machine, "n1", "ok", 2)) == Ok("b")
    assert outcome(reply(machine, "n1", "ok", 1)) == Ok("a")


# ---------------------------------------------------------------- progress


def test_the_progress_of_a_read_tells_chunks_that_are_done_lost_and_asked_for() -> None:
    machine, _ = getting()
    transfer = machine.transfer_of("report", is_read=True)
    assert transfer.progress() == {}
    found(machine, 1, FILE)
    found(machine, 2, CHUNKS[0])
    reply(machine, "n1", "ok", 3)
    assert transfer.progress() == {0: "done", 1: "lost", 2: "asked", 3: "asked"}


def test_the_progress_of_a_write_tells_a_refused_chunk_as_lost() -> None:
    machine, _ = putting()
    reply(machine, "n1", "ok", 1)
    reply(machine, "n1", "refused", 2, reason="no")
    assert machine.transfer_of("report", is_read=False).progress() == {0: "done", 1: "lost", 2: "asked"}


def test_a_transfer_is_found_by_its_file_and_its_direction_while_it_is_under_way() -> None:
    machine, _ = putting(EMPTY)
    assert machine.transfer_of("report", is_read=True) is None
    assert machine.transfer_of("other", is_read=False) is None
    assert machine.transfer_of("report", is_read=False).command.manifest == EMPTY
    reply(machine, "n1", "ok", 1)
    assert machine.transfer_of("report", is_read=False) is None


def test_of_two_refusals_the_first_is_reported() -> None:
    machine, _ = putting()
    reply(machine, "n1", "refused", 1, reason="first")
    assert outcome(reply(machine, "n1", "refused", 2, reason="second")) == Failed("first")


def test_a_manifest_that_was_refused_or_never_sent_was_not_written() -> None:
    refused, _ = putting(Manifest(10, "f", CHUNKS[:1]))
    reply(refused, "n1", "ok", 1)
    assert "the manifest was not:" in outcome(reply(refused, "n1", "refused", 2, reason="no")).reason
    never_sent, _ = putting(Manifest(20, "f", CHUNKS[:2]))
    reply(never_sent, "n1", "ok", 1)
    assert "1 of 2 chunks were written, the manifest was not:" in outcome(fire(never_sent, "deadline 2")).reason

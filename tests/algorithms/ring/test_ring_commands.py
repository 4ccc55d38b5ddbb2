"""What the commands, results and messages of a ring say about themselves."""

from __future__ import annotations

import pytest
from helpers.ring.values import written

from algorithms.ring import rules
from algorithms.ring.client import describe_command
from algorithms.ring.commands import (
    AddNode,
    Delete,
    Found,
    GetFile,
    PutFile,
    Quorum,
    Read,
    RemoveNode,
    SetWeight,
    Write,
    chunk_key,
    file_name,
    manifest_key,
)
from algorithms.ring.messages import Fetched, FetchKeys, KeysFetched, RingResponse, Store, WriteRequest
from algorithms.ring.versions import NOTHING, Chunk, Manifest, join

CHUNK = Chunk("0123456789abcdef", 1_000)
MANIFEST = Manifest(2_000, "f", (CHUNK, CHUNK))


def test_a_read_has_a_single_value_unless_there_are_siblings():
    assert [Found().value, Found((0,)).value] == [None, 0]
    with pytest.raises(ValueError, match="siblings"):
        _ = Found((0, 1)).value


@pytest.mark.parametrize("name", ["a", "a/000000", "a%2F000000", "%25", "file/a"])
def test_the_key_of_a_manifest_gives_the_name_back_and_is_no_chunk_of_another_file(name):
    assert file_name(manifest_key(name)) == name
    assert manifest_key(name) != chunk_key("a", 0)


@pytest.mark.parametrize(
    ("command", "told"),
    [
        (Read("x", Quorum(3, 1, 2)), rules.GET.words(key="x", flags=" --n 3 --r 1 --w 2")),
        (Write("x", 5), rules.PUT.words(key="x", value="5", flags="")),
        (Write("x", CHUNK), rules.PUT.words(key="x", value="<1000 bytes 01234567>", flags="")),
        (Write("x", MANIFEST), rules.PUT.words(key="x", value="<file of 2000 bytes in 2 chunks>", flags="")),
        (Delete("x", Quorum(w=1)), rules.DELETE.words(key="x", flags=" --w 1")),
        (AddNode("n6"), rules.ADD_NODE.words(peer="n6")),
        (RemoveNode("n6"), rules.REMOVE_NODE.words(peer="n6")),
        (SetWeight("n6", 2), rules.SET_WEIGHT.words(peer="n6", weight=2)),
        (PutFile("a", MANIFEST), rules.PUT_FILE.words(file="a")),
        (GetFile("a"), rules.GET_FILE.words(file="a")),
    ],
)
def test_notes_name_a_command_as_it_is_typed(command, told):
    assert describe_command(command) == told


@pytest.mark.parametrize(("value", "size"), [(CHUNK, 1_000), ("text", 0), (MANIFEST, 0)])
def test_a_message_weighs_as_much_more_as_the_chunks_that_it_names(value, size):
    one = written(value)
    both = join(one, written(value, "c2.1"))
    messages = (
        WriteRequest("c1.1", 1, "x", one.siblings[0], one.clock, Quorum()),
        RingResponse("c1.1", 1, "ok", both, "", ()),
        Store(1, 1, "x", both),
        Fetched(1, "x", both),
        FetchKeys(1, 1, 1, (), ("x", "y"), (one, both)),
        KeysFetched(1, 1, ("x", "y"), (one, both)),
    )
    assert [each.payload for each in messages] == [copies * size for copies in (1, 2, 2, 2, 3, 3)]


@pytest.mark.parametrize("name", ["UnavailableException", "ReadTimeoutException", "WriteTimeoutException"])
def test_only_cassandras_errors_have_a_name(name):
    assert RingResponse("c1.1", 1, "refused", NOTHING, f"{name}: why", ()).error == name
    assert RingResponse("c1.1", 1, "refused", NOTHING, f"no {name}: why", ()).error == ""

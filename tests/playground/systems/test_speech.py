"""Every message of a built-in system has a phrase, which says what the message means and nothing more."""

import inspect
import re
from importlib import import_module
from pathlib import Path
from random import Random

import msgspec.inspect as schema
import pytest
from msgspec.structs import replace

import algorithms
from algorithms.ballots import Ballot
from algorithms.broker import messages as kafka
from algorithms.broker.errors import Error
from algorithms.broker.messages.data import FetchedPartition
from algorithms.broker.topics import TopicPartition
from algorithms.keeper.zab import messages as zab
from algorithms.machine import Received, Record, Send
from algorithms.maelstrom.protocol import Message
from algorithms.raft import messages as raft
from algorithms.replicated.messages import NoOp
from algorithms.ring import messages as ring
from algorithms.synod import messages as synod
from nodes.observation import Turn
from playground.experiments.sweeps.unmeasured import without_unused_meters
from playground.model.catalogue import BUILT_IN, HOSTS
from playground.runner.run import Run
from playground.scripts.files.scenario import load
from playground.system_api.registry import system_of
from playground.system_api.speech import LONGEST_DETAILS, LONGEST_PHRASE, Speech
from playground.usercode.hosts.program.packets import Data

KINDS = (*BUILT_IN, *HOSTS)
NEVER_EMPTY = {kafka.MetadataQuorum, zab.Forwarded}
"""Envelopes, whose content speaks."""
ORDERS = TopicPartition("orders", 0)


def with_subclasses(types):
    for each in types:
        if each.__module__.startswith(("algorithms.", "playground.")):
            yield each
            yield from with_subclasses(each.__subclasses__())


def sent_in(package):
    """The records that the package's code makes in a call that sends."""
    root = Path(algorithms.__file__).parent
    for path in (root / package).rglob("*.py"):
        module = import_module(".".join(path.relative_to(root.parent).with_suffix("").parts).removesuffix(".__init__"))
        for name in re.findall(
            r"\b(?:Send|send\w*|_outbox\.broadcast)\([^()]*?\b([A-Z]\w+)\(", path.read_text(encoding="utf-8")
        ):
            found = getattr(module, name, None)
            if inspect.isclass(found) and issubclass(found, Record):
                yield found


@pytest.mark.parametrize("kind", KINDS)
def test_every_type_of_message_has_a_phrase(kind):
    system = system_of(kind)
    types = {*with_subclasses(system.messaging.types), *sent_in(kind)}
    assert types - NEVER_EMPTY - set(system.speech.sayings) == set()


def drawn(shape, random):
    """Any value of a type, with texts that would harm a terminal or a template."""
    match shape:
        case schema.StructType():
            return shape.cls(**{each.name: drawn(each.type, random) for each in shape.fields})
        case schema.UnionType():
            return drawn(random.choice(shape.types), random)
        case schema.VarTupleType():
            return tuple(drawn(shape.item_type, random) for _ in range(random.randrange(3)))
        case schema.TupleType():
            return tuple(drawn(each, random) for each in shape.item_types)
        case schema.LiteralType():
            return random.choice(shape.values)
        case schema.EnumType():  # The first member of an enum of errors is success.
            members = list(shape.cls)
            return random.choice([members[0], members[0], random.choice(members)])
    plain = {
        schema.StrType: ["", "ok", "{x}\x1b[2J\n" * 40],
        schema.BytesType: [b"", b"-\xff\x1b\r\n"],
        schema.BoolType: [False, True],
        schema.NoneType: [None],
    }
    return random.choice(plain.get(type(shape), [-1, 0, 1, 7]))


def assert_bounded_lines(speech, message):
    for text, longest in ((speech.phrase(message), LONGEST_PHRASE), (speech.details(message), LONGEST_DETAILS)):
        assert text.isprintable()
        assert 0 < len(text) <= longest
    assert speech.short(message).isprintable()


@pytest.mark.parametrize("kind", [each for each in KINDS if each != "maelstrom"])
def test_any_fields_give_one_bounded_line(kind):
    speech = system_of(kind).speech
    random = Random(1)
    for shape in map(schema.type_info, speech.sayings):
        for _ in range(25):
            message = drawn(shape, random)
            assert_bounded_lines(speech, message)
            flags = (speech.is_answer(message), speech.expects_answer(message), speech.is_routine(message))
            assert set(map(type, flags)) == {bool}


class Turns(list):
    def __call__(self, observation):
        if type(observation) is Turn:
            self.append(observation)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name",
    [
        "raft-snapshot-laggard",
        "ring-join",
        "broker-transaction",
        "keeper-read-only",
        "paxos-snapshot-laggard",
        "paxos-value-adoption",
    ],
)
def test_in_a_run_all_messages_have_a_phrase_and_requests_are_answered(name):
    scenario = load(name)
    (kind,) = {each.kind for each in scenario.spec.services}
    system = system_of(kind)
    speech = system.speech
    turns = Turns()
    Run.of(replace(without_unused_meters(scenario), is_lean=True), observers=[turns]).play()
    waiting = {}
    asked, answered = set(), set()
    for turn in turns:
        if type(turn.event) is Received:
            content = system.messaging.payload(turn.event.message) or turn.event.message
            assert type(content) in speech.sayings
            if speech.expects_answer(content):
                asked.add(type(content))
                waiting.setdefault((turn.node, turn.event.source), []).append(type(content))
        for sent in turn.effects:
            if type(sent) is Send and speech.is_answer(sent.message) and waiting.get((turn.node, sent.target)):
                answered.add(waiting[turn.node, sent.target].pop())
    assert asked == answered != set()


def test_votes_and_pre_votes_and_their_refusals_all_differ():
    asked = [raft.RequestVote(2, "n1", 14, 1, pre_vote) for pre_vote in (False, True)]
    votes = [raft.RequestVoteResponse(2, granted, pre_vote) for granted in (False, True) for pre_vote in (False, True)]
    phrases = {system_of("raft").speech.phrase(each) for each in (*asked, *votes)}
    assert len(phrases) == 6
    assert all("term 2" in each and "n1" not in each for each in phrases)


@pytest.mark.parametrize(
    ("kind", "message", "phrase"),
    [
        ("raft", raft.AppendEntries(2, "n1", 14, 1, (raft.Entry(1, NoOp()),) * 3, 9, 1), "Store entries 15 to 17."),
        ("raft", raft.AppendEntriesResponse(3, False, 0, 0), "No: I am in term 3 already."),
        ("raft", raft.AppendEntriesResponse(3, False, 9, 1, 2, 5), "No: my entry 9 is from term 2."),
        ("synod", synod.Nack(Ballot(1, "n1"), Ballot(2, "n3")), "No: I promised ballot 2.n3."),
        (
            "broker",
            kafka.FetchResponse("n2.1", 1, partitions=(FetchedPartition(ORDERS, Error.NOT_LEADER_OR_FOLLOWER),)),
            "I do not lead orders/0.",
        ),
    ],
)
def test_news_has_the_value_that_decides_and_is_no_routine(kind, message, phrase):
    speech = system_of(kind).speech
    assert speech.phrase(message) == phrase
    assert not speech.is_routine(message)


def test_equal_replies_of_different_nodes_have_equal_phrases():
    speech = system_of("ring").speech
    assert speech.phrase(ring.Ack(1, "n1", 1, "", ())) == speech.phrase(ring.Ack(2, "n2", 1, "", ()))


def test_a_write_with_acks_0_expects_no_answer():
    writes = [kafka.ProduceRequest("c1.1", 1, acks, 0, "", ()) for acks in (0, 1, -1)]
    assert list(map(system_of("broker").speech.expects_answer, writes)) == [False, True, True]


def test_a_message_without_a_saying_shows_its_type_and_fields():
    vote = raft.RequestVoteResponse(2, True)
    assert Speech().phrase(vote) == Speech().details(vote) == "RequestVoteResponse: term 2, vote_granted true"
    assert (Speech().is_answer(vote), Speech().expects_answer(vote), Speech().is_routine(vote)) == (True, False, False)


def test_a_users_message_shows_its_type_and_fields_as_text():
    speech = system_of("maelstrom").speech
    reply = Message.of({"type": "read_ok", "in_reply_to": 4, "value": [1, 2]})
    assert speech.phrase(reply) == "read_ok: value [1, 2]"
    assert "in_reply_to 4" in speech.details(reply)
    assert speech.is_answer(reply)
    assert_bounded_lines(speech, Message.of({"type": "\x1b[2J", "\n": {"{x}": ["\u202e" * 9_000] * 9}}))
    assert system_of("program").speech.phrase(Data(1, 2, 3, data=b'{"type": "vote", "term": 2}')) == "vote(term=2)"

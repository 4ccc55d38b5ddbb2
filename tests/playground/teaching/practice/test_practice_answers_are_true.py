"""Each answer agrees with a second statement of its rule, written from the paper and sharing no code with the machines.

The second statements read a case's printed text and nothing else. So they also show that a case states all that its
answer depends on.
"""

import re
from collections import Counter
from itertools import combinations, cycle
from math import sqrt

import pytest
from helpers.practice import KINDS, case_of
from helpers.practice_shortcuts import SHORTCUTS, said
from helpers.tiers import cases

from algorithms.raft import commitment
from algorithms.raft.log import Log
from algorithms.synod.agents import Proposer
from playground.teaching.practice.text import question_text


def found(pattern, text):
    """The groups of the match, as numbers where they are. Line breaks count as spaces."""
    groups = re.search(pattern, " ".join(text.split())).groups()
    values = [int(each) if each.isdigit() else each for each in groups]
    return values if len(values) > 1 else values[0]


def rows(text):
    """By node: the rest of its line in the picture."""
    return dict(re.findall(r"(?m)^   ([nc]\d) +(.*)$", text))


# ---------------------------------------------------------------- Dynamo, sections 4.2, 4.3 and 4.5


def points(title, text):
    line = re.search(rf"(?m)^   {title}: (.*)", text)
    return {int(position): name for name, position in re.findall(r"(\w+) at (\d+)", line[1])} if line else {}


def preference_list(tokens, position, copies):
    nodes = []
    while len(nodes) < copies:
        position = (position + 1) % 100
        if position in tokens and tokens[position] not in nodes:
            nodes.append(tokens[position])
    return set(nodes)


def ring_replicas(text):
    (position,) = points("Keys", text)
    return said(preference_list(points("Tokens", text), position, found(r"N=(\d)", text)))


def ring_moves(text):
    before, copies = points("Tokens", text), found(r"N=(\d)", text)
    node, change = found(r"(n\d) (joins|leaves)", text)
    after = before | points("New tokens", text)
    if change == "leaves":
        after = {position: name for position, name in before.items() if name != node}
    keys = points("Keys", text).items()
    return said(key for at, key in keys if preference_list(after, at, copies) - preference_list(before, at, copies))


def ring_read(text):
    n, w, r = found(r"N=(\d), W=(\d), R=(\d)", text)
    replicas = [row.split()[1] == "yes" for row in rows(text).values() if row.startswith("yes")]
    assert len(replicas) == n
    assert (sum(replicas) + text.count("as a hint") >= w) == ("was acknowledged" in " ".join(text.split()))
    return "yes" if any(not any(first) for first in combinations(replicas, r)) else "no"


# ---------------------------------------------------------------- Raft, Figure 2


def raft_logs(text):
    logs = {name: [*map(int, re.match(r"[\d ]*", row)[0].split())] for name, row in rows(text).items()}
    for one, other in combinations(logs.values(), 2):
        agreeing = [mine == theirs for mine, theirs in zip(one, other, strict=False)]
        assert agreeing == sorted(agreeing, reverse=True), "Log Matching"
    assert all(log == sorted(log) for log in logs.values())
    return logs


def is_at_least_as_up_to_date(log, other):
    return log[-1] > other[-1] if log[-1] != other[-1] else len(log) >= len(other)


def raft_vote(text):
    candidate, term, voter = found(r"(n\d)'s RequestVote for term (\d) reaches (n\d)", text)
    logs, standing = raft_logs(text), rows(text)[voter]
    current_term = found(r"in term (\d)", standing)
    is_free = term > current_term or "has not voted" in standing or f"voted for {candidate}" in standing
    is_granted = term >= current_term and is_free and is_at_least_as_up_to_date(logs[candidate], logs[voter])
    return "yes" if is_granted else "no"


def raft_winners(text):
    up = {name: log for name, log in raft_logs(text).items() if "down" not in rows(text)[name]}
    return said(name for name in up if sum(is_at_least_as_up_to_date(up[name], log) for log in up.values()) > 5 / 2)


def raft_append(text):
    (log,) = raft_logs(text).values()
    term, prev_index, prev_term = found(r" term=(\d), prevLogIndex=(\d), prevLogTerm=(\d)", text)
    entries = [*map(int, re.findall(r"\d", str(found(r"entr(?:y|ies), of (?:the )?terms? (.*?)\.", text))))]
    if term < found(r"in term (\d)", text) or [0, *log][prev_index : prev_index + 1] != [prev_term]:
        return said(log)
    for index, entry in enumerate(entries, prev_index + 1):
        if len(log) >= index and log[index - 1] != entry:
            del log[index - 1 :]
        if len(log) < index:
            log.append(entry)
    return said(log)


def raft_commit(text):
    leader, commit_index = found(r"When (n\d) was elected, its commitIndex was (\d)", text)
    log, term = raft_logs(text)[leader], found(r"leader in term (\d)", text)
    match_indexes = [len(log), *map(int, re.findall(r"matchIndex (\d)", text))]
    for n in range(commit_index + 1, len(log) + 1):
        if sum(each >= n for each in match_indexes) > 5 / 2 and log[n - 1] == term:
            commit_index = n
    return str(commit_index)


# ---------------------------------------------------------------- Kafka


def partition(text):
    """The log end offsets, the leader and the ISR."""
    ends = {name: row.split().count("x") for name, row in rows(text).items()}
    (leader,) = (name for name, row in rows(text).items() if "leader" in row)
    return ends, leader, [name for name, row in rows(text).items() if "not in" not in row]


def broker_watermark(text):
    ends, _, isr = partition(text)
    assert len(isr) >= found(r"min.insync.replicas=(\d)", text)
    return str(min(ends[name] for name in isr))


def broker_write(text):
    ends, leader, isr = partition(text)
    least, unclean, acks = found(r"replicas=(\d), and unclean elections (on|off)\..* acks=(\w+)", text)
    is_appended = acks == 1 or len(isr) >= least
    ends[leader] += is_appended
    for name in re.findall(r"Only (n\d) fetches", " ".join(text.split())):
        ends[name] = ends[leader]
    is_acknowledged = is_appended and (acks == 1 or all(ends[name] == ends[leader] for name in isr))
    successors = set(isr) - {leader}
    if not successors and unclean == "on":
        successors = set(ends) - {leader}
    lost = range(min(ends[name] for name in successors), ends[leader])
    return f"{'yes' if is_acknowledged else 'no'} {said(lost)}"


def broker_assignment(text):
    members = rows(text)
    topics = {topic: int(count) for topic, count in re.findall(r"([AB]) has (\d)", " ".join(text.split()))}
    circle, owners = cycle(members), []
    for topic, count in topics.items():
        subscribers = [name for name in members if topic in members[name]]
        if "RangeAssignor" in text:
            for place, name in enumerate(subscribers):
                owners += [name] * (count // len(subscribers) + (place < count % len(subscribers)))
        else:
            owners += [next(name for name in circle if name in subscribers) for _ in range(count)]
    return said(owners)


# ---------------------------------------------------------------- Paxos Made Simple, section 2.2


def ballot(text):
    return tuple(found(r"(\d)\.n(\d)", text))


def paxos_acceptor(text):
    (state,) = rows(text).values()
    request, number = found(r"Now (\w+)\((\d\.n\d)", text)
    if request == "Accept":
        return "reject" if ballot(state) > ballot(number) else "accept"
    if ballot(number) > ballot(state):
        return "empty" if "nothing" in state else "value"
    return "reject"


def paxos_value(text):
    promises = [row for row in rows(text).values() if "has arrived" in row]
    assert len(promises) > 5 / 2
    proposals = [row for row in promises if "nothing" not in row]
    assert all(ballot(each) < ballot(found(r"promise for (\S+)", text)) for each in proposals)
    return max(proposals, key=ballot).split()[0] if proposals else found(r"proposes (\w+) if it is free", text)


# ---------------------------------------------------------------- the tests

SECOND_STATEMENTS = {
    statement.__name__.replace("_", "-"): statement
    for statement in (
        *(ring_replicas, ring_moves, ring_read),
        *(raft_vote, raft_winners, raft_append, raft_commit),
        *(broker_watermark, broker_write, broker_assignment),
        *(paxos_acceptor, paxos_value),
    )
}

CHOICES = {
    "ring-replicas": 10,  # Two or three of four or five nodes.
    "ring-moves": 20,
    "ring-read": 2,
    "raft-vote": 2,
    "raft-winners": 10,  # Three of five servers.
    "raft-append": 10,
    "raft-commit": 5,  # An index of a log of about this length.
    "broker-watermark": 6,
    "broker-write": 8,  # Yes or no, and up to three records at the end.
    "broker-assignment": 20,
    "paxos-acceptor": 7 / 3,  # Three options for three pitfalls, and two for four.
    "paxos-value": 3,
}
"""Among how many answers somebody chooses who knows their form, and guesses."""

CHEAP = ("ring-replicas", "ring-read", "broker-assignment")
SAMPLES = cases(
    quick=[(name, 200) for name in CHEAP],
    slow=[(name, 30) for name in KINDS if name not in CHEAP],
    long=[(name, 200) for name in KINDS if name not in CHEAP],
)


def disagreements(name, some_cases):
    return [case for case in some_cases if not case.answer.is_right(SECOND_STATEMENTS[name](question_text(case)))]


def test_there_are_twelve_kinds_and_each_has_a_second_statement():
    assert list(KINDS) == list(SECOND_STATEMENTS) == list(CHOICES) == list(SHORTCUTS)


@pytest.mark.parametrize(("name", "seeds"), SAMPLES)
def test_the_answer_follows_from_the_text_by_the_papers_rule_and_no_fixed_answer_beats_chance(name, seeds):
    sample = [case_of(name, seed) for seed in range(seeds)]
    assert [question_text(case) for case in disagreements(name, sample)] == []
    assert all(case.answer.is_right(case.answer.text) for case in sample)
    chance = 1 / CHOICES[name]
    best = max(Counter(case.answer.text for case in sample).values())
    assert best <= seeds * chance + 3 * sqrt(seeds * chance * (1 - chance))


@pytest.mark.parametrize(("name", "seeds"), SAMPLES)
def test_no_shortcut_does_much_better_than_a_coin(name, seeds):
    """Half a rule answers about half of the cases. The margin is for that, and for the size of the sample."""
    sample = [case_of(name, seed) for seed in range(seeds)]
    for title, shortcut in SHORTCUTS[name].items():
        right = sum(case.answer.is_right(shortcut(case)) for case in sample)
        assert right <= 0.6 * seeds + sqrt(seeds), title


def test_guessing_completes_a_streak_less_than_once_in_250_tries():
    assert [name for name, kind in KINDS.items() if CHOICES[name] ** kind.in_a_row < 250] == []


@pytest.mark.parametrize("name", ["ring-read", "raft-vote", "broker-write"])
def test_yes_is_right_for_exactly_half_of_the_pitfalls_and_each_comes_once_in_a_round(name):
    kind = KINDS[name]
    numbers = range(len(kind.pitfalls))
    assert sorted(kind.pitfall(1, number) for number in numbers) == sorted(kind.pitfalls)
    assert 2 * sum(kind.case(1, number).answer.text.startswith("yes") for number in numbers) == len(numbers)


@pytest.mark.parametrize(
    ("name", "pitfall", "owner", "member", "mistake"),
    [
        ("raft-vote", "longer but older", Log, "is_up_to_date", lambda log, index, term: index >= log.last_index),
        ("raft-commit", "its own term on a minority", commitment, "_may_commit", lambda state, index: True),
        ("paxos-value", "two values", Proposer, "choice", lambda proposer: proposer.wanted),
    ],
)
def test_a_machine_with_the_classic_mistake_gives_another_answer(monkeypatch, name, pitfall, owner, member, mistake):
    """So the answers are the machines', and a pitfall catches the mistake at which it aims."""
    monkeypatch.setattr(owner, member, mistake)
    assert disagreements(name, [KINDS[name].case(1, 0, pitfall)])

"""Questions on the log: what an AppendEntries does to it, and what a leader may commit (sections 5.3 and 5.4.2)."""

from collections.abc import Iterator

from algorithms.raft import rules
from algorithms.raft.messages import AppendEntries
from algorithms.raft.state import State
from algorithms.wording import join_with_and
from playground.systems.raft.practice.history import MAJORITY, PLAIN_RAFT, SERVERS, History
from playground.teaching.practice import Case, Digits, Draws, Kind, Number, Packet, among

# ---------------------------------------------------------------- AppendEntries

CHECK = "A follower takes entries only if it has one of prevLogTerm at prevLogIndex. If it refuses, it deletes nothing."
CONFLICT = "An entry that conflicts with a new one is deleted, with all that follow it. The new ones are then appended."

APPEND_RULES = {
    "another term before": (CHECK, rules.CONSISTENCY_CHECK),
    "a gap": (CHECK, rules.CONSISTENCY_CHECK),
    "stale term": ("A request from an older term is refused, even if its entries would fit.", rules.STALE_TERM),
    "late duplicate": (
        "A follower deletes entries only from a conflict on, so a late message does no harm.",
        rules.TRUNCATE,
    ),
    "the log shrinks": (CONFLICT, rules.TRUNCATE),
    "a tail is replaced": (CONFLICT, rules.TRUNCATE),
    "older entries replace newer": (CONFLICT, rules.TRUNCATE),
    "entries of older terms": (
        "Entries keep the terms in which they were created, whoever sends them.",
        rules.TRUNCATE,
    ),
}
"""By pitfall. The first four leave the log as it is."""


def _append(draws: Draws, pitfall: str) -> Case | None:
    history = History(draws, max_batch=draws.between(2, 3))
    history.diverge(draws.between(1, 3))
    leader = history.elect()
    history.write(leader, draws.between(1, 2))
    for packet in _arrivals(history, leader):
        if not history.is_small:
            return None
        if _append_pitfall(history.state(packet.target), packet) == pitfall:
            return _append_case(history, packet, pitfall)
    return None


def _arrivals(history: History, leader: str) -> Iterator[Packet]:
    """Each AppendEntries with entries that could arrive next, while the leader repairs the logs and is then deposed."""
    bench = history.bench
    sent: list[Packet] = []
    for follower in history.others(leader, 4, 4):
        while packet := next(filter(among((leader, follower)), bench.pending), None):
            if isinstance(packet.message, AppendEntries) and packet.message.entries:
                sent.append(packet)
                yield packet
            bench.deliver(packet)
    if history.state(leader).role != "leader":
        return
    history.write(leader, history.draws.between(1, 2))
    delayed = [packet for packet in bench.pending if isinstance(packet.message, AppendEntries)]
    candidate = history.draws.any(history.not_leading())
    history.campaign(candidate, history.others(candidate, 0, 1))
    yield from history.draws.shuffled((*sent, *delayed))


def _append_pitfall(follower: State, packet: Packet) -> str:
    message = packet.message
    assert isinstance(message, AppendEntries)
    own = [entry.term for entry in follower.log.entries]
    new = [entry.term for entry in message.entries]
    tail = own[message.prev_log_index :]
    fits = follower.log.term_at(message.prev_log_index) == message.prev_log_term
    if message.term < follower.current_term:
        return "stale term" if fits and not tail else ""
    if not fits:
        return "a gap" if message.prev_log_index > len(own) else "another term before"
    if not tail:
        return "entries of older terms" if new[0] < message.term else ""
    if tail[0] == new[0]:
        return "late duplicate" if len(tail) > len(new) and tail[: len(new)] == new else ""
    if tail[0] > new[0]:
        return "older entries replace newer"
    return "the log shrinks" if len(tail) > len(new) else "a tail is replaced"


def _append_case(history: History, packet: Packet, pitfall: str) -> Case:
    message = packet.message
    assert isinstance(message, AppendEntries)
    name = packet.target
    before = history.log(name)
    picture = history.picture({name: f"in term {history.state(name).current_term}"})
    history.bench.notes.clear()
    history.bench.deliver(packet)
    rule, cited = APPEND_RULES[pitfall]
    return Case(
        picture=picture,
        given=(
            f"{PLAIN_RAFT} An AppendEntries from {packet.source} reaches {name}, with term={message.term}, "
            f"prevLogIndex={message.prev_log_index}, prevLogTerm={message.prev_log_term} and {_entries(message)}. "
            "prevLogIndex and prevLogTerm name the entry before the new ones."
        ),
        question=f"What does {name}'s log hold afterwards?",
        answer=Digits("the term of each entry, from index 1 on", history.log(name), before),
        reason=_append_reason(history, name, message, before),
        rule=rule,
        source=cited.source,
    )


def _entries(message: AppendEntries) -> str:
    terms = [str(entry.term) for entry in message.entries]
    return (
        f"one entry, of term {terms[0]}"
        if len(terms) == 1
        else f"{len(terms)} entries, of the terms {join_with_and(terms)}"
    )


def _append_reason(history: History, name: str, message: AppendEntries, before: tuple[int, ...]) -> str:
    """A follower notes refusals and truncations. That it appends is too common for a note."""
    if refusal := history.bench.last_note(rules.STALE_TERM, rules.CONSISTENCY_CHECK, rules.ENTRIES_MISSING):
        return refusal.sentence
    if history.log(name) == before:
        return f"{name} has these entries already. Nothing conflicts, so it also keeps those that follow them."
    if truncation := history.bench.last_note(rules.TRUNCATE):
        return f"{truncation.sentence} It then appends what was sent."
    return f"{name} has term {message.prev_log_term} at index {message.prev_log_index}, so it appends what was sent."


APPEND = Kind(
    name="raft-append",
    title="Raft: the log after AppendEntries",
    pitfalls=tuple(APPEND_RULES),
    attempt=_append,
    in_a_row=5,
    lessons=("raft-log-replication", "raft-log-after-a-crash"),
)

# ---------------------------------------------------------------- committing

COMMIT_PITFALLS = (
    "an older term on a majority",
    "its own term on a minority",
    "older entries come along",
    "a bare majority",
    "a long log that differs",
)


def _commit(draws: Draws, pitfall: str) -> Case | None:
    history = History(draws, max_batch=1)  # So a follower can get an old entry without the new ones after it.
    history.diverge(draws.between(1, 2), most_entries=5)
    name = history.elect()
    leader = history.state(name)
    elected_with = leader.commit_index
    history.write(name, draws.between(1, 3))
    for follower in history.others(name, 2, 4):
        _replicate_up_to(history, name, follower, draws.between(elected_with + 1, leader.log.last_index))
    if leader.leading is None or not history.is_small:
        return None
    matches = leader.leading.match_indexes()
    on_majority = sorted(matches.values())[-MAJORITY]
    stored = sorted(_common_length(history.log(name), history.log(server)) for server in SERVERS)
    # If the logs showed more than the leader has heard, the picture and the numbers would suggest different answers.
    if stored[-MAJORITY] != on_majority or pitfall not in _commit_pitfalls(history, leader, matches, elected_with):
        return None
    remarks = {server: f"matchIndex {matches[server]}" for server in SERVERS}
    remarks[name] = f"leader in term {leader.current_term}"
    return Case(
        picture=history.picture(remarks),
        given=(
            f"{PLAIN_RAFT} When {name} was elected, its commitIndex was {elected_with}: the last index "
            "that it knew to be committed. Each follower has since confirmed its entries up to matchIndex."
        ),
        question=f"What is {name}'s commitIndex now?",
        answer=Number("an index", leader.commit_index, elected_with),
        reason=_commit_reason(history, leader, on_majority),
        rule=(
            "A leader counts copies, its own included, only for entries of its own term. "
            "Such an entry commits all before it."
        ),
        source=rules.LOST_COMMIT.source,
    )


def _replicate_up_to(history: History, leader: str, follower: str, index: int) -> None:
    """Deliver their messages in order, until the leader knows that the follower has this index."""
    reaches = among((leader, follower))

    def may_arrive(packet: Packet) -> bool:
        message = packet.message
        is_too_far = isinstance(message, AppendEntries) and message.prev_log_index + len(message.entries) > index
        is_repaired = _common_length(history.log(leader), history.log(follower)) >= index
        return reaches(packet) and not (is_too_far and is_repaired)

    history.bench.exchange(may_arrive)


def _common_length(one: tuple[int, ...], other: tuple[int, ...]) -> int:
    """Logs that agree in one entry agree in all before it (Log Matching)."""
    return sum(mine == theirs for mine, theirs in zip(one, other, strict=False))


def _commit_pitfalls(history: History, leader: State, matches: dict[str, int], elected_with: int) -> list[str]:
    *_, below, on_majority, above, last = sorted(matches.values())
    log = leader.log
    first_own = log.first_of_term_at(last)
    by_length = sorted(len(history.log(name)) for name in SERVERS)[-MAJORITY]
    is_old = elected_with < on_majority < first_own
    found = {
        "an older term on a majority": is_old and above < first_own,
        "its own term on a minority": is_old and above >= first_own,
        "older entries come along": elected_with + 1 < first_own <= on_majority < last,
        "a bare majority": first_own <= on_majority and below < on_majority,
        "a long log that differs": first_own <= on_majority < min(by_length, last),
    }
    return [pitfall for pitfall, applies in found.items() if applies]


def _commit_reason(history: History, leader: State, on_majority: int) -> str:
    term = leader.log.term_at(on_majority)
    if leader.commit_index < on_majority:
        return (
            f"A majority has index {on_majority}, but that entry is from term {term}, not {leader.current_term}, "
            f"so commitIndex stays {leader.commit_index}."
        )
    note = history.bench.last_note(rules.COMMIT)
    assert note is not None, "A leader notes what it commits."
    return f"{note.sentence} That entry is from its own term {term}."


COMMIT = Kind(
    name="raft-commit",
    title="Raft: what may the leader commit?",
    pitfalls=COMMIT_PITFALLS,
    attempt=_commit,
    in_a_row=5,
    lessons=("raft-log-replication", "raft-figure-8"),
)

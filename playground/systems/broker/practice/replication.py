"""Questions on one partition: where its high watermark is, and what becomes of a write when the leader fails."""

import re
from typing import NamedTuple

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.replication.produce import ALL
from algorithms.wording import join_with_and
from playground.systems.broker.practice.partition import Partition
from playground.teaching.practice import NONE, REJECT, Case, Draws, Kind, Number, no_answer, words_in, yes_or_no

SOURCE = "Kafka docs, Replication"
LESSONS = ("losing-data-on-purpose",)

# ---------------------------------------------------------------- the high watermark


class _Followers(NamedTuple):
    in_sync: int
    out_of_sync: int
    min_in_sync: int


WATERMARK_PITFALLS = {
    "a majority has more": _Followers(in_sync=2, out_of_sync=0, min_in_sync=1),
    "min.insync.replicas have more": _Followers(in_sync=3, out_of_sync=0, min_in_sync=2),
    "the slowest is out of sync": _Followers(in_sync=2, out_of_sync=1, min_in_sync=2),
    "a minority is in sync": _Followers(in_sync=1, out_of_sync=2, min_in_sync=2),
    "the leader is alone": _Followers(in_sync=0, out_of_sync=2, min_in_sync=1),
}
"""The ISR is never below min.insync.replicas. What the high watermark does then depends on Kafka's version."""


def _watermark(draws: Draws, pitfall: str) -> Case:
    wanted = WATERMARK_PITFALLS[pitfall]
    partition = Partition(draws, 1 + wanted.in_sync + wanted.out_of_sync, wanted.min_in_sync)
    followers = draws.shuffled(partition.followers)
    shortest = draws.between(2, 9)
    in_sync = {name: shortest + draws.between(1, 2) for name in followers[: wanted.in_sync]}
    end = shortest
    if in_sync:
        in_sync[followers[0]] = shortest
        end = max(shortest + 1, *in_sync.values()) + draws.between(0, 1)
    out_of_sync = {name: draws.between(max(1, shortest - 4), shortest - 1) for name in followers[wanted.in_sync :]}
    partition.fill(end, in_sync, out_of_sync)
    watermark = partition.replica(partition.leader).high_watermark
    slowest = min(partition.in_sync, key=partition.end)
    return Case(
        picture=partition.picture(),
        given=(
            f"A Kafka partition with min.insync.replicas={wanted.min_in_sync}. The ISR are the in-sync replicas. "
            "From their fetches, the leader knows how much each follower has. The high watermark is the first offset "
            "that consumers cannot read yet."
        ),
        question="Where is the leader's high watermark?",
        answer=Number("an offset", watermark),
        reason=(
            f"In the ISR, {slowest} has the shortest log. Its last offset is {watermark - 1}, "
            f"so {watermark} is the first that is not committed."
        ),
        rule="A record is committed when all of the ISR have it. Neither a majority nor min.insync.replicas is enough.",
        source=SOURCE,
    )


WATERMARK = Kind(
    name="broker-watermark",
    title="Broker: where is the high watermark?",
    pitfalls=tuple(WATERMARK_PITFALLS),
    attempt=_watermark,
    in_a_row=5,
    lessons=LESSONS,
)

# ---------------------------------------------------------------- a write, and the leader's failure


class WriteOutcome(NamedTuple):
    """The answer in two parts: whether a write is acknowledged, and the offsets that can be lost."""

    is_acknowledged: bool
    lost: tuple[int, ...]

    @property
    def form(self) -> str:
        return "yes or no, then the offsets or none"

    @property
    def text(self) -> str:
        return f"{'yes' if self.is_acknowledged else 'no'}, {join_with_and([*map(str, self.lost)]) or 'none'}"

    def is_right(self, typed: str) -> bool:
        """`5-7` and `5 to 7` are three offsets."""
        text = re.sub(r"(?<=[a-z])(?=[0-9])", " ", typed.lower())
        text = re.sub(r"\bno (offsets?|records?|loss)\b(?!\W*[0-9])", "none", text)
        words = words_in(text)
        first_part = yes_or_no(self.is_acknowledged, yes=("acknowledged", "acked"), no=("unacknowledged", *REJECT))
        said = first_part.meant(text)
        offsets = {int(word) for word in words if word.isdigit()}
        for first, last in re.findall(r"(?<![0-9])([0-9]{1,2})\s*(?:-|–|\.\.|to)\s*([0-9]{1,2})\b", typed.lower()):
            offsets.update(range(int(first), int(last) + 1))
        if said is None or bool(offsets) == any(word in NONE for word in words):
            raise no_answer(typed, 'both parts, as in "yes 4 5" or "no none"')
        return said == first_part.right and offsets == set(self.lost)


class _Write(NamedTuple):
    """Of the two followers, `in_sync` are in the ISR, and `catching_up` of those fetch the write."""

    acks: int
    min_in_sync: int
    in_sync: int
    catching_up: int
    is_unclean: bool
    rule: str


ONE = "With acks=1 the leader answers at once, and min.insync.replicas does not apply."
WHOLE_ISR = "acks=all waits for all of the ISR, however many that are."
REFUSAL = "With fewer than min.insync.replicas in the ISR, a write with acks=all is not even appended."
ELECTION = "Any live replica in the ISR may take over. An unclean election is held only if there is none."

WRITES = {
    "acks=1": _Write(1, 2, 2, 1, False, ONE),
    "acks=1 with a small ISR": _Write(1, 3, 1, 0, False, ONE),
    "a follower outside the ISR lacks it": _Write(ALL, 2, 1, 1, True, WHOLE_ISR),
    "the ISR is the leader alone": _Write(ALL, 1, 0, 0, True, WHOLE_ISR),
    "min.insync.replicas have it": _Write(ALL, 2, 2, 1, False, WHOLE_ISR),
    "min.insync.replicas is 1": _Write(ALL, 1, 1, 0, True, WHOLE_ISR),
    "the ISR is too small": _Write(ALL, 3, 1, 0, False, REFUSAL),
    "all of a small ISR would fetch it": _Write(ALL, 3, 1, 1, False, REFUSAL),
}
"""By pitfall. The first four are acknowledged."""


def _write(draws: Draws, pitfall: str) -> Case:
    write = WRITES[pitfall]
    partition = Partition(draws, 3, write.min_in_sync, write.is_unclean)
    leader = partition.leader
    # The controller elects the first follower that may lead. That one gets the shortest log, for the worst case.
    first, second = partition.followers
    end = draws.between(4, 9)
    # A refused write loses nothing itself. Unless a follower lags then, "no, none" would be the best guess.
    behind = end - draws.between(1 if write.rule == REFUSAL else 0, 2)
    if write.in_sync == 2:
        partition.fill(end, {first: behind, second: draws.between(behind, end)}, {})
        catching_up = (second,) * write.catching_up
    elif write.in_sync == 1:
        partition.fill(end, {first: behind}, {second: draws.between(1, behind - 1)})
        catching_up = (first,) * write.catching_up
    else:
        partition.fill(end, {}, {first: behind - 1, second: draws.between(behind - 1, end - 1)})
        catching_up = ()
    picture = partition.picture()
    error = partition.produce(write.acks, catching_up)
    answered = _what_the_producer_hears(partition, error, end)
    written = partition.end(leader)
    successor = partition.fail_over()
    lost = tuple(range(partition.end(successor), written))
    is_unclean = partition.bench.last_note(rules.ELECT_UNCLEAN) is not None
    election = "The ISR is then empty. An unclean election" if is_unclean else "An election from the ISR"
    fetches = f"Only {catching_up[0]} fetches again, and catches up." if catching_up else "No follower fetches again."
    return Case(
        picture=picture,
        given=(
            f"Kafka with min.insync.replicas={write.min_in_sync}, and unclean elections "
            f"{'on' if write.is_unclean else 'off'}. A producer sends one more record, with "
            f"acks={'all' if write.acks == ALL else 1}. {fetches} Then {leader} fails for good, before the "
            "in-sync replicas (ISR) change. A new leader is elected."
        ),
        question=f"Was the write acknowledged? And which offsets of {leader}'s log can be lost, acknowledged or not?",
        answer=WriteOutcome(error is Error.NONE, lost),
        reason=f"{answered} {election} can pick {successor}, whose last offset is {partition.end(successor) - 1}.",
        rule=f"{write.rule} {ELECTION}",
        source=SOURCE,
    )


def _what_the_producer_hears(partition: Partition, error: Error | None, offset: int) -> str:
    leader = partition.leader
    if error is None:
        lacking = [name for name in partition.in_sync if partition.end(name) <= offset]
        return f"{leader} appends offset {offset}, and waits for {join_with_and(lacking)}."
    if error is Error.NONE:
        return f"{leader} appends offset {offset}, and acknowledges it."
    return f"{leader} answers {error.name}."


WRITE = Kind(
    name="broker-write", title="Broker: acknowledged, or lost?", pitfalls=tuple(WRITES), attempt=_write, lessons=LESSONS
)

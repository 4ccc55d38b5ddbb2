"""Models of counters. An add that was acknowledged before a read began counts; one that overlaps the read, or whose
outcome is unknown, may count."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from fractions import Fraction
from itertools import accumulate
from math import inf

import msgspec

from algorithms.machine import counted
from playground.checks.drawing import Proof
from playground.checks.histories.history import Operation
from playground.checks.histories.reader import FINAL
from playground.checks.histories.values import plain
from playground.checks.history_result import HistoryResult, Terms, from_proofs
from playground.checks.model import end_of, exact, number, written
from playground.io import BadInput

SHOWN = 6
"""The most adds of each sort, certain and possible, in a proof."""
MOST_SUMS = 100_000
"""If the possible adds have more different sums, any value between the extremes is accepted."""
WIDEST = 10**7
"""Up to this range, the sums of whole numbers are the bits of one number, and there may be any number of them."""

Amount = int | Fraction


def _amount(add: Operation) -> Amount:
    return 1 if add.argument is None else exact(number(plain(add.argument), add))


def _running_sums(adds: list[Operation]) -> tuple[list[Amount], list[Amount]]:
    """For each prefix, the sum of the negative amounts and that of the positive ones."""
    amounts: list[Amount] = [0, *map(_amount, adds)]
    return list(accumulate(min(amount, 0) for amount in amounts)), list(
        accumulate(max(amount, 0) for amount in amounts)
    )


def _is_a_sum(wanted: Amount, adds: list[Operation]) -> bool:
    """Whether some of the adds come to this amount."""
    amounts = list(map(_amount, adds))
    if (
        all(amount.denominator == 1 for amount in (wanted, *amounts))
        and sum(max(amount, -amount) for amount in amounts) <= WIDEST
    ):
        bits = 1
        lowest = sum(min(amount, 0) for amount in amounts)
        for amount in amounts:
            bits |= bits << abs(int(amount))
        return wanted >= lowest and bool(bits >> int(wanted - lowest) & 1)
    sums: set[Amount] = {0}
    for amount in amounts:
        sums |= {subtotal + amount for subtotal in sums}
        if wanted in sums or len(sums) > MOST_SUMS:
            return True
    return wanted in sums


def _wrong_reads(
    operations: list[Operation], reads: Iterable[Operation], initial: Amount, is_final: bool
) -> Iterator[Proof]:
    begun = [operation for operation in operations if operation.f == "add" and operation.outcome != "fail"]
    ended = sorted((add for add in begun if add.outcome == "ok"), key=end_of)
    (may_fall, may_rise) = _running_sums(begun)
    (fallen, risen) = _running_sums(ended)
    for read in reads:
        value = 0 if read.result is None else exact(number(plain(read.result), read))
        certain = bisect_left(ended, read.began, key=end_of)
        possible = bisect_left(begun, end_of(read), key=lambda add: add.began)
        low = initial + risen[certain] + may_fall[possible]
        high = initial + fallen[certain] + may_rise[possible]
        total = initial + risen[certain] + fallen[certain]
        if not low <= value <= high:
            what = f"the counter was {written(low) if low == high else f'between {written(low)} and {written(high)}'}"
        elif is_final and not _is_a_sum(value - total, [add for add in begun[:possible] if end_of(add) > read.began]):
            what = "no combination of the adds produces that value"
        else:
            continue
        adds = ended[max(0, certain - SHOWN) : certain] + begun[max(0, possible - SHOWN) : possible]
        proof = Proof.of("wrong-count", f"a read returned {written(value)}, but {what}", read, *adds)
        others = f"{possible - certain:,} more may have taken effect"
        reason = f"{counted(certain, 'add')} had brought it to {written(total)}, and {others}."
        excerpt = " Only the latest are shown." if len(proof.operations) <= possible else ""
        yield msgspec.structs.replace(proof, reasons=(reason + excerpt,))


def check_counter(operations: list[Operation], terms: Terms, eventual: bool = False) -> HistoryResult:
    """Jepsen's counter: every read is within the bounds of its time. With `eventual`, Maelstrom's pn-counter: the final
    reads have a possible sum. They are those that say so, or else the one that began last."""
    initial = 0 if terms.initial is msgspec.UNSET else terms.initial
    if not isinstance(initial, int | float) or abs(initial) == inf:
        raise BadInput("--initial must be a number for a counter.")
    reads = [operation for operation in operations if operation.f == "read" and operation.outcome == "ok"]
    if not reads:
        return HistoryResult(None, vacuous="the counter was never read") if eventual else HistoryResult(True)
    if eventual:
        finals = [
            operation for operation in operations if operation.f == "read" and FINAL in operation.details
        ] or reads[-1:]
        if not (reads := [read for read in finals if read.outcome == "ok"]):
            return HistoryResult(None, vacuous="no final read succeeded")
    return from_proofs(_wrong_reads(operations, terms.in_time(reads), exact(initial), is_final=eventual))

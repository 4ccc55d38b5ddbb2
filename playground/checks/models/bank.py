"""The model bank, after Jepsen's test of that name: transfers move money between accounts, and a read has all balances.

Every read must come to the same total, which snapshot isolation is enough for.
"""

from collections import Counter
from collections.abc import Iterator
from fractions import Fraction
from typing import Any

from playground.checks.drawing import Proof, abbreviate
from playground.checks.histories.history import Operation
from playground.checks.histories.values import BadLine, plain, shown
from playground.checks.history_result import Guess, HistoryResult, Terms, from_proofs
from playground.checks.model import exact, number, written


def _balances(read: Operation) -> dict[str, Any]:
    """By account. Jepsen's first tests read a list. Raises BadLine."""
    found = plain(read.result)
    if isinstance(found, list):
        return {str(account): balance for account, balance in enumerate(found)}
    if found is not None and not isinstance(found, dict):
        raise BadLine(read.ended or 0, f"in this model a read returns the balance of each account, not {shown(found)}")
    return found or {}


def _total(read: Operation) -> int | Fraction:
    return sum(exact(number(balance, read)) for balance in _balances(read).values() if balance is not None)


def _wrong_balances(read: Operation, terms: Terms) -> Iterator[Proof]:
    for account, balance in _balances(read).items():
        if terms.accounts and account not in terms.accounts:
            yield Proof.of(
                "unexpected-key", f"a read returned account {abbreviate(account)}, which does not exist", read
            )
        elif balance is None:
            yield Proof.of("nil-balance", f"a read returned no balance for account {abbreviate(account)}", read)
        elif balance < 0 and not terms.allow_negative_balances:
            yield Proof.of(
                "negative-value",
                f"a read returned a balance of {balance} for account {abbreviate(account)}",
                read,
            )


def check_bank(operations: list[Operation], terms: Terms) -> HistoryResult:
    """The model bank. Unless the total is stated, it is the one that most reads have."""
    reads = [operation for operation in operations if operation.f == "read" and operation.outcome == "ok"]
    totals = [_total(read) for read in terms.in_time(reads)]
    if not reads:
        return HistoryResult(True)
    is_stated = terms.total_amount is not None
    total = Counter(totals).most_common(1)[0][0] if terms.total_amount is None else terms.total_amount
    usual = [] if is_stated else [reads[totals.index(total)]]
    proofs: list[Proof] = []
    for read, found in zip(terms.in_time(reads), totals, strict=True):
        proofs += _wrong_balances(read, terms)
        if found != total:
            clause = f"the balances in a read sum to {written(found)}, but the total should be {written(total)}"
            proofs.append(Proof.of("wrong-total", clause, read, *usual))
    result = from_proofs(proofs)
    if result.holds and not is_stated:
        result.guess = Guess(f"the total is {written(total)}", None, "--total-amount states the total")
    if any(proof.anomaly == "negative-value" for proof in result.proofs):
        result.notes.append("If accounts may be overdrawn, use --allow-negative-balances.")
    return result

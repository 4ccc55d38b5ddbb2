"""Wording helpers of release 0.2.0 whose successors take other arguments. `moved` points here."""


def counted(count: int, noun: str) -> str:
    """Like `algorithms.machine.counted`, but without a comma between the thousands."""
    return f"{count} {noun}{'' if count == 1 else 's'}"

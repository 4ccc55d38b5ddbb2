"""Names, counts and times as parts of sentences."""

from collections.abc import Sequence

from playground.text import values as wording

MOST_NAMES = 4


def listed(names: Sequence[str], most: int = MOST_NAMES) -> str:
    """`n1`, `n1 and n2`, `n1, n2 and n3`; of more than `most` names, `n1, n2, n3 and 4 more` if that is shorter."""
    whole = wording.join_with_and(names)
    if len(names) <= most:
        return whole
    return min(whole, wording.join_with_and([*names[: most - 1], f"{len(names) - most + 1} more"]), key=len)


def they(names: Sequence[str], one: str, several: str, most: int = MOST_NAMES) -> str:
    """The names with the verb that agrees with them: `n1 is`, `n1 and n2 are`."""
    return f"{listed(names, most)} {one if len(names) == 1 else several}"


def are_needed(count: int) -> str:
    """`1 is needed`, `3 are needed`."""
    return f"{count} {'is' if count == 1 else 'are'} needed"


def lasting(microseconds: int) -> str:
    """`190 ms`, `1.2 s`: as exact as a reader cares."""
    if microseconds < 999_500:
        return f"{max(1, round(microseconds / 1_000))} ms"
    return f"{microseconds / 1e6:,.1f} s".replace(".0 s", " s")


def at_least(microseconds: int) -> str:
    """Like `lasting`, but rounded down, for a time that has not ended: 1.975 s is `1.9 s`. The caller adds the sign."""
    if microseconds < 1_000_000:
        return f"{microseconds // 1_000} ms"
    return lasting(microseconds - microseconds % 100_000)


def in_tenths(microseconds: int) -> str:
    """`0.2 s`, `12.0 s`: for a time that is watched while it grows, and so keeps its unit."""
    return f"{max(0.1, microseconds / 1e6):,.1f} s"


def as_sentence(phrase: str, names: Sequence[str] | None = None) -> str:
    """Capitalize a phrase and end it with a full stop. A name at its start keeps its spelling.

    `names` lists the names. Without it, any word that is not purely alphabetic counts as one, such as n1.
    """
    first_word = phrase.partition(" ")[0]
    if names is None:
        starts_with_name = not first_word.rstrip(":,;").isalpha()
    else:
        bare_word = first_word.removesuffix("'s").rstrip(",")
        starts_with_name = bare_word.replace("=", "_") in names
    if not starts_with_name:
        phrase = phrase[:1].upper() + phrase[1:]
    return f"{phrase.removesuffix('.')}."


def with_capital_article(sentence: str) -> str:
    """Capitalize "the" at the start of a sentence. Any other first word may be a name, such as etcd or c1."""
    return f"T{sentence[1:]}" if sentence.startswith("the ") else sentence


def fitted(text: str, room: int) -> str:
    """The text in at most `room` characters. Names can be long, so no wording alone can promise that."""
    return text if len(text) <= room else f"{text[: room - 3].rstrip(' ,;:')}..."


def capitalized(sentence: str) -> str:
    """Raise the first letter. Unlike `str.capitalize`, this leaves the others as they are."""
    return sentence[0].upper() + sentence[1:]

"""The patterns in which claims are written, and how a sentence is held against them."""

import re
from functools import cache

NAME = r"(?:n|c|app)\d+"
SOME = rf"{NAME}(?:(?:, | and | or |\+){NAME})*"


def names_in(text):
    return re.findall(NAME, text)


def _time(text):
    number, unit = text.split()
    return round(float(number.replace(",", "")) * (1_000 if unit == "ms" else 1_000_000))


PLACEHOLDERS = {
    "n": (NAME, str),
    "ns": (rf"{SOME}(?: and \d+ more)?", names_in),
    "#": (r"\d[\d,]*|one|a", lambda text: 1 if text in ("one", "a") else int(text.replace(",", ""))),
    "t": (r"[\d.,]+ m?s", _time),
    "ps": (r"p\d+(?:(?:, | and )p\d+)*", lambda text: [int(each) for each in re.findall(r"\d+", text)]),
    "why": ("down|shut down|out of (?:disk )?space|paused|stopped|partly cut off|cut off|out of reach|missing", str),
    "leaders": ("The controller picks .* to lead .*", str),
    "*": (".+?", str),
}
WORDS = {
    "misses": "cannot (?:reach|hear)",
    "is": "(?:is|are)", "has": "(?:has|have)", "term": "(?:term|ballot|epoch)", "majority": "(?:majority|quorum)",
    "voters": "(?:voters|acceptors)", "votes": "(?:votes?|promises?)", "entry": r"(?:entry|slot|transaction) [\da-f_]+",
}  # fmt: skip


@cache
def compiled(pattern):
    kinds = re.findall(r"<(\S+?)>", pattern)
    text = re.sub(r"\{(\w+)\}", lambda word: WORDS[word[1]], pattern.replace("(", "(?:"))
    text = re.sub(r"<(\S+?)>", lambda kind: f"({PLACEHOLDERS[kind[1]][0]})", text)
    return re.compile(text), [PLACEHOLDERS[each][1] for each in kinds]


def verdicts(text, tables, facts):
    """For each clause: its pattern and whether it is true; None for the pattern if there is none."""
    for clause in re.split(
        r"(?<=\.) (?=[A-Znca])|; (?!the (?:change|records) may|nothing was|this retry|the last try|\w+ may still)", text
    ):
        clause = clause.removesuffix(".")
        for pattern, check in (each for table in tables for each in table.items()):
            regex, readers = compiled(pattern)
            if match := regex.fullmatch(clause):
                values = (each and read(each) for read, each in zip(readers, match.groups(), strict=True))
                yield pattern, bool(check(facts, *values))
                break
        else:
            yield None, False


def anything(*_):
    """For words that state no fact of the cluster."""
    return True

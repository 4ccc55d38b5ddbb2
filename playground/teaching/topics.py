"""The search by topic, for `playground learn`, `playground list` and the dashboard's library.

It ranks as BM25 does: a rare word counts more than a common one, and each repetition adds less. Two adjacent words also
count as one, which favours a phrase over its scattered words, and lets "failover" find "fail-over".
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from functools import cache
from itertools import pairwise
from math import log
from typing import Generic, NamedTuple, TypeVar

WORD = re.compile(r"[\u4e00-\u9fff]|[^\W_\u4e00-\u9fff]+")
"""Chinese has no spaces, so each of its characters is a word."""
ENDING = re.compile(
    r"(?<=...)(?:ability|able|at(?:ion|ing|ed|e|or)|[ae]n(?:ce|cy|t)|ion(?:ing|ed)?|ing|ity|e[dr]|or|[aey])$"
)
FILLER = re.compile(r"algorithms?|an?|and|are|distributed|do|does|for|how|in|is|of|on|or|s|the|to|vs|what|why|with")
DIGITS = {"two": "2", "three": "3"}

# How often a word counts in each part of a document. In the body it counts once.
IN_TITLE = 12
IN_SUMMARY = 6
IN_TERM = 6
SATURATION = 12
"""The count at which a word earns half of what it can."""

Key = TypeVar("Key")


class Document(NamedTuple):
    """The searchable text of a lesson or a scenario. `terms` are the technical terms that it introduces."""

    title: str
    summary: str
    terms: tuple[str, ...] = ()
    body: str = ""


class Hit(NamedTuple, Generic[Key]):
    """A document that a search has found. Unless it `is_on_topic`, it only touches on what was asked."""

    key: Key
    is_on_topic: bool


class TopicIndex(Generic[Key]):
    """Documents by their keys, ready for many searches."""

    def __init__(self, documents: Mapping[Key, Document]) -> None:
        self._counts = {key: _counts(document) for key, document in documents.items()}
        self._documents_with = Counter[str]()
        self._vocabulary = set[str]()
        for key, document in documents.items():
            self._documents_with.update(self._counts[key].keys())
            text = " ".join((document.title, document.summary, *document.terms, document.body))
            self._vocabulary.update(keywords(text))

    def search(self, topic: str) -> list[Hit[Key]]:
        """The documents with all words of `topic`, the best first. The very best may lack some."""
        words = keywords(topic)
        stems = [self._stem_meant(word) for word in words]
        rarity = {token: self._rarity(token) for token in (*_with_pairs(stems), _whole(words))}
        for word, stem in zip(words, stems, strict=True):  # Only one lesson defines "leader", yet the word is common.
            rarity[_whole([word])] = rarity[stem]
        scores = {key: _score(counts, rarity) for key, counts in self._counts.items()}
        total = sum(rarity[stem] for stem in stems)
        best = max(scores.values())
        hits: list[Hit[Key]] = []
        for key in sorted(scores, key=scores.__getitem__, reverse=True):
            if not scores[key]:
                break
            counts = self._counts[key]
            stressed = sum(rarity[stem] for stem in stems if counts[stem] >= IN_TERM)
            if all(stem in counts for stem in stems) or (stressed and not hits):
                hits.append(Hit(key, is_on_topic=stressed > total / 2 and scores[key] > best / 3))
        return hits

    def _stem_meant(self, word: str) -> str:
        """An unknown word may be half typed, so it stands for the most widespread word that it begins."""
        stem = _stem(word)
        if stem in self._documents_with:
            return stem
        completions = sorted(_stem(known) for known in self._vocabulary if known.startswith(word))
        return max(completions, key=self._documents_with.__getitem__, default=stem)

    def _rarity(self, token: str) -> float:
        return log(1 + len(self._counts) / (1 + self._documents_with[token]))


def _score(counts: Counter[str], rarity: Mapping[str, float]) -> float:
    return sum(rarity[token] * counts[token] / (counts[token] + SATURATION) for token in rarity)


def _counts(document: Document) -> Counter[str]:
    counts = Counter(_tokens(document.body))
    counts.update(dict.fromkeys(_tokens(document.title), IN_TITLE))
    counts.update(dict.fromkeys(_tokens(document.summary), IN_SUMMARY))
    for term in document.terms:
        counts.update(dict.fromkeys(_tokens(term), IN_TERM))
        words = keywords(term)
        counts[_whole(words)] = IN_TERM
        if len(words) > 2:  # Long terms go by their initials, such as LWW and 2PC.
            counts["".join(DIGITS.get(word, word[0]) for word in words)] += IN_TERM
    return counts


def _tokens(text: str) -> Iterator[str]:
    return _with_pairs([_stem(word) for word in keywords(text)])


def _with_pairs(stems: list[str]) -> Iterator[str]:
    yield from stems
    yield from map("".join, pairwise(stems))


def _whole(words: list[str]) -> str:
    """The token of an exact term, so that "consensus" finds its definition before that of "joint consensus"."""
    return f"*{''.join(words).removesuffix('s')}*"


def keywords(text: str) -> list[str]:
    """The words of a text that a search heeds, in lower case."""
    return [word for word in WORD.findall(text.casefold()) if not FILLER.fullmatch(word)]


@cache
def _stem(word: str) -> str:
    """What the forms of an English word share: "replic" for replicas, replicated and replication."""
    word = re.sub(r"(?<=...)is(?=a|e|ing)", "iz", word)  # British spelling
    word = re.sub(r"(?<=..)ie[sd]$", "y", word)
    word = re.sub(r"(?<=..[^s])s$", "", word)
    return ENDING.sub("", word)

"""The search by topic, for `playground learn`, `playground list` and the dashboard's library.

It ranks as BM25 does: a rare word counts more than a common one, and each repetition adds less. Two adjacent words also
count as one, which favours a phrase over its scattered words, and lets "failover" find "fail-over".

Some document always ranks first, so the rank does not show that it covers the topic. One more word makes a technical
term a different one, as in "virtual memory". A document is therefore on topic only if it accounts for every word.
"""

import re
from collections import Counter
from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from functools import cache
from itertools import chain, pairwise
from math import log
from typing import NamedTuple

WORD = re.compile(r"[\u4e00-\u9fff]|[^\W_\u4e00-\u9fff]+")
"""Chinese has no spaces, so each of its characters is a word."""
ENDING = re.compile(
    r"(?<=...)(?:ability|able|at(?:ion|ing|ed|e|or)|[ae]n(?:ce|cy|t)|(?:ion|er)(?:ing|ed)?|e?ing|ity|ed|or|[aey])$"
)
FILLER = re.compile(r"algorithms?|an?|and|are|do|does|for|how|in|is|of|on|or|s|the|to|vs|what|why|with")
GENERIC = re.compile(
    r"(?:approach|concept|definition|design|example|fundamental|intro|introduction|internal|lesson"
    r"|mechanism|method|model|overview|pattern|principle|problem|protocol|scheme|semantic|system|technique|theorem"
    r"|tutorial|type|work)s?|about|approaches|basics|between|difference|explain(?:ed)?|propert(?:y|ies)|strateg(?:y|ies)"
)
"""Words that do not change the topic: a lesson on gossip covers "gossip protocols" and "how gossip works"."""
CONNECTIVE = re.compile(r"\s(?:and|for|in|or|versus|vs\.?|with)\s", re.IGNORECASE)
"""It separates two terms, of which a document need only cover one, as in "virtual nodes in consistent hashing"."""
QUALIFIER = "distributed"
"""It adds nothing to a longer term. With a single word, it can make another term: a distributed transaction is not
just any transaction in a distributed system. Then a document must use the two words together."""
DIGITS = {"two": "2", "three": "3"}

# How often a word counts in each part of a document. In the body it counts once.
IN_TITLE = 12
IN_SUMMARY = 6
IN_TERM = 6
SATURATION = 12
"""The count at which a word earns half of what it can."""


class Document(NamedTuple):
    """The searchable text of a lesson or a scenario. `terms` are the technical terms that it introduces."""

    title: str
    summary: str
    terms: tuple[str, ...] = ()
    body: str = ""


class Hit[Key](NamedTuple):
    """A document that a search has found. Unless it `is_on_topic`, it only touches on what was asked."""

    key: Key
    is_on_topic: bool


class TopicIndex[Key]:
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
        """Return the documents that are on topic, and then those with all its words, each group with the best first.

        The best match is included even if it is missing some words.
        """
        terms = [_topic_words(term) for term in CONNECTIVE.split(topic)]
        words = list(chain.from_iterable(terms))
        stems = [self._stem_meant(word) for word in words]
        rarity = {token: self._rarity(token) for token in (*_with_pairs(stems), _whole(words))}
        for word, stem in zip(words, stems, strict=True):  # Only one lesson defines "leader", yet the word is common.
            rarity[_whole([word])] = rarity[stem]
        scores = {key: _score(counts, rarity) for key, counts in self._counts.items()}
        required = [self._stem_meant(word) for word in _specific(words)]
        total = sum(rarity[stem] for stem in required)
        best = max(scores.values())
        hits: list[Hit[Key]] = []
        for key in sorted(scores, key=scores.__getitem__, reverse=True):
            if not scores[key]:
                break
            counts = self._counts[key]
            stressed = sum(rarity[stem] for stem in required if counts[stem] >= IN_TERM)
            is_prominent = stressed > total / 2 and scores[key] > best / 3
            is_on_topic = is_prominent and any(self._accounts_for(counts, term) for term in terms if term)
            if is_on_topic or all(stem in counts for stem in stems) or (stressed and not hits):
                hits.append(Hit(key, is_on_topic))
        return sorted(hits, key=lambda hit: not hit.is_on_topic)

    def _accounts_for(self, counts: Counter[str], words: list[str]) -> bool:
        """Return whether a document has each specific word of a topic, alone or joined to its neighbour."""
        stems = [self._stem_meant(word) for word in words]
        in_phrases = set[str]()
        for first, second in pairwise(stems):
            if first + second in counts:
                in_phrases |= {first, second}
        required = [self._stem_meant(word) for word in _specific(words)]
        unpaired = [stem for stem in required if stem not in in_phrases]
        if QUALIFIER in words:
            return not unpaired
        missing = [stem for stem in unpaired if stem not in counts]
        return all(self._is_misspelling(stem, counts) for stem in missing)

    def _is_misspelling(self, stem: str, counts: Counter[str]) -> bool:
        """Return whether no document has this stem, and this document stresses a very similar one."""
        if stem in self._documents_with:
            return False
        stressed = [token for token, count in counts.items() if count >= IN_TERM]
        return bool(get_close_matches(stem, stressed, cutoff=0.8))

    def _stem_meant(self, word: str) -> str:
        """An unknown word may be half typed, so it stands for the most widespread word that it begins."""
        stem = _stem(word)
        if stem in self._documents_with:
            return stem
        completions = sorted(_stem(known) for known in self._vocabulary if known.startswith(word))
        return max(completions, key=self._documents_with.__getitem__, default=stem)

    def _rarity(self, token: str) -> float:
        return log(1 + len(self._counts) / (1 + self._documents_with[token]))


def _topic_words(topic: str) -> list[str]:
    """Return the keywords of a topic, without a `QUALIFIER` that adds nothing."""
    words = keywords(topic)
    others = [word for word in words if word != QUALIFIER]
    if words and not others:
        return [QUALIFIER, "system"]
    return others if len(_specific(others)) > 1 else words


def _specific(words: list[str]) -> list[str]:
    """Return the words that determine the topic; all of them if each is generic."""
    return [word for word in words if not GENERIC.fullmatch(word)] or words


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

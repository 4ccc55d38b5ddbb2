"""Templates, with which plug-ins for 0.2.0 turn the plain text of a note into a sentence.

Today a `Rule` has the sentence, and a note has its values. A template finds them in the text instead. It is a pair:

    ("votes for {n3} in term {1}", "@ vote[s] for {n3} in term {1}.")

| sign | meaning |
| --- | --- |
| `{n3}` | a value, named by an example of it; in the sentence, that value |
| `c{1}` | a simulated client, and not a real one with a name such as `counter` |
| `{n1 n2}` | names, since each word ends in a digit; the sentence has them as `n1 and n2` |
| `{it is silent}` | any other example of several words: a phrase, which may have a template of its own |
| `@` | the node, or all nodes that did the same |
| `[is\\|are]`, `vote[s]` | the form for one node and that for several |
| `key(s)` | a noun that agrees with the last value before it: a number, or names |

A phrase's template may have a third text, which is the short text of an event with `{}` in place of the phrase.
`playground events` then shows the phrase inside that event's sentence.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property

from algorithms.wording import join_with_and

Pair = tuple[str, str]
Phrase = Pair | tuple[str, str, str]

LONGEST = 1_000
"""A longer text has its long values cut, or else gets no template, since matching it could take long."""
MOST_WORDS = 60
"""A longer phrase stays as it is. Phrases nest, so this limits the recursion."""

_SLOT = re.compile(r"\{([^{}]+)\}")
_SIGN = re.compile(r"\{([^{}]+)\}|\[([^][|]*)\|?([^][]*)\]|@|\(s\)")
_LONG_VALUE = re.compile(r"(\S{40})\S+")
_WORD = re.compile(r"[nc]?\d+|raft")
"""The examples of a number, a node and a service, whose values have no spaces."""
_NAMES = re.compile(r"\S+\d(,? \S+\d)+")


def _value_pattern(before: str, example: str) -> str:
    if before.endswith(" c") and example.isdigit():
        return r"(\d+)"
    return r"(\S+)" if _WORD.fullmatch(example) else "(.*?)"


class Template:
    """One pair, ready for matching."""

    def __init__(self, short: str, sentence: str, within: str = "", *, of_client: bool = False) -> None:
        self.short = short
        self.sentence = sentence
        self.within = within
        self.of_client = of_client
        parts = _SLOT.split(short)
        self.fixed: list[str] = parts[::2]
        self.slots: list[str] = parts[1::2]
        self.example = "".join(parts)
        """A short text that fits."""

    @cached_property
    def _pattern(self) -> re.Pattern[str]:
        values = map(_value_pattern, self.fixed, self.slots)
        return re.compile("".join(re.escape(a) + b for a, b in zip(self.fixed, [*values, ""], strict=True)))

    def values(self, text: str) -> dict[str, str] | None:
        """The values in the text, by their examples; None if it does not fit."""
        found = all(fragment in text for fragment in self.fixed) and self._pattern.fullmatch(text)
        return dict(zip(self.slots, found.groups(), strict=True)) if found else None


class Sentences:
    """The templates of a system: for whole `events`, and for the `phrases` in them, such as reasons.

    `shared` adds those of other tables. Of several templates that fit, one that begins with fixed text counts first,
    and then the one with the most fixed text.

    `playground events` lists them under their `title`, after a paragraph that introduces their `terms`.
    """

    def __init__(
        self,
        events: Iterable[Pair] = (),
        phrases: Iterable[Phrase] = (),
        shared: Sequence[Sentences] = (),
        *,
        client_events: Iterable[Pair] = (),
        title: str = "",
        terms: str = "",
    ) -> None:
        self._events = tuple(events)
        self._client_events = tuple(client_events)
        self._phrases = tuple(phrases)
        self._shared = shared
        self.title = title
        self.terms = terms

    def tables(self) -> Iterator[Sentences]:
        """This table and all that it shares."""
        yield self
        for table in self._shared:
            yield from table.tables()

    @cached_property
    def events(self) -> list[Template]:
        """Its own templates of events, as they are written."""
        of_clients = (Template(*event, of_client=True) for event in self._client_events)
        return [*(Template(*event) for event in self._events), *of_clients]

    @cached_property
    def phrases(self) -> list[Template]:
        """Its own templates of phrases, as they are written."""
        return [Template(*phrase) for phrase in self._phrases]

    @cached_property
    def _all_events(self) -> list[Template]:
        return _by_precedence(template for table in self.tables() for template in table.events)

    @cached_property
    def _all_phrases(self) -> list[Template]:
        return _by_precedence(template for table in self.tables() for template in table.phrases)

    def examples(self, subject: str) -> Iterator[tuple[str, str]]:
        """A sentence for each template, with the template of its short text."""
        for table in self.tables():
            for template in table.events:
                yield self.sentence(template.example, subject) or template.example, template.short
            for template in table.phrases:
                whole = self.sentence(template.within.replace("{}", template.example), subject)
                yield whole or f"(part of a sentence) {self.phrase(template.example, subject)}", template.short

    def sentence(self, text: str, subject: str, plural: bool = False) -> str | None:
        """The event with this short text as a sentence; None if no template fits."""
        if len(text) > LONGEST:
            text = _LONG_VALUE.sub(r"\1…", text)
        return self._reworded(self._all_events, text, subject, plural) if len(text) <= LONGEST else None

    def phrase(self, text: str, subject: str, plural: bool = False) -> str:
        """The phrase reworded, or as it is if no template fits."""
        if text.count(" ") > MOST_WORDS:
            return text
        return self._reworded(self._all_phrases, text, subject, plural) or text

    def _reworded(self, templates: Iterable[Template], text: str, subject: str, plural: bool) -> str | None:
        for template in templates:
            if (values := template.values(text)) is not None:
                return self._filled(template.sentence, values, subject, plural)
        return None

    def _filled(self, sentence: str, values: dict[str, str], subject: str, plural: bool) -> str:
        """In one pass, so that a sign in a user's key or value stays text."""
        is_one = False

        def replaced(sign: re.Match[str]) -> str:
            nonlocal is_one
            if example := sign[1]:
                value = values[example].strip()
                if _NAMES.fullmatch(example):
                    names = value.replace(",", " ").split()
                    is_one = len(names) == 1
                    return join_with_and(names) or "nothing"
                is_one = value == "1"
                return self.phrase(value, subject, plural) if " " in example else value
            if sign[0] == "(s)":
                return "" if is_one else "s"
            return subject if sign[0] == "@" else sign[3 if plural else 2]

        return _SIGN.sub(replaced, sentence)


def _by_precedence(templates: Iterable[Template]) -> list[Template]:
    return sorted(templates, key=lambda template: (not template.fixed[0], -sum(map(len, template.fixed))))

"""Completion at the cursor: words of the grammar and names from this cluster.

Inserting any completion leaves a valid beginning of a sentence. The words before the cursor decide which names and
flags are plausible; each system lists what follows its own words (`Forms.names` and `Forms.flags`).
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from itertools import count
from typing import TYPE_CHECKING

from lark import Token

from nodes.world import World
from playground.config import zone_names
from playground.language.grammar import is_bare, lexed, literals, parser
from playground.language.keywords import classify_keywords
from playground.language.quoting import write_place
from playground.language.table import COMMANDS, STEPS, language, roles
from playground.language.validity import messages_of
from playground.model import HOLDINGS, WIRE_COMMANDS, ZONE
from playground.model.catalogue import all_forms
from playground.system_api import system_of

if TYPE_CHECKING:
    from playground.model import Spec

WORD = re.compile(r"[^\s()|,:]*$")

SAMPLES: dict[str, tuple[str, ...]] = {
    "ARROW": ("->", "--"),
    "COMPARISON": ("==", "!=", ">=", ">", "<=", "<"),
    "DURATION": ("10ms", "50ms", "200ms", "1s", "5s"),
    "SIGNED_DURATION": ("+150ms", "-150ms"),
    "PPM": ("+500ppm", "-500ppm"),
    "PERCENT": ("10%", "20%", "50%"),
    "RATE": ("10kB/s", "100kB/s"),
    "SIZE": ("64kB",),
}
"""Suggestions where any amount is allowed."""

NAMES: tuple[tuple[str, tuple[str, ...]], ...] = (
    ("on", ("CLIENT",)),
    ("of", ("MESSAGE",)),
    ("fire", ("TIMER",)),
    ("receives", ("MESSAGE",)),
    ("sends", ("MESSAGE",)),
    ("saves", ("snapshot", "log")),
    ("syncs", ("snapshot", "log")),
    ("postpone", ("TIMER",)),
    ("zone", ("ZONE_NAME",)),
    ("let", ()),
    ("as", ()),
)
"""Suggestions by the words that precede them. Systems add theirs by `Forms.names`."""

VERBS = tuple(dict.fromkeys(form.verb for form in (*COMMANDS, *STEPS)))
REQUEST_VERBS = tuple(dict.fromkeys(form.verb for form in COMMANDS if "SERVICE:" in form.form))


def complete_word(text: str, cursor: int, spec: Spec, world: World | None = None, start: str = "command") -> list[str]:
    """Completions for the word before `cursor` (an offset in characters), most likely first.

    `start` is the kind of sentence: `command`, `step` or `condition`. With `world`, the keys in its stores are
    suggested too.
    """
    word = WORD.search(text[:cursor])
    begun = word.group() if word else ""
    before = text[: cursor - len(begun)]
    tokens, unreadable = lexed(before)
    tokens, fitting = classify_keywords(parser(), tokens, start, whole=False)
    if unreadable is not None or fitting < len(tokens):
        return []
    offers = _offers(tokens, _accepted(tokens, start), ClusterNames(spec, world))
    return [offer for offer in dict.fromkeys(offers) if offer.startswith(begun) and offer != begun]


def _offers(tokens: list[Token], accepted: set[str], cluster: ClusterNames) -> list[str]:
    amounts = _amounts(tokens[-1]) if tokens else ()
    if amounts:
        return cluster.named(amounts)
    found = _names(tokens, accepted, cluster)
    verbs = REQUEST_VERBS if tokens and tokens[-1].type == "COLON" else VERBS
    fixed = [word for word in _fixed(accepted, verbs) if f"{word}(" not in found]
    fixed = [word for word in fixed if word != ZONE or zone_names(cluster.spec)]
    numbers = cluster.numbers() if "MESSAGE" in accepted else []
    return [*found, *fixed, *numbers, *_samples(accepted), *_flags(tokens, accepted)]


def _accepted(tokens: list[Token], start: str) -> set[str]:
    interactive = parser().parse_interactive("", start=start)
    for token in tokens:
        interactive.feed_token(token)
    return set(interactive.accepts())  # type: ignore[no-untyped-call]


def _fixed(accepted: set[str], verbs: tuple[str, ...]) -> list[str]:
    """Keywords in the order of the help, then punctuation."""
    words = [literals()[terminal] for terminal in accepted if terminal in literals()]
    return sorted(words, key=lambda word: (verbs.index(word) if word in verbs else len(verbs), word))


def _samples(accepted: set[str]) -> list[str]:
    return [sample for kind, samples in SAMPLES.items() if kind in accepted for sample in samples]


def _follow(tokens: list[Token], words: str) -> bool:
    """Whether `tokens` end with these words, in the notation of `Forms.names`."""
    wanted = words.split()
    return len(tokens) >= len(wanted) and all(map(_fits, wanted, tokens[-len(wanted) :], strict=False))


def _fits(word: str, token: Token) -> bool:
    return word == "_" or word == (token.type if word.isupper() else token)


# ---------------------------------------------------------------- flags


def _flags(tokens: list[Token], accepted: set[str]) -> list[str]:
    """The verb's flags that are not present yet and are compatible with those that are."""
    kinds = [flags for system in all_forms().values() for name, flags in system.flags.items() if name in accepted]
    given = [str(token).split()[0] for token in tokens if token.type.endswith(("_FLAG", "_SWITCH"))]
    barred = {*given, *(other for kind in kinds for flag in given for other in kind.excludes.get(flag, ()))}
    offers = _of_the_last_verb(tokens, {words: flags for kind in kinds for words, flags in kind.behind.items()})
    return [flag for flag in offers if flag.split()[0] not in barred]


def _of_the_last_verb(tokens: list[Token], behind: Mapping[str, tuple[str, ...]]) -> tuple[str, ...]:
    """Look up the last verb: a step can have several commands, and the last one is being typed."""
    for end in range(len(tokens), 0, -1):
        for words, flags in behind.items():
            if _follow(tokens[:end], words):
                return flags
    return ()


def _amounts(flag: Token) -> tuple[str, ...]:
    """The only suggestions after a flag; empty if it takes no amount, or any amount."""
    kinds = (system.flags[flag.type] for system in all_forms().values() if flag.type in system.flags)
    return next((kind.amounts[flag] for kind in kinds if flag in kind.amounts), ())


# ---------------------------------------------------------------- names


def _names(tokens: list[Token], accepted: set[str], cluster: ClusterNames) -> list[str]:
    """The names that can follow `tokens`."""
    if not accepted & {"NAME", "PATH", "ZNODE"}:
        return []
    known = (*NAMES, *(entry for own in all_forms().values() for entry in own.names.items()))
    fitting = [(len(words.split()), names) for words, names in known if _follow(tokens, words)]
    if fitting:
        most = max(length for length, _ in fitting)
        return cluster.named(name for length, names in fitting if length == most for name in names)
    found = _by_the_last_word(tokens, cluster)
    if found is not None:
        return found
    if tokens and ("COLON" in accepted or "INTEGER" in accepted):
        return []
    return _nodes(accepted, cluster)


def _by_the_last_word(tokens: list[Token], cluster: ClusterNames) -> list[str] | None:
    match [token.type for token in tokens[-1:]]:
        case ["COLON"]:
            return cluster.commands(str(tokens[-2]))
        case ["LPAR"]:
            return _arguments(str(tokens[-2]), cluster)
        case ["UNTIL" | "EXPECT" | "AND" | "OR" | "NOT"]:
            return [*cluster.roles, *(f"{question.name}(" for question in language().questions)]
        case ["SHOW"]:
            return [HOLDINGS, *(f"{question.name}(" for question in language().questions)]
        case ["COMPARISON"]:
            return [*cluster.nodes, *roles()]
        case _:
            return None


def _nodes(accepted: set[str], cluster: ClusterNames) -> list[str]:
    """Names of nodes, or of services at the beginning of a command, where only a service can be named."""
    if "RANDOM" not in accepted:
        return [f"{service}:" for service in cluster.services] if "KILL" in accepted else cluster.nodes
    return [*cluster.nodes, *cluster.spec.clients, *cluster.roles, *(f"{place}(" for place in cluster.places)]


def _arguments(function: str, cluster: ClusterNames) -> list[str]:
    """Suggestions for the first argument in the form of the question or selector."""
    known = [(question.name, question.form) for question in language().questions] + [
        (selector.verb, selector.form) for selector in language().selectors
    ]
    form = next((form for name, form in known if name == function), f"{function}(SERVICE)")
    match form.partition("(")[2].split(",")[0].split("[")[0].strip(" )"):
        case "NODE":
            return cluster.named(("NODE", "CLIENT"))
        case "ROLE(SERVICE":
            return cluster.roles
        case "SERVICE | NODE":
            return [*cluster.services, *cluster.nodes]
        case "SERVICE | TOPIC":
            return [*cluster.services, *cluster.named(("TOPIC",))]
        case "SERVICE":
            return [
                service.name
                for service in cluster.spec.services
                if function not in roles() or system_of(service.kind).inspection.roles
            ]
        case word:
            return cluster.named((word,))


class ClusterNames:
    """The names in a cluster. Names of stored data are available only with a world."""

    def __init__(self, spec: Spec, world: World | None) -> None:
        self.spec = spec
        self.world = world
        self.services = [service.name for service in spec.services]
        names = world.names if world else spec.nodes
        self.nodes = [name for name in names if name not in spec.clients]
        systems = {service.name: system_of(service.kind) for service in spec.services}
        self.roles = [
            f"{role}({name})" for role in roles() for name in systems if role in systems[name].inspection.roles
        ]
        self.places = [place for system in systems.values() for place in system.inspection.selectors]

    def commands(self, service: str) -> list[str]:
        """Verbs that are valid only after the name of the service; see `Requests.commands`."""
        systems = [system_of(candidate.kind) for candidate in self.spec.services if candidate.name == service]
        has_wire = self.spec.gateways and any(system.adapter for system in systems)
        return [
            *(verb for system in systems for verb in system.requests.commands),
            *(WIRE_COMMANDS if has_wire else ()),
        ]

    def named(self, words: Iterable[str]) -> list[str]:
        """Replace placeholders in capitals by names. Forms of sentences use the same notation."""
        return [name for word in words for name in (self._named(word) if word.isupper() else (word,))]

    def _named(self, word: str) -> Iterable[str]:
        match word:
            case "NODE":
                return self.nodes
            case "CLIENT":
                return self.spec.clients
            case "ZONE_NAME":
                return filter(is_bare, zone_names(self.spec))
            case "NEW":
                return (self._free_name(),)
            case "KEY":
                return self._keys()
            case "TIMER":
                return self._timers()
            case "MESSAGE":
                return messages_of(self.spec)
            case _:
                return self._held(word)

    def _timers(self) -> list[str]:
        """The timers that are set on some server and can appear unquoted."""
        if self.world is None:
            return []
        found = (name for node in self.nodes for _, name in self.world.node(node).timers)
        return [name for name in dict.fromkeys(found) if is_bare(name)]

    def numbers(self) -> list[str]:
        """The numbers of the messages under way, the next to arrive first."""
        packets = [packet for _, packet in self.world.in_flight()] + self.world.held if self.world else []
        return [f"#{packet.number}" for packet in packets]

    def _keys(self) -> list[str]:
        """Keys that need no quotes."""
        if self.world is None:
            return []
        found = (
            key
            for service in self.spec.services
            for key in system_of(service.kind).inspection.keys(self.world, service.name)
        )
        return sorted({key for key in found if is_bare(key)})

    def _held(self, word: str) -> list[str]:
        """Names of data that only some systems have (topics, znodes, files) and that need no quotes."""
        if self.world is None:
            return []
        found = [
            name
            for service in self.spec.services
            for name in system_of(service.kind).inspection.completions(self.world, service.name, word)
        ]
        return [name for name in dict.fromkeys(found) if write_place(name) == name]

    def _free_name(self) -> str:
        """The next unused name in the pattern of the existing ones."""
        return next(name for number in count(1) if (name := f"n{number}") not in (*self.nodes, *self.spec.clients))

"""A stylesheet that gives every widget the same styles as Textual's, with less work.

The layout depends on classes of the screen, so most keys restyle every widget. For each of them Textual matches all its
rules again and sets all its properties again, which in turn asks for a new layout. It also parses every source again
whenever a dialog brings a file of its own.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, NamedTuple, cast
from weakref import WeakKeyDictionary

from textual.css.match import _check_selectors
from textual.css.model import RuleSet, Selector, SelectorType
from textual.css.styles import RulesMap
from textual.css.stylesheet import CssSource, Stylesheet
from textual.css.types import CSSLocation
from textual.dom import DOMNode

Variables = frozenset[tuple[str, str]]
Source = tuple[CSSLocation, CssSource]

FLAGS = ("_has_hover_style", "_has_focus_within", "_has_order_style", "_has_odd_or_even")
"""With these attributes of a node, Textual notes which events may change its styles."""


class _Candidate(NamedTuple):
    """A selector that may match a node. It cannot unless the node and its ancestors have all of `classes`."""

    selectors: list[Selector]
    classes: frozenset[str]


class _Outcome(NamedTuple):
    """What Textual's cascade gave a node: its properties, and the values of `FLAGS`."""

    properties: dict[str, Any]
    flags: tuple[tuple[str, bool], ...]


class _Rules:
    """The rules of some sources. `outcomes` are by a node's own names and the candidates that matched it."""

    def __init__(self, rules: list[RuleSet]) -> None:
        self.rules = rules
        self.outcomes: dict[tuple[frozenset[str], tuple[int, ...]], _Outcome] = {}
        self._candidates: dict[frozenset[str], list[_Candidate]] = {}

    def match(self, node: DOMNode) -> tuple[frozenset[str], tuple[int, ...]]:
        """The node's key in `outcomes`."""
        names = frozenset(node._selector_names)
        path = node.css_path_nodes
        if names not in self._candidates:
            rules = (rule for rule in self.rules if rule.selector_names & names)
            self._candidates[names] = [
                _candidate(selector_set.selectors) for rule in rules for selector_set in rule.selector_set
            ]
        classes = set[str]().union(*[ancestor._classes for ancestor in path])
        return names, tuple(
            place
            for place, candidate in enumerate(self._candidates[names])
            if candidate.classes <= classes and _check_selectors(candidate.selectors, path)
        )


def _candidate(selectors: list[Selector]) -> _Candidate:
    return _Candidate(
        selectors, frozenset(selector.name for selector in selectors if selector.type is SelectorType.CLASS)
    )


@lru_cache(maxsize=32)
def _parser(variables: Variables) -> Stylesheet:
    """A stylesheet keeps the rules of each source that it has parsed."""
    parser = Stylesheet(variables=dict(variables))
    parser._parse_cache.grow(256)
    return parser


@lru_cache(maxsize=512)
def _parsed(parser: Stylesheet, sources: tuple[Source, ...]) -> _Rules:
    parser.source = dict(sources)
    parser.parse()
    return _Rules(parser._rules)


class QuickStylesheet(Stylesheet):
    """Runs Textual's cascade once for each combination of matching rules, and sets only properties that change.

    Transitions are not animated.
    """

    def __init__(self, *, variables: dict[str, str] | None = None) -> None:
        super().__init__()
        self._given: WeakKeyDictionary[DOMNode, dict[str, Any]] = WeakKeyDictionary()
        self._parsed = _Rules([])
        self.set_variables(variables or {})

    def set_variables(self, variables: dict[str, str]) -> None:
        super().set_variables(variables)
        self._parser = _parser(frozenset(variables.items()))

    def parse(self) -> None:
        self._parsed = _parsed(self._parser, tuple(self.source.items()))
        self._rules = self._parsed.rules
        self._rules_map = None
        self._require_parse = False

    reparse = parse

    def apply(self, node: DOMNode, *, animate: bool = False, cache: object = None) -> None:
        if self._require_parse:
            self.parse()
        outcomes = self._parsed.outcomes
        key = self._parsed.match(node)
        if (outcome := outcomes.get(key)) is None:
            before = self._given.get(node)
            super().apply(node, animate=animate)
            properties = {} if self._given.get(node) is before else self._given[node]
            outcomes[key] = _Outcome(properties, tuple((name, getattr(node, name)) for name in FLAGS))
            return
        vars(node).update(outcome.flags)
        if outcome.properties:
            self.replace_rules(node, cast(RulesMap, outcome.properties), animate)
        self._process_component_classes(node)

    def replace_rules(self, node: DOMNode, rules: RulesMap, animate: bool = False) -> None:  # type: ignore[override]
        """Textual leaves out `animate` for a new node and for a new theme. Then every property is set."""
        old = self._given.get(node, {})
        new = cast(dict[str, Any], rules)
        self._given[node] = new
        if not animate:
            super().replace_rules(node, rules)
        elif old is not new and (changed := [name for name in old | new if old.get(name) != new.get(name)]):
            for name in changed:
                setattr(node.styles.base, name, new.get(name))
            node.notify_style_update()

"""The source uses the field's terms in its names, and a docstring's first line makes sense alone.

`cluster_playground` is left out, because it holds the names that earlier releases had.
"""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parent.parent
PACKAGES = ("algorithms", "nodes", "playground", "tui", "examples")

BETTER = {
    "climate": "swarm_draw",
    "deed": "action",
    "dice": "rng or RandomStream",
    "drill": "fault sequence",
    "errand": "extra request",
    "happening": "log line or event",
    "judge": "checker or check",
    "judged": "checked",
    "judging": "checking",
    "lemma": "invariant",
    "misfortune": "fault",
    "reign": "leadership",
    "remnant": "work that a lifted fault had slowed",
    "ruling": "result or verdict",
    "seam": "plug-in API",
    "storm": "chaos or fault schedule",
    "weather": "random faults",
    "wish": "request",
}
RELEASED = {"drills": "playground/systems/broker/", "reigns": "playground/systems/keeper/narration/report.py"}
"""A setting and a JSON field, with the files that may name them."""
SUSPECT = re.compile("|".join(BETTER), re.IGNORECASE)


def private_names(source):
    """Each name with a private word, and the better term. `old_keywords` lists released names on purpose."""
    tree = ast.parse(re.sub(r"@old_keywords\(.*\)", "@old_keywords", source))
    fields = (getattr(node, each, None) for node in ast.walk(tree) for each in ("id", "arg", "attr", "name"))
    for name in {each for each in fields if isinstance(each, str)}:
        for word in re.findall(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+", name):
            if found := re.fullmatch(f"({SUSPECT.pattern})(?:e?s)?", word.lower()):
                yield name, BETTER[found[1]]


@pytest.fixture(scope="module")
def sources():
    paths = (path for package in PACKAGES for path in (ROOT / package).rglob("*.py"))
    return {path.relative_to(ROOT).as_posix(): path.read_text(encoding="utf-8") for path in paths}


def test_no_name_has_a_private_word(sources):
    found = [
        f"{path}: {name} (say {better})"
        for path, source in sources.items()
        if any(word in source.lower() for word in BETTER)
        for name, better in private_names(source)
        if not (name in RELEASED and path.startswith(RELEASED[name]))
    ]
    assert found == []


def test_a_private_word_is_noticed_in_any_name_but_not_in_a_text_or_another_word():
    source = "class RingJudge:\n    def f(self, wishes, indices, indeed):\n        self._dice = g(storm='deed')"
    assert {name for name, _ in private_names(source)} == {"RingJudge", "wishes", "_dice", "storm"}


def variables_named_each(source):
    """Return the lines that use a variable or a parameter named `each`."""
    nodes = ast.walk(ast.parse(source))
    return sorted({node.lineno for node in nodes if "each" in (getattr(node, "id", ""), getattr(node, "arg", ""))})


def test_a_variable_is_named_after_its_item_outside_the_extras(sources):
    exempt = ("examples", *(f"playground/{package}/" for package in ("labs", "protocols", "serve", "usercode")))
    core = {path: source for path, source in sources.items() if not path.startswith(exempt)}
    suspects = (path for path, source in core.items() if re.search(r"\beach(\.\w|[,:]| in | :?= )", source))
    assert [f"{path}:{line}" for path in suspects for line in variables_named_each(core[path])] == []


def test_a_variable_named_each_is_noticed_but_not_the_word_in_a_text():
    assert variables_named_each("a = 'for each in b'\nc = [each for each in b]\nd = lambda each: 1") == [2, 3]


def test_no_docstring_begins_by_pointing_at_the_line_above(sources):
    assert [path for path, source in sources.items() if '"""Those ' in source] == []

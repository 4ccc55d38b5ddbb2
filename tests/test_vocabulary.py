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
    "judge": "checker or check",
    "judged": "checked",
    "judging": "checking",
    "lemma": "invariant",
    "misfortune": "fault",
    "reign": "leadership",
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


def test_no_docstring_begins_by_pointing_at_the_line_above(sources):
    assert [path for path, source in sources.items() if '"""Those ' in source] == []

"""The solutions of the labs as a folder for `playground grade LAB FOLDER --check`.

A new lab is a folder in `playground/labs`, as `docs/guide/teaching.md` describes, with a solution in
`tests/helpers/solutions`. Give each mistake that a handout or hint names a wrong solution in two styles, as a few
replaced words in a table like `tests/helpers/wrong_paxos.py`.

The tests try only some of these solutions, since grading all of them takes an hour. After a change to a lab, write them
with `python -m helpers.lab_solutions LAB FOLDER` in the folder `tests`, and give FOLDER to the command above.
"""

import re
import sys
from pathlib import Path
from textwrap import dedent, indent

from helpers import wrong_paxos, wrong_rafts, wrong_rings
from helpers.wrong_rafts import SOLUTIONS, changed
from helpers.wrong_small_labs import BREAKS
from playground.labs.lab import find

MISTAKES = {"raft-lab": wrong_rafts.MISTAKES, "ring-lab": wrong_rings.MISTAKES, "paxos-lab": wrong_paxos.MISTAKES}


def keep_only(monkeypatch, lab, tests: list[str]) -> str:
    """Let these tests be the only ones of their part, so that grading plays no others. Returns the part."""
    parts = lab.parts()
    part = next(name for name, own in parts.items() if tests[0] in own)
    monkeypatch.setattr(type(lab), "parts", lambda lab: parts | {part: tests})
    return part


def _with_subclasses(lab: str) -> dict[str, str]:
    """Each wrong solution is a subclass of the correct one."""
    name = find(lab).skeleton.name
    source = (SOLUTIONS / name).read_text("utf-8")
    (base,) = re.findall(r"^class (\w+)", source, re.M)
    files = {f"correct/{name}": source}
    for part, mistakes in BREAKS[lab].items():
        for mistake, body in mistakes.items():
            files[f"wrong/{part}/{mistake}.py"] = f"{source}\n\nclass Wrong({base}):\n{indent(dedent(body), '    ')}\n"
    return files


def _with_replacements(lab: str) -> dict[str, str]:
    """Each wrong solution is a correct one with a few words replaced."""
    files = {}
    for part, mistakes in MISTAKES[lab].items():
        for mistake, styles in mistakes.items():
            for style, texts in styles.items():
                source = files[f"correct/{style}.py"] = (SOLUTIONS / f"{style}.py").read_text("utf-8")
                changes = zip(texts[::2], texts[1::2], strict=True)
                files[f"wrong/{part}/{mistake} ({style}).py"] = changed(*changes, source=source)
    return files


def write_solutions(lab: str, folder: Path) -> None:
    files = _with_subclasses(lab) if lab in BREAKS else _with_replacements(lab)
    for name, source in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(source, "utf-8")


if __name__ == "__main__":
    write_solutions(sys.argv[1], Path(sys.argv[2]))

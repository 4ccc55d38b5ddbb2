"""Adds the records of a release to `nodes/first_fields.json`. Run it when you make a release."""

import json
import sys
from importlib import import_module
from pathlib import Path

import algorithms
from algorithms.machine import Record

ROOT = Path(algorithms.__file__).parents[1]
PACKAGES = ("algorithms", "nodes", "playground")


def subclasses(kind):
    for each in kind.__subclasses__():
        yield each
        yield from subclasses(each)


def records():
    for path in sorted(path for top in PACKAGES for path in (ROOT / top).rglob("*.py")):
        parts = path.relative_to(ROOT).with_suffix("").parts
        if all(map(str.isidentifier, parts)) and "Record" in path.read_text(encoding="utf-8"):
            import_module(".".join(parts).removesuffix(".__init__"))
    ours = (each for each in subclasses(Record) if each.__module__.partition(".")[0] in PACKAGES)
    return [each for each in ours if each.__struct_config__.tag]  # A record without a tag is in no digest.


def extended(table):
    """A kind that the table lists keeps its entry, whatever fields it has gained."""
    known = {tag: [set(each.split()) for each in kinds] for tag, kinds in table.items()}
    for kind in records():
        tag, keys = kind.__struct_config__.tag, kind.__struct_encode_fields__
        if not any(first <= set(keys) for first in known.get(tag, ())):
            table[tag] = sorted({*table.get(tag, ()), " ".join(keys)})
    return table


if __name__ == "__main__":
    file = Path(sys.argv[1] if sys.argv[1:] else ROOT / "nodes" / "first_fields.json")
    table = extended(json.loads(file.read_bytes()) if file.exists() else {})
    lines = (f" {json.dumps(tag)}: {json.dumps(table[tag])}" for tag in sorted(table))
    file.write_text("{\n" + ",\n".join(lines) + "\n}\n", encoding="utf-8")

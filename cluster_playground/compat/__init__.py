"""Keeps the names and interfaces of earlier releases working. Nothing here is needed to understand the playground.

Start with `moved`, the table of old import paths, which `aliases` serves. Parts of it are in files that are named after
the release which had those paths. `renamed_members` is the table of old attributes, and `renamed_keywords` that of old
parameters. The other modules are named by subject, and adapt an old interface to today's.

Old names know today's code, not the reverse. The import contract "Old names stay at the edge" lists the exceptions.

Older plug-ins can rely on these:

- `System` groups its fields into parts, such as "checking". It still has the ungrouped keywords and attributes, such as
  "server", "judges" and "storm", and you may mix both. `cluster_playground/compat/flat_systems.py` maps each to its
  part.
- Renamed attributes and methods, such as `Ask.wish` and `cluster.outlast_storm()`, keep their old names too.
  `cluster_playground/compat/renamed_members.py` lists them. A plug-in's own faults may still define "deeds" for
  "actions".
- A `Reporter`, a `ServiceLog` and `Sentences` still work.
- The parts of `tui.tiles` that were removed or changed after 1.1.0 are in `cluster_playground/compat/tiles`.
"""

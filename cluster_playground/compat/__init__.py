"""Keeps the names and interfaces of earlier releases working. Nothing here is needed to understand the playground.

Start with `moved`, the table of old import paths, which `aliases` serves. Parts of it are in files that are named after
the release which had those paths. `renamed_members` is the table of old attributes. The other modules are named by
subject, and adapt an old interface to today's.

Old names know today's code, not the reverse. The import contract "Old names stay at the edge" lists the exceptions.
"""

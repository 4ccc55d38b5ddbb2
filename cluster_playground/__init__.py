"""What lets the playground live in other people's projects, and keeps their programs working from release to release.

The API is in `playground`. That name, like `nodes`, `algorithms` and `tui`, is common, and a project may have a module
of the same name. This name is ours alone, so it is safe to import anywhere. That is why it has `pytest_plugin`, which
pytest loads in every project, `promises`, which users' programs call, and `clashes` and `stable_hashes`, which must
work before the other packages are imported.

The rest keeps released names and forms working. Start with `moved`, the table of old import paths, which `aliases`
serves. `renamed_members` is the table of old attributes; the other modules adapt old interfaces to today's.

Old names know today's code, not the reverse. The import contract "Old names stay at the edge" lists the exceptions.
"""


def prepare_imports() -> None:
    """Install the finders of `aliases` and `clashes`. Each of the four packages calls this when it is imported."""
    from cluster_playground.aliases import keep_old_paths
    from cluster_playground.clashes import share_names

    keep_old_paths()
    share_names()

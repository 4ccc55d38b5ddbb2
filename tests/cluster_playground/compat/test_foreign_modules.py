"""A user's module that has the name of one of ours gets none of the compatibility layer's additions."""

from cluster_playground.compat.aliases import _ALIASES, ADAPTERS


def test_a_users_module_keeps_its_own_loader(tmp_path):
    listed = [*ADAPTERS, "nodes.world", "playground.runs.reports.layout"]
    for name in listed:
        *packages, module = name.split(".")
        directory = tmp_path.joinpath(*packages)
        directory.mkdir(parents=True, exist_ok=True)
        (directory / f"{module}.py").write_text("", encoding="utf-8")

        spec = _ALIASES.find_spec(name, [str(directory)])
        assert type(spec.loader).__name__ == "SourceFileLoader", name

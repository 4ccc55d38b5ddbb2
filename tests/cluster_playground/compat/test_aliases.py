"""An old import path keeps working after its module has moved."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path
from textwrap import dedent

import pytest

ROOT = Path(__file__).parents[3]

TABLE = {
    "shop.basket": "shop.sales.basket",
    "shop.words": "shop.sales.words",
    "shop.mixed": "shop.sales.basket shop.sales.words.write",
    "shop.oldest": "shop.basket",
    "shop.gone.deep": "shop.sales.basket",
    "shop.sales": "shop.sales.sales",
    "shop.stays:Cart": "shop.sales.basket:Basket",
    "shop.stays:total": "shop.sales.sales",
}
FILES = {
    "__init__": (
        f"import sys\nfrom cluster_playground.compat.aliases import *\nsys.meta_path.insert(0, Aliases({TABLE}))"
    ),
    "stays": "own = 1",
    "sales/__init__": "",
    "sales/sales": "total, basket = 7, 'no module'",
    "sales/basket": "import sys\nclass Basket: pass\nif __name__ == '__main__': print('ran', *sys.argv[1:])",
    "sales/words/__init__": "from shop.sales.words.write import write",
    "sales/words/write": "def write(): return 'written'",
    "sales/words/__main__": "print('words ran')",
}


def python(folder, *arguments):
    environment = os.environ | {"PYTHONPATH": str(ROOT)}
    ran = subprocess.run([sys.executable, *arguments], cwd=folder, env=environment, capture_output=True, text=True)
    assert ran.returncode == 0, ran.stderr
    return ran.stdout.strip()


@pytest.fixture
def shop(tmp_path):
    """A package after a large move."""
    for name, text in FILES.items():
        path = tmp_path / "shop" / f"{name}.py"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text, encoding="utf-8")
    return tmp_path


PROGRAMS = {
    "a module is the same object under both paths": """
        import shop.basket, shop.oldest, shop.gone.deep, shop.sales.basket as new
        assert shop.basket is shop.oldest is shop.gone.deep is new and new.__spec__.name == "shop.sales.basket"
    """,
    "a package takes along its submodules and keeps its functions": """
        from shop.words.write import write
        import shop.words, shop.sales.words
        assert shop.words.write is shop.sales.words.write is write
    """,
    "a module that was split has the names of all parts": """
        from shop.mixed import *
        assert Basket and write() == "written"
    """,
    "a module that became a package has its names, and submodules win": """
        from shop.sales import total, basket
        assert total == 7 and basket.Basket
    """,
    "single names move and are renamed": """
        import sys, shop.stays
        assert "shop.sales" not in sys.modules
        from shop.stays import Cart, own, total
        assert (Cart.__name__, own, total) == ("Basket", 1, 7)
    """,
    "pickles name old paths": r"""
        import pickle
        assert pickle.loads(b"cshop.basket\nBasket\n.") is pickle.loads(b"cshop.stays\nCart\n.")
    """,
    "what never existed is still missing": """
        from importlib.util import find_spec
        import shop.stays, shop.words
        assert find_spec("shop.never") is find_spec("shop.words.never") is find_spec("shop.sales.never") is None
        assert not hasattr(shop.stays, "never") and not hasattr(shop.words, "never")
    """,
}


@pytest.mark.slow
@pytest.mark.parametrize("rule", PROGRAMS)
def test_after_a_move(shop, rule):
    assert python(shop, "-c", f"{dedent(PROGRAMS[rule])}\nprint('true')") == "true"


@pytest.mark.slow
@pytest.mark.parametrize("rule", PROGRAMS)
def test_also_where_git_has_left_the_old_folders_with_their_bytecode(shop, rule):
    for folder in ("words", "gone", "sales/total"):
        (shop / "shop" / folder / "__pycache__").mkdir(parents=True)
    assert python(shop, "-c", f"{dedent(PROGRAMS[rule])}\nprint('true')") == "true"


@pytest.mark.slow
def test_a_module_and_a_package_run_under_their_old_paths(shop):
    assert python(shop, "-m", "shop.oldest", "now") == "ran now"
    assert python(shop, "-m", "shop.words") == "words ran"


EVERY_ENTRY = """
import gc, sys
gc.disable()  # It would visit two thousand modules again and again.
from importlib import import_module
from cluster_playground.compat.moved import MOVED

def ours():
    modules = [each for name, each in sys.modules.items() if name.startswith(("playground", "algorithms", "tui"))]
    return {(id(each), name): id(value) for each in modules for name, value in vars(each).items()}

import algorithms.carrying
for new in " ".join(MOVED.values()).split():
    import_module(new.partition(":")[0] or "playground")
before = ours()
for old in MOVED:
    module, _, name = old.partition(":")
    getattr(import_module(module), name or "__name__")
from playground.commands.write import write
from playground.chaos import Chaos
from playground.run import run
from playground.scenario import load
assert before.items() <= ours().items(), "an old path has replaced something"
print(run(load("raft-leader-crash")).verdict)
gc.freeze()
"""


@pytest.mark.slow
def test_every_old_path_of_the_playground_can_be_imported_and_replaces_nothing(tmp_path):
    assert python(tmp_path, "-c", EVERY_ENTRY) == "pass"


@pytest.mark.slow
def test_an_old_module_of_cluster_playground_needs_no_other_import_first(tmp_path):
    program = "import cluster_playground.moved as old; print(old.__name__)"
    assert python(tmp_path, "-c", program) == "cluster_playground.compat.moved"


def test_the_screens_counted_keeps_its_argument_and_its_form():
    from tui.drawing.words import counted

    assert [counted(count=each, noun="key") for each in (1, 1000)] == ["1 key", "1000 keys"]

"""A decorator for property tests whose rule also has examples of its own, or whose inputs are small."""

from hypothesis import settings

few_examples = settings(max_examples=settings().max_examples // 4)
"""A share and not a number, so that `--hypothesis-profile=long` still tries many."""

"""Lets a function take the names that its parameters had in a release."""

from __future__ import annotations

from collections.abc import Callable
from functools import wraps
from typing import Any, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])


def old_keywords(**new_names: str) -> Callable[[F], F]:
    """Return a decorator. With `old_keywords(climate="drawn")`, a call with `climate=...` passes `drawn`."""

    def decorate(function: F) -> F:
        @wraps(function)
        def call(*arguments: Any, **keywords: Any) -> Any:
            if keywords:
                keywords = {new_names.get(name, name): value for name, value in keywords.items()}
            return function(*arguments, **keywords)

        vars(call)["new_keywords"] = new_names  # The signature shows only the new ones.
        return cast(F, call)

    return decorate

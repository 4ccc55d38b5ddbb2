"""The order in which delta debugging leaves things out (Zeller and Hildebrandt 2002)."""

from collections.abc import Callable, Iterator


def stretches(count: Callable[[], int], parts: int | None = None) -> Iterator[slice]:
    """All, then each half, each quarter and so on, until there would be more than `parts`.

    `count` says how many things are left, since the caller removes some on the way. Later ones go first: their absence
    cannot change what came before.
    """
    size = count()
    while size and (parts is None or size * parts >= count()):
        end = count()
        while end > 0:
            yield slice(max(0, end - size), end)
            end -= size
        size = (size + 1) // 2 if size > 1 else 0

"""Which libraries a warm parent can import ahead of a script."""

import sys
from pathlib import Path

from playground.io.python_sources import own_sources

HARMLESS = frozenset((
    "aiohttp", "aiokafka", "anyio", "fastapi", "flask", "httpx", "hypercorn", "kademlia", "kafka", "kazoo", "pydantic",
    "pysyncobj", "pytest", "redis", "requests", "starlette", "trio", "urllib3", "uvicorn", "arq", "celery", "dramatiq",
    "huey", "rq",
))  # fmt: skip
"""Importing these only defines things. Any other package may be the user's application, which may connect or start a
thread when it is imported. That has to happen in the child, inside the simulation."""


LATER = {
    "celery": (
        "celery.app.amqp", "celery.app.control", "celery.apps.worker", "celery.backends.redis", "celery.bin.celery",
        "celery.concurrency.solo", "celery.worker.consumer", "kombu.asynchronous", "kombu.transport.redis",
    ),
}  # fmt: skip
"""By library: the modules that it imports only when it is used, which would take most of a run's time."""
CLIENT_FREE = HARMLESS - {"arq", "celery", "dramatiq", "huey", "rq"} | {"cluster_playground"}
"""These libraries use no client of a service behind a script's back."""


def libraries_of(script: str) -> tuple[str, ...]:
    """The harmless modules that the script imports, directly or through the modules beside it."""
    return tuple(sorted(module for module in _foreign_imports(script) if module.partition(".")[0] in HARMLESS))


def with_later_imports(libraries: set[str]) -> tuple[str, ...]:
    return tuple(sorted(libraries.union(*(LATER.get(library.partition(".")[0], ()) for library in libraries))))


def has_unknown_imports(script: str) -> bool:
    """Whether the script is not there to be read, or imports a package that may import anything."""
    tops = {module.partition(".")[0] for module in _foreign_imports(script)}
    return not Path(script).is_file() or bool(tops - CLIENT_FREE - sys.stdlib_module_names)


def _foreign_imports(script: str) -> set[str]:
    return {name for source in own_sources([Path(script)]) for name in source.libraries}

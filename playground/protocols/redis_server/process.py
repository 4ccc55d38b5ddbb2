"""The engine's process, seen from its server.

A process cannot be pickled, and keyframes and forks pickle the world. So a copy holds only the questions, and asks a
new process all of them again when it is first needed.
"""

from importlib.metadata import distributions
from importlib.util import find_spec
from typing import Any

from algorithms.redis_server.settings import RedisSettings
from playground.io import IN_BROWSER, BadInput, fresh, how_to_install
from playground.protocols.redis_server.engine.calls import Orders, Result, decode_result, encode
from playground.usercode.hosts.program import Refused

MAIN = "playground.protocols.redis_server.engine.main"
LIBRARIES = ("fakeredis", "lupa", "msgpack")
FAKEREDIS = "2.42.1"
"""The engine overrides its private members, and its replies are part of a run. Even a patch release changes both."""
CPU_TIME_LIMIT = 10.0
"""Seconds of processor time for one question. Steps cannot be counted inside one call of C, such as `string.find`."""


def require_libraries() -> None:
    """Raises BadInput."""
    if IN_BROWSER:
        raise BadInput("redis-server runs in a process of its own, and a browser has no processes")
    if missing := next((library for library in LIBRARIES if find_spec(library) is None), None):
        raise BadInput(f"redis-server needs the package {missing}; {how_to_install('redis')}")
    installed = next((package.version for package in distributions(name="fakeredis")), "an unknown version")
    if installed != FAKEREDIS:
        raise BadInput(f"redis-server needs fakeredis {FAKEREDIS}, not {installed}; {how_to_install('redis')}")


class EngineProcess:
    """It starts with the first question, and is killed when this object is dropped."""

    def __init__(self, node: str, settings: RedisSettings, seed: str, booted_at: int) -> None:
        self._node = node
        self._argument = (settings, seed, booted_at)
        self._questions: list[bytes] = []
        self._child: fresh.Child | None = None

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_child": None}

    def ask(self, now: int, orders: Orders) -> Result:
        """Raises Refused."""
        try:
            self._child = child = self._child or self._start()
            self._questions.append(question := encode((now, orders)))
            return decode_result(child.ask_bytes(question))
        except fresh.Ended as ended:
            why = f"has spent {CPU_TIME_LIMIT:g} s on one command, such as a pattern that backtracks, and was stopped"
            if ended.output and not isinstance(ended, fresh.Stuck):
                why = f"has crashed on a command ({ended})"
        raise Refused(f"Redis on {self._node} {why}")

    def _start(self) -> fresh.Child:
        try:
            require_libraries()
            child = fresh.start(f"{MAIN}:main", self._argument, preload=(MAIN,), cpu_time_limit=CPU_TIME_LIMIT)
        except BadInput as missing:
            raise Refused(str(missing)) from None
        except fresh.Ended as ended:
            needs = f"it may need another version of fakeredis; {how_to_install('redis')}"
            raise Refused(f"redis-server cannot start ({ended}), so {needs}") from None
        for each in self._questions:
            child.ask_bytes(each)
        return child

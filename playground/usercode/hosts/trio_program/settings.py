"""The settings of `trio_program`: those of `program`, and the choice of the runtime."""

from typing import Literal

from playground.usercode.hosts.program import ClientSettings, ServerSettings


class ProgramSettings(ServerSettings, frozen=True):
    """The programs of the servers, and what holds for all programs of the service."""

    runtime: Literal["", "shared", "process"] = ""
    """`process` gives each program a process, as `program` does. With `shared` they run in the playground's own. A
    scenario that says nothing gets the first, and a stored run the second, with which it was made."""


class ProgramClientSettings(ClientSettings, frozen=True):
    """The program of a client."""

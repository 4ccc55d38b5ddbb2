"""The system `trio_program`: `program` with real files, and with the choice of a shared runtime."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace

from algorithms.machine import Record
from nodes.node import Factory
from playground.io import BadInput, Table, visible, warn
from playground.usercode.hosts.program import SYSTEM as PLAIN_PROGRAMS
from playground.usercode.hosts.program import TESTED_TRIO, ProgramCode, ProgramMachines, addresses, situated
from playground.usercode.hosts.trio_program.real_files import REFUSED, MachineWithFolder, place_of_subprocess
from playground.usercode.hosts.trio_program.settings import ProgramClientSettings, ProgramSettings

if TYPE_CHECKING:
    from playground.model import ServiceSpec, Spec


class TrioMachines(ProgramMachines):
    settings = ProgramSettings
    client_settings = ProgramClientSettings

    def in_cluster(self, factory: Factory, service: ServiceSpec, spec: Spec, seed: str) -> Factory:
        assert isinstance(factory, partial), "It is what `server` or `client` has made."
        launch = factory.args[0]
        if isinstance(service.settings, ProgramSettings) and service.settings.runtime == "process":
            return partial(MachineWithFolder, situated(launch._replace(is_for_trio=True), service, spec, seed))
        # These load Trio.
        from nodes.host.batches import CAN_SEED_BATCHES
        from playground.usercode.hosts.trio_program.machine import Launch, ProgramMachine

        if not CAN_SEED_BATCHES:
            raise BadInput(f"the playground's shared runtime does not support this Trio yet; {TESTED_TRIO}")
        hosts = addresses(spec.nodes, spec.clients)
        return partial(ProgramMachine, Launch(launch.node, launch.arguments, launch.timeout, hosts, seed))


class TrioCode(ProgramCode):
    def locate(self, table: Table, settings: Record, nodes: tuple[str, ...]) -> Record:
        if isinstance(settings, ProgramSettings) and table.source and not settings.runtime:
            settings = replace(settings, runtime="process")
        return super().locate(table, settings, nodes)

    def complete(self, table: Table, service: ServiceSpec, spec: Spec) -> Spec:
        """Its clients stay the clients of the other services, unless the scenario names them as `gateways`.

        A scenario that chooses no runtime gets the shared one if its program starts a subprocess.
        """
        refusal = REFUSED.get()
        if not table.source or table.table(service.name).has("runtime"):
            if refusal and getattr(service.settings, "runtime", "") == "process":
                raise BadInput(refusal)
            return spec
        if place := place_of_subprocess(service):
            cause = f"the program starts a subprocess ({visible(place)}), which is not simulated, so it runs"
        elif refusal:
            cause = "a library has started a subprocess, which is not simulated, so the run begins again"
        else:
            return spec
        warn(f'{cause} with runtime = "shared"; what a subprocess or a thread does may differ from run to run')
        shared = replace(service, settings=replace(service.settings, runtime="shared"))
        return replace(
            spec, services=tuple(shared if candidate is service else candidate for candidate in spec.services)
        )


SYSTEM = replace(PLAIN_PROGRAMS, name="trio_program", machines=TrioMachines(), user_code=TrioCode())

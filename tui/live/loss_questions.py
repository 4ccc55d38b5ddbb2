"""The question "what if" about acknowledged writes that a broker has lost."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from algorithms.units import SECOND
from playground.system_api import KEY, for_all_clients
from tui.live.last_fault import last_fault
from tui.live.live import LiveRun
from tui.live.responses import Responses, Verdict
from tui.systems.what_if import Question

SAFEST = "acks=all"
AFTER_LOSS = 2 * SECOND
"""For how long both runs are watched after the loss, which may come a little later in the new one."""


def loss_questions(run: LiveRun, services: Sequence[str]) -> Iterator[Question]:
    """Yield acks=all for each service that has lost writes with a weaker setting, however long ago."""
    responses = Responses(run)
    for service in responses.with_columns(services):
        watched = run.monitor.services[service]
        if not (responses.columns[service].has_acks and watched.harm.lost and watched.recorder.lost_at):
            continue
        settings = _settings_of_lost_writes(run, service)
        spec = run.session.timelines[service].spec
        clients = (spec.client_settings(client) for client in run.session.spec.clients)
        settings += [f"acks={getattr(client, 'acks', 'all')}" for client in clients]
        weaker = next((setting for setting in settings if setting != SAFEST), None)
        if weaker is None:
            continue

        lost_at = watched.recorder.lost_at[-1]
        fault = last_fault(
            [command for command in run.session.interventions if command.at <= lost_at], run.session.spec
        )
        yield Question(
            words=f"writes to {run.monitor.title(service)} waited for all in-sync replicas ({SAFEST})",
            settings=for_all_clients(spec, "acks", "all"),
            values=(weaker, SAFEST),
            service=service,
            watch_for=lost_at - fault.at + AFTER_LOSS,
            fault=fault,
        )


def _settings_of_lost_writes(run: LiveRun, service: str) -> list[str]:
    """Return the setting, such as `acks=1`, of each of the user's writes that the service has lost."""
    keys = (KEY, *map(str, run.monitor.services[service].harm.other_losses))
    writes = (write for key in keys for write in Responses(run, key).of((service,)))
    return [write.operation.setting for write in writes if write.verdict is Verdict.LOST]

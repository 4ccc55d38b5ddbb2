"""Describes what the latest action has done to a service's servers, where the clients have noticed little or nothing.

"No impact" alone would hide lost redundancy after a fault, and the recovery after a repair.
"""

from __future__ import annotations

from playground.health import ServiceState, Stage
from playground.record import Weight
from playground.report import TOO_EARLY, Fact
from playground.text import listed, they
from tui.dashboard.active_faults import active_faults
from tui.dashboard.cost_rows import CostRow
from tui.live.live import LiveRun

MOST_NAMED = 2


def with_aftermath(run: LiveRun, row: CostRow, service: str, fact: Fact) -> Fact:
    """Add the present state of the servers to the worst fact of a cell in the latest row, if that is minor."""
    is_past_delay = fact.weight is Weight.DELAY and not fact.is_open
    if not (fact.weight is Weight.NOTHING or is_past_delay) or not row.reactions.get(service):
        return fact
    is_request = all(run.session.interventions[place].is_request for place in row.commands)
    if is_request and any(active_faults(run)):
        return fact  # A change of members must not be blamed for what an earlier fault has left.

    state = run.session.state(service)
    troubles = _troubles(run, state)
    if is_past_delay:
        states = troubles or (["now fully healthy"] if row.is_repair else [])
        longer = (f"{fact.wordings[0]}; {wording}" for wording in states)
        return fact._replace(wordings=(*longer, *fact.wordings))
    if row.is_repair:
        wordings = _recovery(run, state, row, troubles)
    elif not troubles:
        return fact
    elif run.now - row.time.start < TOO_EARLY:
        wordings = troubles
    else:
        wordings = [f"{fact.wordings[0]}, but {troubles[0]}"]
        wordings += (f"{fact.wordings[-1]}, but {trouble}" for trouble in troubles)
        wordings += troubles
    terse = troubles[-1:] or fact.wordings[-1:]
    return fact._replace(wordings=tuple(dict.fromkeys(wordings)), terse=tuple(terse))


def _is_replicating(run: LiveRun, state: ServiceState) -> bool:
    """Return whether a leader replicates the clients' data to voters. A broker's voters only elect its controller."""
    has_roles = bool(run.session.system(state.service).inspection.roles)
    return has_roles and bool(state.voters and state.leader)


def _troubles(run: LiveRun, state: ServiceState) -> list[str]:
    """Return what keeps the service from being fully healthy, from long to short. It agrees with the tile's line."""
    outcome = run.readings.of(state.service).outcome
    response = outcome.response
    if outcome.count_down:
        return list(outcome.count_down)
    if response.stage is Stage.DONE and not response.is_degraded:
        return list(outcome.fullness or outcome.waiting)

    if _is_replicating(run, state):
        if state.behind:
            return [they(state.behind, "is catching up", "are catching up", MOST_NAMED)]
        if missing := state.servers.missing(state.voters):
            count = f"{len(state.voters) - len(missing)} of {len(state.voters)} voters"
            return [f"only {count} are available", f"{count} available"]
        return list(response.wordings[:1])  # The shorter ones only name the leader.
    return list(response.wordings)


def _recovery(run: LiveRun, state: ServiceState, row: CostRow, troubles: list[str]) -> list[str]:
    """Return what has recovered after a repair and what has not, from long to short."""
    missing = state.servers.missing(state.servers.names)
    back = [name for name in row.returned if name in state.servers and name not in missing]
    is_replicating = _is_replicating(run, state)
    if is_replicating and state.behind:
        return troubles

    if is_replicating and (voters := [name for name in back if name in state.voters]):
        news = f"{listed(voters, MOST_NAMED)} caught up"
    elif back:
        news = they(back, "is back", "are back", MOST_NAMED)
    elif troubles:
        return troubles
    elif is_replicating:
        return [f"all {len(state.voters)} voters are up to date", "fully healthy"]
    else:
        return ["fully healthy"]

    if troubles:
        return [*(f"{news}, but {trouble}" for trouble in troubles), news]
    return [f"{news}, fully healthy", news]

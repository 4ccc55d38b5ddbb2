"""A broker's life: boot, registration, heartbeats, controlled shutdown (KIP-500, KIP-631, KIP-841).

A broker registers with the controller at each boot and receives a new broker epoch. It stays fenced, so that it is not
elected and clients do not see it, until a heartbeat shows that it has applied the metadata up to its registration.

A life's number is on disk before any message names it. A broker stops once the controller says that it leads
nothing any more; it then leaves the mark of a clean shutdown, which the next boot removes.
"""

from __future__ import annotations

from algorithms.broker import rules
from algorithms.broker.errors import Error
from algorithms.broker.messages import (
    AdministrationResponse,
    BrokerHeartbeatResponse,
    BrokerRegistrationRequest,
    BrokerRegistrationResponse,
    ShutDownRequest,
)
from algorithms.broker.state import State
from algorithms.broker.storage import leave_clean_mark, restore, take_clean_mark
from algorithms.lives import Life, next_life
from algorithms.machine import Save, Saved
from algorithms.zoning import zone_in


def boot(state: State, saved: Saved) -> None:
    """Restore the logs, join the metadata quorum, and register if this node is a broker."""
    state.incarnation = next_life(saved, state.clock)
    state.client_id = f"{state.name}.{state.incarnation}"
    state.effects.append(Save("life", Life(state.incarnation)))
    restore(state, saved)
    state.effects += state.quorum.start(saved, state.now)
    if not state.is_broker:
        return
    settings = state.settings
    state.timer("checkpoint", settings.replica_high_watermark_checkpoint_interval)
    state.timer("isr", settings.replica_lag_time_max // 2)
    state.timer("retention", settings.log_retention_check_interval)
    if state.replicas:
        state.explain(rules.BOOT, count=len(state.replicas))
    is_clean = take_clean_mark(state, saved)
    state.has_started_clean = is_clean
    state.ask_controller(BrokerRegistrationRequest("", 0, state.name, state.incarnation, own_rack(state), is_clean))


def own_rack(state: State) -> str:
    """The rack of this node; empty without one."""
    racks = state.settings.racks
    if racks and "=" in racks[0]:  # As a cluster hands them to its brokers.
        return zone_in(racks, state.name)
    return racks[state.nodes.index(state.name)] if racks and state.name in state.nodes else ""


def registered(state: State, response: BrokerRegistrationResponse) -> None:
    """The controller has assigned a broker epoch: start the heartbeats."""
    if response.error is not Error.NONE or state.broker_epoch >= response.broker_epoch:
        return
    state.broker_epoch = response.broker_epoch
    state.explain(rules.REGISTERED, broker_epoch=response.broker_epoch)
    heartbeat(state)


def heartbeat(state: State) -> None:
    """Timer `heartbeat`. A lost heartbeat is not repeated: the next one follows soon enough."""
    if state.is_shut_down:
        return
    state.timer("heartbeat", state.settings.broker_heartbeat_interval)
    state.send_heartbeat()


def heartbeat_answered(state: State, source: str, response: BrokerHeartbeatResponse) -> None:
    """Take over the broker's status as the controller sees it."""
    if response.client_id != state.client_id or state.is_shut_down or response.error is not Error.NONE:
        return
    if response.is_fenced != state.is_fenced:
        state.is_fenced = response.is_fenced
        state.explain(rules.FENCED if state.is_fenced else rules.UNFENCED)
    state.was_unfenced |= not response.is_fenced
    if response.should_shut_down:
        _stop(state)
    else:
        state.lifecycle.after_heartbeat(state)


# ---------------------------------------------------------------- controlled shutdown


def shut_down(state: State, source: str, request: ShutDownRequest) -> None:
    """Hand over every leadership, then stop. The response leaves when that is done."""
    state.shutdown_callers.append((source, request.client_id, request.correlation_id))
    if state.is_shut_down:
        _answer_callers(state)
    else:
        begin_shutdown(state)


def begin_shutdown(state: State) -> None:
    """Ask the controller, with the heartbeats from now on, to move this broker's leaderships away.

    A broker that is still starting skips that (BrokerLifecycleManager.BeginControlledShutdownEvent).
    """
    if not state.is_broker or not state.was_unfenced:
        _stop(state)  # It serves no partition.
    elif not state.is_shutting_down:
        state.is_shutting_down = True
        state.explain(rules.SHUTDOWN_BEGINS)
        heartbeat(state)


def _stop(state: State) -> None:
    """Stop serving. The disk keeps everything, and the metadata quorum keeps this node as a member."""
    state.is_shut_down = True
    state.stopped_at = state.now
    state.explain(rules.SHUTDOWN_ENDS)
    state.fetchers.clear()
    # Until it has registered, the controller does not know that a crash may have taken the end of its logs.
    if state.has_started_clean or state.broker_epoch >= 0 or not state.is_broker:
        leave_clean_mark(state)
    _answer_callers(state)
    state.stop_listening()


def _answer_callers(state: State) -> None:
    callers = state.shutdown_callers
    state.shutdown_callers = []
    for source, client_id, correlation_id in callers:
        state.send(source, AdministrationResponse(client_id, correlation_id))

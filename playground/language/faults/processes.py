"""The faults of a node's process, its services and its clock."""

from __future__ import annotations

from nodes import faults
from nodes.work import NO_LIMIT
from playground.io.amounts import write_duration
from playground.language.faults.description import Description, Undo, Wording, by, is_down
from playground.model.log_line import Sort


def _slow_node(fault: faults.SlowNode) -> Wording:
    if fault.service_time is None:
        return Wording(
            Sort.HEALED, "as quick as usual", "@ run[s] at normal speed again.", "Restored the speed of {node}."
        )
    event = "@ slow[s] down and now need[s] {time} to handle each message or timer."
    story = "Made {node} take {time} for each message or timer."
    return Wording(Sort.TROUBLE, "slow: {time} a turn", event, story, time="service_time")


def _capacity(fault: faults.SetCapacity) -> Wording:
    if fault.capacity is None:
        event = "@ [has|have] the usual capacity again."
        return Wording(Sort.HEALED, "usual capacity", event, "Restored the capacity of {node}.")
    if fault.capacity == NO_LIMIT:
        event = "@ now [has|have] unlimited capacity."
        return Wording(Sort.HEALED, "unlimited capacity", event, "Removed the capacity limit on {node}.")
    event = "@ can now store or read {capacity} replicas per second."
    return Wording(Sort.TROUBLE, "capacity {capacity}", event, "Set the capacity of {node} to {capacity}.")


def _capacity_caption(capacity: int | None) -> str:
    if capacity is None:
        return "restore the capacity of {nodes}"
    return "remove the capacity limit on {nodes}" if capacity == NO_LIMIT else "set the capacity of {nodes} to {0}"


def _write_capacity(nodes: str, capacity: int | None) -> str:
    words = {None: "off", NO_LIMIT: "unlimited"}
    return f"capacity {nodes} {words.get(capacity, capacity)}"


def _skew(fault: faults.Skew) -> Wording:
    how = f"{{time}} {'ahead' if fault.offset > 0 else 'behind'}" if fault.offset else "to the right time"
    clocks = "The wall and monotonic clocks of @ are" if fault.monotonic else "The wall clock[|s] of @ [is|are]"
    short = f"{'both clocks' if fault.monotonic else 'clock'} set {'+' if fault.offset >= 0 else '-'}{{time}} off"
    story = f"Set {{node}}'s clock {how}{', and the monotonic clock too' if fault.monotonic else ''}."
    return Wording(Sort.TROUBLE, short, f"{clocks} set {how}.", story, time="offset")


def _write_skew(nodes: str, offset: int, monotonic: bool = False) -> str:
    return f"skew {nodes} {'+' if offset >= 0 else ''}{write_duration(offset)}{' --monotonic' if monotonic else ''}"


def _drift(fault: faults.Drift) -> Wording:
    how = f"run[s] {'fast' if fault.ppm > 0 else 'slow'} by {abs(fault.ppm)} parts per million"
    event = f"The clock[|s] of @ {how if fault.ppm else 'stop[s] drifting'}."
    story = f"Made {{node}}'s clock run {_pace(fault.ppm)}."
    return Wording(Sort.TROUBLE, "clock drifts by {ppm:+} ppm", event, story)


def _drift_caption(ppm: int) -> str:
    return f"let the clock of {{nodes}} run {_pace(ppm)}"


def _pace(ppm: int) -> str:
    return f"{abs(ppm) / 10_000:g}% {'fast' if ppm > 0 else 'slow'}" if ppm else "at the right speed"


PROCESSES = (
    Description(
        "kill",
        "kill NODES",
        "kill the process; data written to disk is preserved",
        "kill leader(raft)",
        grammar='"kill" nodes',
        caption="kill {nodes}",
        fault=faults.Kill,
        wording=Wording(Sort.DOWN, "killed", "@ [is|are] killed.", "Killed {node}."),
        samples=(faults.Kill("n5"),),
        undo=by("restart"),
    ),
    Description(
        "shut down",
        "shut down NODES --whole",
        "transfer leadership in each service, then stop the process; the flag is optional in scripts and the dashboard",
        "shut down n2 --whole",
        grammar='"shut" "down" nodes WHOLE',
        caption="shut {nodes} down gracefully",
        fault=faults.ShutDown,
        wording=Wording(
            Sort.DOWN,
            "shuts down",
            "@ begin[s] to shut down. Each service transfers leadership, and then the process is killed.",
            "Started a graceful shutdown of {node}: each service transfers leadership first.",
        ),
        samples=(faults.ShutDown("n5"),),
        write=lambda nodes: f"shut down {nodes} --whole",
        read=lambda flag: (),
        undo=by("restart"),
    ),
    Description(
        "restart",
        "restart NODES",
        "start the node from its disk; kill it first if it is up",
        "restart n3",
        grammar='"restart" nodes',
        caption="restart {nodes}",
        fault=faults.Restart,
        wording=Wording(Sort.UP, "restarted", "@ restart[s].", "Restarted {node}."),
        samples=(faults.Restart("n5"),),
        suits=is_down,
    ),
    Description(
        "power-loss",
        "power-loss NODES",
        "cut the power: unsynced data may be lost or torn",
        "power-loss n2",
        grammar='"power-loss" nodes',
        caption="cut the power to {nodes}",
        fault=faults.PowerLoss,
        wording=Wording(
            Sort.DOWN,
            "lost power: what was not synced is gone",
            "@ lose[s] power. Writes that were not synced may be lost.",
            "Cut the power to {node}: unsynced writes may be lost.",
        ),
        samples=(faults.PowerLoss("n5"),),
        undo=by("restart"),
    ),
    Description(
        "pause",
        "pause NODES",
        "suspend the process; incoming messages are queued",
        "pause n2",
        grammar='"pause" nodes',
        caption="pause {nodes}",
        fault=faults.Pause,
        wording=Wording(Sort.TROUBLE, "process paused", "@ [is|are] paused.", "Paused {node}."),
        samples=(faults.Pause("n5"),),
        suits=lambda node: node.up and not node.paused,
        undo=by("resume"),
    ),
    Description(
        "resume",
        "resume NODES",
        "resume a paused process",
        "resume n2",
        grammar='"resume" nodes',
        caption="resume {nodes}",
        fault=faults.Resume,
        wording=Wording(Sort.HEALED, "process resumed", "@ resume[s].", "Resumed {node}."),
        samples=(faults.Resume("n5"),),
        suits=lambda node: node.paused,
    ),
    Description(
        "stop",
        "stop SERVICE on NODES",
        "stop one service on a node; its other services keep running",
        "stop raft on n1",
        grammar='"stop" NAME "on" nodes',
        caption="stop {0} on {nodes}",
        fault=faults.StopService,
        wording=Wording(
            Sort.DOWN, "{service} stopped", "The {service} service on @ is stopped.", "Stopped {service} on {node}."
        ),
        samples=(faults.StopService("n5", "store"),),
        write=lambda nodes, service: f"stop {service} on {nodes}",
        undo=lambda service: Undo("start", (service,)),
    ),
    Description(
        "start",
        "start SERVICE on NODES",
        "start a stopped service from its on-disk state",
        "start raft on n1",
        grammar='"start" NAME "on" nodes',
        caption="start {0} on {nodes}",
        fault=faults.StartService,
        wording=Wording(
            Sort.UP, "{service} started", "The {service} service on @ is started.", "Started {service} on {node}."
        ),
        samples=(faults.StartService("n5", "store"),),
        write=lambda nodes, service: f"start {service} on {nodes}",
    ),
    Description(
        "slow-node",
        "slow-node NODES TIME|off",
        "make the node take TIME to handle each event",
        "slow-node n2 5ms",
        grammar='"slow-node" nodes duration_or_off',
        caption=lambda time: "make {nodes} take {time} for each event" if time else "restore the speed of {nodes}",
        fault=faults.SlowNode,
        wording=_slow_node,
        samples=(faults.SlowNode("n5", 20_000), faults.SlowNode("n5", None)),
        write=lambda nodes, time: f"slow-node {nodes} {'off' if time is None else write_duration(time)}",
        undo=by("slow-node", None),
    ),
    Description(
        "capacity",
        "capacity NODES N|unlimited|off",
        "limit the node to N replica reads or writes per second; requires a cluster capacity, which `off` restores",
        "capacity n2 15",
        grammar='"capacity" nodes copies',
        caption=_capacity_caption,
        fault=faults.SetCapacity,
        wording=_capacity,
        samples=(faults.SetCapacity("n5", 15), faults.SetCapacity("n5", NO_LIMIT), faults.SetCapacity("n5", None)),
        write=_write_capacity,
        undo=by("capacity", None),
    ),
    Description(
        "skew",
        "skew NODES TIME [--monotonic]",
        "set the wall clock ahead by TIME (back if negative); --monotonic also shifts the monotonic clock",
        "skew n2 +150ms",
        grammar='"skew" nodes signed_duration [MONOTONIC]',
        caption=lambda offset, *_: "set the clock of {nodes} {time} " + ("ahead" if offset >= 0 else "back"),
        fault=faults.Skew,
        wording=_skew,
        samples=(faults.Skew("n5", 20_000), faults.Skew("n5", -20_000, True)),
        write=_write_skew,
        read=lambda offset, monotonic: (offset, True) if monotonic else (offset,),
        undo=lambda _, *monotonic: Undo("skew", (0, *monotonic)),
    ),
    Description(
        "drift",
        "drift NODES RATE",
        "make the clock run fast (slow if RATE is negative)",
        "drift n2 +500ppm",
        grammar='"drift" nodes PPM',
        caption=_drift_caption,
        fault=faults.Drift,
        wording=_drift,
        samples=(faults.Drift("n5", 200), faults.Drift("n5", 0)),
        write=lambda nodes, ppm: f"drift {nodes} {ppm:+}ppm",
        undo=by("drift", 0),
    ),
)

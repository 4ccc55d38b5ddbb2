"""The faults of a node's disk."""

from nodes import faults
from playground.io import write_duration
from playground.language.faults.description import Description, Wording, by, is_down
from playground.model import Sort


def _slow(fault: faults.SlowDisk) -> Wording:
    if fault.latency is None:
        event = "The disk[|s] of @ run[s] at normal speed again."
        return Wording(Sort.HEALED, "disk as quick as usual", event, "Restored the speed of {node}'s disk.")
    event = "The disk[|s] of @ slow[s] down: each sync now takes {time}."
    story = "Made {node}'s disk take {time} for each sync."
    caption = "make the disk{s} of {node} take {time} for each sync"
    label = "{time} disk latency on {node}"
    return Wording(Sort.TROUBLE, "disk slow: {time} a sync", event, story, caption, label, time="latency")


def _lying(fault: faults.LyingDisk) -> Wording:
    if fault.lying:
        event = "The disk[|s] of @ start[s] to fake syncs: a sync reports success, but the data is not durable."
        story = "Made {node}'s disk lie about syncs."
        caption = "make the disk{s} of {node} lie about syncs"
        return Wording(Sort.TROUBLE, "disk lies about syncs", event, story, caption, "fake disk syncs on {node}")
    event = "Syncs on the disk[|s] of @ work normally again."
    story = "Made {node}'s disk sync correctly again."
    caption = "make the disk{s} of {node} sync correctly again"
    return Wording(Sort.HEALED, "disk is honest", event, story, caption, "durable disk syncs on {node}")


def _corrupt(fault: faults.CorruptDisk) -> Wording:
    event = "A bit flips in a record on the disk[|s] of @."
    story = "Flipped a bit on {node}'s disk."
    caption = f"flip a bit {'in the {place} ' if fault.place else ''}on the disk{{s}} of {{node}}"
    label = "disk corruption on {node}"
    return Wording(Sort.TROUBLE, "disk: a bit of a record is flipped", event, story, caption, label)


DISKS: tuple[Description, ...] = (
    Description(
        "disk slow",
        "disk NODES slow TIME",
        "make each disk sync take TIME",
        "disk n2 slow 50ms",
        grammar='"disk" nodes "slow" duration',
        wording=_slow,
        samples=(faults.SlowDisk("n5", 20_000), faults.SlowDisk("n5", None)),
        write=lambda nodes, latency: f"disk {nodes} slow {write_duration(latency)}",
        undo=by("disk ok"),
    ),
    Description(
        "disk fail",
        "disk NODES fail",
        "make the next disk write fail, which crashes the node",
        "disk n2 fail",
        grammar='"disk" nodes "fail"',
        wording=Wording(
            Sort.TROUBLE,
            "disk: the next write fails",
            "The next disk write on @ will fail.",
            "Made the next write to {node}'s disk fail.",
            caption="make the next write to the disk{s} of {node} fail",
            label="disk write failure on {node}",
        ),
        samples=(faults.FailDisk("n5"),),
    ),
    Description(
        "disk lie",
        "disk NODES lie",
        "make syncs report success without making data durable",
        "disk n2 lie",
        grammar='"disk" nodes "lie"',
        wording=_lying,
        samples=(faults.LyingDisk("n5"), faults.LyingDisk("n5", False)),
        undo=by("disk honest"),
    ),
    Description(
        "disk honest",
        "disk NODES honest",
        "make syncs durable again after `disk lie`",
        "disk n2 honest",
        grammar='"disk" nodes "honest"',
        make=lambda node: faults.LyingDisk(node, False),
    ),
    Description(
        "disk corrupt",
        "disk NODES corrupt [NAME]",
        "flip a bit in a stored record (for example, in the `log` or `snapshot`), so that the node fails to start",
        "disk n2 corrupt",
        grammar='"disk" nodes "corrupt" [key]',
        wording=_corrupt,
        samples=(faults.CorruptDisk("n5"),),
        write=lambda nodes, *place: " ".join((f"disk {nodes} corrupt", *place)),
        read=lambda place: (place,) if place else (),
        suits=lambda node: True,
        undo=by("disk ok"),
    ),
    Description(
        "disk unreadable",
        "disk NODES unreadable",
        "make disk reads fail, so that the node cannot start",
        "disk n2 unreadable",
        grammar='"disk" nodes "unreadable"',
        wording=Wording(
            Sort.TROUBLE,
            "disk: reads fail, so no service can start",
            "The disk[|s] of @ become[s] unreadable, so no service can start there.",
            "Made {node}'s disk unreadable.",
            caption="make the disk{s} of {node} unreadable",
            label="unreadable disk on {node}",
        ),
        samples=(faults.UnreadableDisk("n5"),),
        undo=by("disk ok"),
    ),
    Description(
        "disk full",
        "disk NODES full",
        "fill the disk: writes block, and a broker in the production preset halts",
        "disk n2 full",
        grammar='"disk" nodes "full"',
        wording=Wording(
            Sort.TROUBLE,
            "disk full: writes wait for room, and are not acknowledged",
            "The disk[|s] of @ [is|are] full, so writes block.",
            "Filled {node}'s disk.",
            caption="fill the disk{s} of {node}",
            label="full disk on {node}",
        ),
        samples=(faults.FullDisk("n5"),),
        undo=by("disk ok"),
    ),
    Description(
        "disk wipe",
        "disk NODES wipe",
        "erase the disk of a node that is down",
        "disk n2 wipe",
        grammar='"disk" nodes "wipe"',
        wording=Wording(
            Sort.TROUBLE,
            "disk wiped",
            "The disk[|s] of @ [is|are] wiped.",
            "Erased {node}'s disk.",
            caption="erase the disk{s} of {node}",
            label="disk wipe on {node}",
        ),
        samples=(faults.WipeDisk("n5"),),
        suits=is_down,
    ),
    Description(
        "disk ok",
        "disk NODES ok",
        "clear all disk faults",
        "disk n2 ok",
        grammar='"disk" nodes "ok"',
        wording=Wording(
            Sort.HEALED,
            "disk is well again",
            "The disk[|s] of @ work[s] normally again.",
            "Repaired {node}'s disk.",
            caption="repair the disk{s} of {node}",
            label="disk repair on {node}",
        ),
        samples=(faults.MendDisk("n5"),),
    ),
)

"""The faults of one moment: of a single message or timer, or at a trigger; and `calm`, which ends all."""

from nodes import faults
from playground.io import write_duration
from playground.language.faults.description import Description, Wording
from playground.model import Sort


def _timer(timer: str, service: str | None) -> str:
    return f"{service}: {timer}" if service else timer


def _write_postpone(nodes: str, timer: str, service: str | None, extra: int) -> str:
    return f"postpone {_timer(timer, service)} on {nodes} by {write_duration(extra)}"


MOMENTS: tuple[Description, ...] = (
    Description(
        "deliver",
        "deliver #N",
        "deliver in-flight message N immediately",
        "deliver #48",
        grammar='"deliver" MESSAGE',
        wording=Wording(
            Sort.TROUBLE,
            "message #{number} arrives now",
            "Message #{number} is delivered immediately.",
            "Delivered message #{number}.",
            caption="deliver message #{number}",
        ),
        samples=(faults.DeliverMessage(48),),
    ),
    Description(
        "hold",
        "hold #N",
        "hold message N until it is released",
        "hold #48",
        grammar='"hold" MESSAGE',
        wording=Wording(
            Sort.TROUBLE,
            "message #{number} is held",
            "Message #{number} is held back.",
            "Held back message #{number}.",
            caption="hold back message #{number}",
        ),
        samples=(faults.HoldMessage(48),),
    ),
    Description(
        "release",
        "release #N",
        "deliver held message N",
        "release #48",
        grammar='"release" MESSAGE',
        caption="release message #{number}",
        make=faults.DeliverMessage,
    ),
    Description(
        "drop",
        "drop #N",
        "drop message N",
        "drop #48",
        grammar='"drop" MESSAGE',
        wording=Wording(
            Sort.TROUBLE,
            "message #{number} is dropped",
            "Message #{number} is dropped.",
            "Dropped message #{number}.",
            caption="drop message #{number}",
        ),
        samples=(faults.DropMessage(48),),
    ),
    Description(
        "double",
        "double #N",
        "deliver message N twice",
        "double #48",
        grammar='"double" MESSAGE',
        wording=Wording(
            Sort.TROUBLE,
            "message #{number} arrives twice",
            "Message #{number} is duplicated.",
            "Duplicated message #{number}.",
            caption="duplicate message #{number}",
        ),
        samples=(faults.DoubleMessage(48),),
    ),
    Description(
        "delay",
        "delay #N TIME",
        "delay message N by TIME, so that later messages can overtake it",
        "delay #48 20ms",
        grammar='"delay" MESSAGE duration',
        wording=Wording(
            Sort.TROUBLE,
            "message #{number} arrives {time} later",
            "Message #{number} is delayed by {time}.",
            "Delayed message #{number} by {time}.",
            caption="delay message #{number} by {time}",
            time="extra",
        ),
        samples=(faults.DelayMessage(48, 20_000),),
    ),
    Description(
        "fire",
        "fire [SERVICE:] TIMER on NODES",
        "make a timer expire immediately",
        "fire election on n2",
        grammar='"fire" [NAME ":"] key "on" nodes',
        make=lambda node, timer, service: faults.FireTimer(node, service, timer),
        wording=Wording(
            Sort.TROUBLE,
            "{service}: timer {timer} runs out early",
            "The {timer} timer of the {service} service on @ is made to fire early.",
            "Made the {timer} timer of {service} on {node} expire early.",
            caption="make the {timer} timer of {node} expire",
        ),
        samples=(faults.FireTimer("n5", "store", "election"),),
        write=lambda nodes, timer, service: f"fire {_timer(timer, service)} on {nodes}",
        read=lambda service, timer: (timer, service),
    ),
    Description(
        "postpone",
        "postpone [SERVICE:] TIMER on NODES by TIME",
        "postpone a timer by TIME",
        "postpone election on n2 by 200ms",
        grammar='"postpone" [NAME ":"] key "on" nodes "by" duration',
        make=lambda node, timer, service, extra: faults.PostponeTimer(node, service, timer, extra),
        wording=Wording(
            Sort.TROUBLE,
            "{service}: timer {timer} runs out {time} later",
            "The {timer} timer of the {service} service on @ is postponed by {time}.",
            "Postponed the {timer} timer of {service} on {node}.",
            caption="postpone the {timer} timer of {node} by {time}",
            time="extra",
        ),
        samples=(faults.PostponeTimer("n5", "store", "election", 20_000),),
        write=_write_postpone,
        read=lambda service, timer, extra: (timer, service, extra),
    ),
    Description(
        "when",
        "when NODE receives|sends MESSAGE FAULT",
        "inject the fault right after the node (`it`) handles or sends this message; fail if that never happens",
        "when n2 receives AppendEntries kill it",
        samples=(faults.When("n5", "sends", "AppendEntries", (faults.Kill("n1"),)),),
    ),
    Description(
        "when",
        "when NODE saves|syncs NAME FAULT",
        "inject the fault when the node writes NAME, either before the disk sync (`saves`) or right after it (`syncs`)",
        "when n1 saves snapshot power-loss n1",
    ),
    Description(
        "whenever",
        "whenever ...",
        "like `when`, but inject the fault on every occurrence",
        "whenever n1 sends TimeoutNow isolate n1",
    ),
    Description(
        "calm",
        "calm",
        "clear all faults except clock skew: heal links and disks, stop drift, and start every node",
        "calm",
        wording=Wording(
            Sort.HEALED,
            "calm: links, disks, clocks and nodes are well",
            "All faults end, but no clock is reset.",
            "Cleared all process, network and disk faults, and stopped any clock drift.",
        ),
        samples=(faults.Calm(),),
    ),
)

"""Causes of failures that a program's author may never have met on one computer, each with its usual cure."""

from collections.abc import Iterator, Sequence

from playground.checks import Remark
from playground.io import brief
from playground.nemesis import Life
from playground.text import join_with_and
from playground.usercode.hosts.program.activity import Activity


def time_wait(node: str, port: int) -> Remark:
    fact = f"the program on {node} could not bind port {port}, because an old connection is still in TIME_WAIT"
    return Remark("time-wait", fact, "set SO_REUSEADDR before bind")


def partial_read(node: str, sender: str) -> Remark:
    fact = f"the program on {node} stopped reading just before more bytes from {sender} arrived"
    return Remark(
        "partial-read",
        fact,
        "one recv may return part of a message, so keep reading up to a delimiter or a known length",
    )


def loading(node: str) -> Remark:
    fact = f"Redis returned LOADING to the program on {node} while loading its data after a restart"
    return Remark("loading", fact, "retry the command, as you would after a lost connection")


def torn_files(lives: Sequence[tuple[str, Activity]]) -> Iterator[Remark]:
    """For each program that crashes on a file which an earlier life has changed, and has not synced."""
    unsynced: dict[tuple[str, int], str] = {}
    for node, life in lives:
        if (read := life.fatal_file) and (node, read.file) in unsynced:
            fact = f"{node} cannot start after reading {brief(read.name, 100)}, which it had written without fsync"
            cure = "a crash can tear such a file, so write a new one, fsync it, and move it with os.replace"
            yield Remark("torn-file", f"{fact}{unsynced[node, read.file]}", cure)
        for file, place in life.written_at.items():
            if file in life.unsynced:
                unsynced[node, file] = place
            elif not read:
                unsynced.pop((node, file), None)


def separate_disks(lives: Sequence[tuple[str, Life]]) -> Remark | None:
    """For programs that have created the same path, and so may mean to share it."""
    creators: dict[str, dict[str, None]] = {}
    for node, life in lives:
        for path in life.created:
            creators.setdefault(path, {})[node] = None
    for path, nodes in creators.items():
        if len(nodes) > 1:
            fact = f"each program has its own disk, so {join_with_and([*nodes])} each have their own {brief(path, 100)}"
            return Remark("separate-disks", fact, "to share it, run them as threads of one program")
    return None

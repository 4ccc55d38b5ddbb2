"""Finds the disks on which an entry of a Raft log is durable, that is, would survive a power loss now.

The disks are examined, not what machines believe about them. A lying disk is believed, because no server can know
better; other checks find the consequences of the lie.
"""

from algorithms.machine import Append, Erase, Save, Trim
from algorithms.raft.messages import Configuration, Entry, HardState, Snapshot
from nodes.disk import Disk
from nodes.world import World


def durable_on(disk: Disk, service: str, index: int, term: int) -> bool:
    """Whether the entry of this index and term, or a snapshot that covers it, is durable on `disk`."""
    journal = disk.durable.journals.get((service, "log"))
    if journal is not None and 0 <= index - journal.first < len(journal.records):
        record = journal.records[index - journal.first]
        if type(record) is Entry and record.term == term:
            return True
    snapshot = disk.durable.cells.get((service, "snapshot"))
    if type(snapshot) is Snapshot and snapshot.last_included_index >= index:
        return True
    lies = disk.lied_about()
    return bool(lies) and any(_holds(write, index, term) for owner, write in lies if owner == service)


def votes_for(world: World, service: str, candidate: str, term: int, voters: tuple[str, ...]) -> tuple[str, ...]:
    """The voters that have their vote for `candidate` on disk. A voter that is already in a later term is assumed to
    have voted for it."""
    return tuple(name for name in voters if name in world.nodes and _has_voted(world, service, name, candidate, term))


def _has_voted(world: World, service: str, name: str, candidate: str, term: int) -> bool:
    disk = world.nodes[name].disk
    found = [disk.durable.cells.get((service, "hard_state"))]
    found += [write.value for owner, write in disk.lied_about() if owner == service and isinstance(write, Save)]
    states = [state for state in found if isinstance(state, HardState)]
    return any(
        state.current_term > term or (state.current_term == term and state.voted_for == candidate) for state in states
    )


def _holds(write: Save | Append | Trim | Erase, index: int, term: int) -> bool:
    match write:
        case Append(_, first, records) if first <= index < first + len(records):
            record = records[index - first]
            return isinstance(record, Entry) and record.term == term
        case Save(_, Snapshot() as snapshot):
            return snapshot.last_included_index >= index
    return False


def holders(world: World, service: str, names: tuple[str, ...], index: int, term: int) -> tuple[str, ...]:
    """The servers that have the entry on disk."""
    nodes = world.nodes
    return tuple([name for name in names if name in nodes and durable_on(nodes[name].disk, service, index, term)])


def lacking(configuration: Configuration, having: tuple[str, ...]) -> tuple[str, ...]:
    """The voters that are not in `having`, if those in it are not a majority (of both halves, for a joint
    configuration)."""
    for voters in (configuration.voters, configuration.old_voters):
        if voters and 2 * len(set(voters).intersection(having)) <= len(voters):
            return tuple(name for name in voters if name not in having)
    return ()

"""The reference's table of ZooKeeper requests."""

from collections.abc import Iterator

from algorithms.keeper.requests import LARGEST_MULTI_READ
from playground.io import size
from playground.protocols.zookeeper.protocol import Op

COLUMNS = ("request (opcode)", "specific errors", "notes")

OF_CREATE = "NONODE NODEEXISTS NOAUTH INVALIDACL NOCHILDRENFOREPHEMERALS"
OF_READS = "NONODE NOAUTH"
BY_KIND = "As in 3.9, `Data` and `Children` match only one-time watches. The persistent watch types are supported."

NOTES = {
    Op.CREATE: ("create", OF_CREATE, ""),
    Op.CREATE_2: ("create2", OF_CREATE, ""),
    Op.CREATE_CONTAINER: ("createContainer", OF_CREATE, "Empty ones are deleted every `container_interval`."),
    Op.CREATE_TTL: ("createTTL", OF_CREATE, "Works without `extendedTypesEnabled`."),
    Op.DELETE: ("delete", "NONODE NOAUTH BADVERSION NOTEMPTY", "The root and the system znodes give `BADARGUMENTS`."),
    Op.EXISTS: ("exists", "NONODE", "As in 3.8.0, it needs no permission. ZooKeeper 3.8.6 requires `r`."),
    Op.GET_DATA: ("getData", OF_READS, ""),
    Op.SET_DATA: ("setData", "NONODE NOAUTH BADVERSION", ""),
    Op.GET_ACL: ("getACL", OF_READS, ""),
    Op.SET_ACL: ("setACL", "NONODE NOAUTH BADVERSION INVALIDACL", "The schemes are `world`, `auth`, `digest`, `ip`."),
    Op.GET_CHILDREN: ("getChildren", OF_READS, "The names are sorted. ZooKeeper promises no order."),
    Op.GET_CHILDREN_2: ("getChildren2", OF_READS, "The names are sorted."),
    Op.SYNC: ("sync", "", ""),
    Op.PING: ("ping", "", ""),
    Op.CHECK: ("check", "NONODE NOAUTH BADVERSION", "Outside a multi, it returns `UNIMPLEMENTED`."),
    Op.MULTI: ("multi", "RUNTIMEINCONSISTENCY", "Each operation can also return its own errors."),
    Op.RECONFIG: ("reconfig", "UNIMPLEMENTED", "Not supported, because the voters are fixed."),
    Op.CHECK_WATCHES: ("checkWatches", "NOWATCHER", BY_KIND),
    Op.REMOVE_WATCHES: ("removeWatches", "NOWATCHER", BY_KIND),
    Op.MULTI_READ: ("multiRead", OF_READS, f"Reads fail independently. Result limit: {size(LARGEST_MULTI_READ)}."),
    Op.AUTH: ("auth", "AUTHFAILED", "The only scheme is `digest`."),
    Op.SET_WATCHES: ("setWatches", "", ""),
    Op.SASL: ("sasl", "AUTHFAILED", "Not supported, because there are no accounts."),
    Op.GET_EPHEMERALS: ("getEphemerals", "", ""),
    Op.GET_ALL_CHILDREN_NUMBER: ("getAllChildrenNumber", OF_READS, ""),
    Op.SET_WATCHES_2: ("setWatches2", "", ""),
    Op.ADD_WATCH: ("addWatch", "", ""),
    Op.WHO_AM_I: ("whoAmI", "", "Every client has the address 127.0.0.1."),
    Op.CLOSE_SESSION: ("closeSession", "", ""),
}


def rows() -> Iterator[tuple[str, str, str]]:
    """The requests that are served, with those that share their errors and notes in one row."""
    requests: dict[tuple[str, str], list[str]] = {}
    for op in Op:
        if op is not Op.ERROR:
            name, errors, notes = NOTES[op]
            requests.setdefault((errors, notes), []).append(f"`{name}` ({op.value})")
    for (errors, notes), names in requests.items():
        yield ", ".join(names), ", ".join(f"`{error}`" for error in errors.split()), notes

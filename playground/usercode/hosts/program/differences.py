"""Where a simulated program can still tell that it is not on Linux.

The reference shows this table. Tests compare small programs and CPython's own tests with Linux, and fail on any
difference that no row names, and on a probe that a row names in vain.
"""

from collections.abc import Iterator
from typing import NamedTuple


class Difference(NamedTuple):
    """`probes` are functions in the tests' `probes.py`. `cpython` is a pattern for names of CPython's tests."""

    what: str
    why: str
    probes: tuple[str, ...] = ()
    cpython: str = ""


RARE = "Services rarely depend on it."
REPEATABLE = "A run must be the same on every computer."

DIFFERENCES = (
    Difference(
        "Threads do not switch in the middle of a computation. In a plain program, a loop that busy-waits on a "
        "variable is made to sleep.",
        "CPython switches threads on a real timer, which a seed cannot reproduce.",
        cpython="test_can_interrupt_tight_loops",
    ),
    Difference("`os.listdir` is sorted.", REPEATABLE, ("listdir_is_sorted",)),
    Difference("There is no limit on open descriptors.", REPEATABLE, ("descriptor_limit",)),
    Difference("`os.stat` reports the run's start time for real files and directories.", REPEATABLE),
    Difference(
        "Permissions are kept but not enforced, as for root. The umask is 022, `chown` does nothing, and a file has "
        "a single timestamp and one hard link.",
        "A node has one user.",
    ),
    Difference(
        "`lockf` never waits, and descriptors are never inheritable.",
        "A node has one process.",
        cpython="InheritanceTest",
    ),
    Difference(
        "An `mmap` of a simulated file has indexing, slicing, `resize` and `flush`, but is not a buffer.",
        "The disk would not see writes through a buffer.",
        ("mmap_view",),
    ),
    Difference(
        "Only these socket options have an effect: `SO_REUSEADDR`, `SO_REUSEPORT`, `SO_RCVTIMEO`, `SO_SNDTIMEO`, "
        "`SO_LINGER` of 0 s, `IPV6_V6ONLY`, and the keep-alive options. If sockets share a port, the newest gets "
        "all the traffic.",
        "There is no congestion control or multicast, and buffers have fixed sizes.",
        cpython="test_abort_clients",
    ),
    Difference(
        "Only these flags of `send` and `recv` have an effect: `MSG_PEEK`, `MSG_DONTWAIT` and `MSG_WAITALL`. `recvmsg` "
        "returns no flags, and `sendmsg` takes no ancillary data.",
        RARE,
        cpython="testRecvmsgTrunc|testSendmsg.*Cmsg|SendRecvFdsTests",
    ),
    Difference(
        "A write of more than 1,400 bytes to another program arrives in several pieces, even on `localhost`.",
        "Each program has a node of its own.",
    ),
    Difference(
        "The backlog of `listen` is never full.",
        "Programs have no [capacity](../guide/what-if.md#limits-of-the-capacity-model).",
        ("backlog_fills",),
    ),
    Difference("A datagram to a closed port causes no error.", "There is no ICMP.", ("udp_refused",)),
    Difference(
        "There is no IPv6. A server that binds `::` gets IPv4, and with `one_host`, `::1` stands for 127.0.0.1.",
        "Nodes have one address.",
        cpython="test_tcp6|test_dual_stack_client_v6|CreateServerTest.test_address",
    ),
    Difference(
        "`EPOLLET` is ignored, `epoll` accepts files, and `select` and `poll` wake when a descriptor is closed.",
        "Programs must already tolerate spurious events.",
        ("edge_triggered",),
        "test_register_file",
    ),
    Difference("Abstract names of Unix sockets are plain text.", RARE, cpython="TestLinuxAbstractNamespace"),
    Difference("Only the main thread has a signal mask.", "It handles all signals."),
    Difference(
        "Some invalid arguments are accepted, or raise another exception.",
        "Correct programs do not pass them.",
        cpython="LockTests.test_timeout|_overflow|BadArgs|invalidfd",
    ),
    Difference(
        "Locks, threads and selectors have other reprs and private members. `_queue`, subinterpreters and the C API "
        "do not work with simulated threads.",
        "The simulation replaces these classes with its own.",
        cpython="CSimpleQueue|Subinterp|SetAsyncExc|test_modify$|test_threading.*(repr|various_ops|__all__|limbo|"
        "tstate|shutdown_locks|disallow|thread_None|no_subclass|change_name)",
    ),
)

COLUMNS = ("in the simulation", "why")


def rows() -> Iterator[tuple[str, str]]:
    """For the reference."""
    return ((difference.what, difference.why) for difference in DIFFERENCES)

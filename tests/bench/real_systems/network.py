"""Gives the benchmark a network of its own, and drops packets in it.

Server number N listens on 127.0.0.(10+N). On loopback, all connections come from 127.0.0.1, so each node runs with a
group id of its own, which marks the connections that it opens. Those of the benchmark itself meet no fault.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path

INSIDE = "BESIDE_REAL_HAS_NAMESPACE"
SERVERS = ("n1", "n2", "n3", "n4", "n5")
CLIENT_NODES = ("app1", "c1", "c2", "c3")
NODES = (*SERVERS, *CLIENT_NODES)
SYSCTL = Path("/proc/sys/net")
"""The settings of the present network namespace."""
MILLION = 1_000_000

Link = tuple[str, str]
"""A source and a target."""


def number_of(server: str) -> int:
    return int(server.removeprefix("n"))


def address_of(server: str) -> str:
    return f"127.0.0.{10 + number_of(server)}"


def group_of(node: str) -> int:
    return 5001 + NODES.index(node)


def is_inside() -> bool:
    """Whether this is the first process of the namespaces that `enter` makes."""
    return INSIDE in os.environ and os.getpid() == 1


def enter() -> None:
    """Start this program again in new namespaces. When it ends, the kernel kills every process that it has started."""
    unshare = ["unshare", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"]
    command = ["setpriv", "--pdeathsig", "KILL", *unshare, sys.executable, "-u", *sys.argv]
    os.execvpe(command[0], command, {**os.environ, INSIDE: "1"})


def set_up() -> None:
    if not is_inside() or [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise SystemExit("Links are cut only in a network namespace of the benchmark's own.")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    _nft("add table ip links")
    _nft("add chain ip links marks { type filter hook output priority 0; }")
    # A packet that is dropped on arrival gives its sender no error, as on a real network.
    _nft("add chain ip links cuts { type filter hook input priority 0; }")
    for group in map(group_of, NODES):
        _nft(f"add rule ip links marks ct state new meta skgid {group} ct mark set {group}")
    # The filter must not lose track of a connection whose reset it has dropped, or later packets would pass a cut.
    (SYSCTL / "netfilter/nf_conntrack_tcp_timeout_close").write_text("300", encoding="ascii")
    (SYSCTL / "netfilter/nf_conntrack_tcp_be_liberal").write_text("1", encoding="ascii")


def versions() -> dict[str, str]:
    """What decides how TCP reacts to a loss."""
    control = (SYSCTL / "ipv4/tcp_congestion_control").read_text(encoding="ascii").strip()
    return {"kernel": os.uname().release, "congestion_control": control}


def drop(shares: Mapping[Link, float]) -> None:
    """From now on, drop this share of the packets on each of these links, and none on the others."""
    rules = ["flush chain ip links cuts"]
    for link, share in shares.items():
        chance = f"numgen random mod {MILLION} < {round(share * MILLION)}" if share < 1 else ""
        rules += [f"add rule ip links cuts {packets} {chance} drop" for packets in _packets_on(*link)]
    _nft("; ".join(rules))


def _packets_on(source: str, target: str) -> Iterator[str]:
    """Either end may have opened the connection, but only a server accepts one."""
    if target in SERVERS:
        yield f"ct mark {group_of(source)} ip daddr {address_of(target)}"
    if source in SERVERS:
        yield f"ct mark {group_of(target)} ip saddr {address_of(source)}"


def heal() -> None:
    drop({})


def has_recovered() -> bool:
    """Whether no connection still waits to repeat a lost packet."""
    command = ["ss", "--tcp", "--info", "--numeric", "state", "established", "state", "syn-sent"]
    return "backoff:" not in subprocess.check_output(command, text=True)


def _nft(command: str) -> None:
    subprocess.run(["nft", command], check=True)

"""Gives the benchmark a network of its own, and cuts links in it.

Server number N listens on 127.0.0.(10+N) and runs with the group id 5000+N. On loopback, all connections come from
127.0.0.1, so only that group id shows which server has opened one. Connections of clients have no such mark.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys

INSIDE = "BESIDE_REAL_HAS_NAMESPACE"
MOST_SERVERS = 5


def number_of(server: str) -> int:
    return int(server.removeprefix("n"))


def address_of(server: str) -> str:
    return f"127.0.0.{10 + number_of(server)}"


def group_of(server: str) -> int:
    return 5000 + number_of(server)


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
    for number in range(1, MOST_SERVERS + 1):
        _nft(f"add rule ip links marks ct state new meta skgid {group_of(f'n{number}')} ct mark set {number}")


def isolate(server: str) -> None:
    """Drop all packets between this server and the others. Clients still reach it."""
    number = number_of(server)
    address = address_of(server)
    opened_by_it = f"ct mark {number} ct original ip daddr != {address}"
    opened_by_others = f"ct mark != 0 ct mark != {number} ct original ip daddr {address}"
    _nft(f"add rule ip links cuts {opened_by_it} drop; add rule ip links cuts {opened_by_others} drop")


def heal() -> None:
    _nft("flush chain ip links cuts")


def _nft(command: str) -> None:
    subprocess.run(["nft", command], check=True)

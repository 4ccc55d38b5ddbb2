"""The base class of a node in Python: three methods to write, and a few to call."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import msgspec

from algorithms.maelstrom.protocol import DISK, OPERATOR, TIMER, Body, ErrorCode, error

_ENCODE = msgspec.json.Encoder().encode


class Node:
    """The base class for your own server. An instance lives from one start of the server until it stops. Implement
    `on_message`, and `on_start` and `on_timer` if you need them.

    A message is a dict: the fields of its body, such as `"type"`, and its sender under `"src"`. Whatever you send or
    save is copied as JSON, so tuples and sets come back as lists, and the keys of a dict as strings.
    """

    workload: str | dict[str, dict[str, Any]] = "lin-kv"
    """What the clients ask for: the name of a workload, or your own types of request with their fields.

    In `{"push": {"value": int}, "pop": {}}`, `int` stands for a new number each time. With `{}` there are no clients.
    The attribute `model` may then say which answers are right.
    """
    faults = "partition"
    """What happens to the cluster, as in `--with faults=partition+kill`.

    If you leave it unset, `playground sweep` injects more: faults of links and pauses, and crashes if the node saves.
    """

    name: str
    nodes: list[str]
    """All servers, in the same order on each."""
    peers: list[str]
    """All servers but this one."""
    neighbours: list[str]
    """The peers that the workload `broadcast` suggests; they are known after `on_start`."""
    init: Body
    """The message that started this life."""
    now: float
    """The node's monotonic clock, seconds."""

    def on_start(self) -> None:
        """Called each time the node starts. Only values stored with `save` survive a restart; read them with `load`."""

    def on_message(self, message: Body) -> None:
        """Handle an incoming message. By default, a message of type `echo` is dispatched to `on_echo`, and so on."""
        handler = getattr(self, f"on_{message['type']}", None)
        if handler is not None and getattr(handler, "__func__", None) is not Node.on_members_changed:
            handler(message)
        elif "in_reply_to" not in message:  # A reply may be a copy, or nobody may have cared for it.
            self.__missing = f"on_{message['type']}"
            if "msg_id" in message:
                self.fail(message, ErrorCode.NOT_SUPPORTED, f"there is no method {self.__missing}")

    def on_timer(self, name: str) -> None:
        """Called when the timer `name` expires. A timer fires only once, unless you set it again."""
        if type(self).on_timer is Node.on_timer:
            self.__missing = "on_timer"

    def on_members_changed(self, members: list[str], epoch: int) -> None:
        """Called after `nodes` and `peers` have been updated for a membership change. Implement it if servers may join
        and leave.

        After every `on_start` it is called for each epoch so far, in order, from epoch 0 with the first members. Of
        later changes, each server hears at its own time. A server that has left keeps running.
        """

    # ------------------------------------------------------------ what a node can do

    def send(self, target: str, type: str, /, **fields: Any) -> None:
        """Send a message. It may be lost, late or delivered twice. Write `from_` for a field named `from`."""
        if "_ " in " ".join(fields) + " ":  # Much faster than to copy the fields of every message.
            fields = {name.removesuffix("_"): value for name, value in fields.items()}
        self.__emit(target, {"type": type, **fields})

    def call(self, target: str, type: str, then: Callable[[Body], object], /, **fields: Any) -> None:
        """Send a request, and call `then` with its reply or error, at most once."""
        self.__last_id += 1
        self.__calls[self.__last_id] = then
        self.send(target, type, **fields, msg_id=self.__last_id)

    def reply(self, request: Body, /, **fields: Any) -> None:
        """Respond to a message. Unless `fields` has a `type`, the reply's type is the request's type plus `_ok`."""
        link = {"in_reply_to": request["msg_id"]} if "msg_id" in request else {}
        self.send(request["src"], f"{request['type']}_ok", **fields | link)

    def fail(self, request: Body, code: int, text: str = "") -> None:
        """Respond to a request with an error; `ErrorCode` has the codes."""
        self.reply(request, **error(code, text))

    def forward(self, request: Body, target: str) -> None:
        """Forward a request on behalf of its sender, so that `target` replies directly to that sender."""
        self.__emit(target, {name: value for name, value in request.items() if name != "src"}, request["src"])

    def set_timer(self, name: str, seconds: float, longest: float | None = None) -> None:
        """Set or reset a timer. With `longest`, it expires after a random time between `seconds` and `longest`."""
        self.send(TIMER, "set", name=name, ms=seconds * 1_000, max_ms=(longest or seconds) * 1_000)

    def cancel_timer(self, name: str) -> None:
        """Cancel a timer, if it is set."""
        self.send(TIMER, "cancel", name=name)

    def save(self, name: str, value: Any) -> None:
        """Write a value to disk atomically. Messages that you send afterwards are delayed until it is durable."""
        self.__saved[name] = msgspec.json.encode(value)
        self.send(DISK, "save", name=name, value=msgspec.Raw(self.__saved[name]))

    def load(self, name: str, default: Any = None) -> Any:
        """Return the value that was last saved under this name, even before a restart, or `default` if there
        is none.
        """
        return msgspec.json.decode(self.__saved[name]) if name in self.__saved else default

    # ------------------------------------------------------------ for the playground

    def __call__(self, source: str, body: Body, now: int) -> list[str]:
        """Take a message at local time `now` (us), and return the lines that a program would have written.

        `init` comes first, to an object from `__new__`: the constructor runs once the node knows its name.
        """
        self.__lines: list[str] = []
        self.__missing = ""
        self.now = now / 1e6
        message = {**body, "src": source}
        if source == TIMER:
            self.on_timer(body["name"])
        elif source == OPERATOR and body["type"] == "init":
            self.__boot(message, now)
        elif source == OPERATOR and body["type"] == "members":
            self.nodes = list(body["members"])
            self.peers = [member for member in self.nodes if member != self.name]
            self.on_members_changed(body["members"], body["epoch"])
        elif source == OPERATOR:
            self.neighbours = body["topology"][self.name]
            self.reply(message)
        elif "in_reply_to" in body and body["in_reply_to"] in self.__calls:
            self.__calls.pop(body["in_reply_to"])(message)
        else:
            self.on_message(message)
        return self.__lines

    @staticmethod
    def _missing_handler(node: Node) -> str:
        """The method that the last turn would have called if the class had it; usually empty."""
        return node.__missing

    def __boot(self, init: Body, now: int) -> None:
        self.init = init
        self.name = init["node_id"]
        self.nodes = init["node_ids"]
        self.peers = [node for node in self.nodes if node != self.name]
        self.neighbours = list(self.peers)
        self.__saved = {name: msgspec.json.encode(value) for name, value in init.get("saved", {}).items()}
        self.__calls: dict[int, Callable[[Body], object]] = {}
        self.__last_id: int = now  # A late reply to an earlier life then matches no call of this one.
        self.reply(init)
        type(self).__init__(self)
        self.on_start()

    def __emit(self, target: str, body: Body, source: str = "") -> None:
        self.__lines.append(_ENCODE({"src": source or self.name, "dest": target, "body": body}).decode())

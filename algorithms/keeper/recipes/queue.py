"""The distributed queue: sequential znodes, of which the lowest number is first (ZooKeeper recipes, "Queues").

The client that deletes an item has it. Of two that try, one is told that the znode is gone, and takes the next item.
"""

from __future__ import annotations

import re

from algorithms.keeper.client.state import Client, Recipe, Sendable
from algorithms.keeper.commands import Create, Delete, Enqueue, GetChildren, GetData, Mode
from algorithms.keeper.errors import Error
from algorithms.keeper.messages import ChildrenAre, Created, DataIs, Reply
from algorithms.keeper.recipes.znodes import Directory
from algorithms.keeper.tree.paths import child_of, name_of, number_of
from algorithms.machine import Failed, Ok, Record, Unknown

PREFIX = "qn-"
ITEM = re.compile(rf"{PREFIX}\d{{10,}}")
"""The name of an item. The directory may hold other znodes."""


class EnqueueRecipe(Recipe):
    """Adds one item."""

    name = "enqueue"
    item = ""

    def begin(self, request_id: int, command: Record) -> None:
        assert isinstance(command, Enqueue), f"{command} enqueues nothing"
        self.request_id = request_id
        self.item = command.item
        self._create()

    def _create(self) -> None:
        self.ask(Create(child_of(self.path, PREFIX), self.item, Mode.PERSISTENT_SEQUENTIAL))

    def replied(self, operation: Sendable, reply: Reply) -> None:
        if reply.error is Error.NONODE:
            Directory(self)
            self._create()
        elif isinstance(reply.result, Created):
            self.end(Ok(name_of(reply.result.path)))
        else:
            self.fail(reply.error)

    def unsure(self, operation: Sendable, why: str) -> None:
        """To try again could add the item twice."""
        self.end(Unknown(why))


class DequeueRecipe(Recipe):
    """Waits for an item and takes it."""

    name = "dequeue"

    def __init__(self, client: Client, path: str) -> None:
        super().__init__(client, path)
        self._item = ""

    def begin(self, request_id: int, command: Record) -> None:
        if self.request_id:
            busy = Failed(f"{self.client.name} is already waiting for an item of {self.path}")
            self.client.end(request_id, busy)
            return
        self.request_id = request_id
        self.keep()
        self.resume()

    def resume(self) -> None:
        self.ask(GetChildren(self.path, watch=True))

    def replied(self, operation: Sendable, reply: Reply) -> None:
        match operation:
            case GetChildren() if reply.error is Error.NONODE:
                Directory(self)
                self.resume()
            case GetChildren() if isinstance(reply.result, ChildrenAre):
                self._first(reply.result.children)
            case GetData(path) if isinstance(reply.result, DataIs):
                self._item = reply.result.data
                self.ask(Delete(path))
            case Delete() if reply.error is Error.OK:
                self.end(Ok(self._item))
            case GetData() | Delete() if reply.error is Error.NONODE:
                self.resume()  # Another client was quicker.
            case _:
                self.fail(reply.error)

    def _first(self, children: tuple[str, ...]) -> None:
        """Read the first item, or wait for one."""
        items = [child for child in children if ITEM.fullmatch(child)]
        if items:
            self.ask(GetData(child_of(self.path, min(items, key=number_of))))
        else:
            self.waits_for = self.path

    def unsure(self, operation: Sendable, why: str) -> None:
        """Only a deletion can be in doubt: this client may have taken the item."""
        self.end(Unknown(f"{why} (the item: {self._item})"))

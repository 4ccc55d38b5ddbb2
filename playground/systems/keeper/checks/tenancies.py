"""Checks that what a client believes to hold is what its session owns: locks, leaderships, barriers and groups.

A client with a live session owns the znode of everything that it holds. A client with no request under way owns no
other znode of a recipe, because nothing would remove that one before the session ends.
"""

from algorithms.keeper.client.state import Client, Recipe
from algorithms.keeper.commands import (
    OPEN_ACL,
    Create,
    Delete,
    Elect,
    EnterBarrier,
    Join,
    Lock,
    Members,
    Multi,
    SetAcl,
)
from algorithms.keeper.recipes.lock import NAME, LockRecipe
from algorithms.keeper.tree.paths import child_of, name_of, parent_of
from algorithms.keeper.zxid import zxid_of
from algorithms.machine import Ok, Record
from nodes.world import World
from playground.checks import Findings
from playground.systems.keeper.checks.names import BARRIERS, ELECTIONS, FENCING, GROUPS, LOCKS, MOVES_ON
from playground.systems.keeper.checks.sequence import Sequence
from playground.systems.keeper.lookup import client_of

HOLDING = {"held": LOCKS, "leading": ELECTIONS, "inside": BARRIERS, "member": GROUPS}
"""The states of a recipe that has got what it asked for, each with its check."""
Entering = Lock | Elect | EnterBarrier | Join
Checked = Entering | Members
OnChildren = Create | Delete | Multi
ENTERING: dict[type, str] = {Lock: "lock", Elect: "election", EnterBarrier: "barrier", Join: "group"}


class TenancyRules:
    """Checks the simulated clients of one service."""

    def __init__(
        self, world: World, service: str, clients: tuple[str, ...], sequence: Sequence, findings: Findings
    ) -> None:
        self._world = world
        self._service = service
        self._clients = clients
        self._sequence = sequence
        self._findings = findings
        self._directories: dict[str, str] = {}
        """By path: the recipe that was asked for there."""
        self._by_hand: dict[str, None] = {}
        """The directories that were changed without a recipe. Nothing is expected of those."""
        self._reported: dict[str, None] = {}
        self._listing: dict[tuple[str, int], int] = {}
        """By client and request id: the newest zxid that the client had seen when it asked for the members."""

    def begun(self, name: str, request_id: int, command: Record) -> None:
        """Take a command of a client."""
        if isinstance(command, Entering):
            self._directories[command.path] = ENTERING[type(command)]
        elif isinstance(command, OnChildren):
            parts = command.operations if isinstance(command, Multi) else (command,)
            self._by_hand.update({operation.path.rpartition("/")[0] or "/": None for operation in parts})
        elif isinstance(command, SetAcl):
            self._by_hand[command.path] = None
        elif isinstance(command, Members) and (client := self._client(name)) is not None:
            self._listing[name, request_id] = client.last_zxid.number

    def ended(self, name: str, request_id: int, command: Record, outcome: Record) -> None:
        """Take the outcome of a client's command."""
        if type(outcome) is not Ok or not isinstance(command, Checked):
            return
        client = self._client(name)
        if client is None:
            return
        if isinstance(command, Members):
            self._listed(client, command.path, str(outcome.value).split(), self._listing.pop((name, request_id), 0))
        elif (recipe := client.recipes.get((ENTERING[type(command)], command.path))) is not None:
            self._must_own(client, recipe)

    def look(self) -> None:
        """Compare each client with the committed tree, which is at least as new as what the client has seen."""
        for name in self._clients if self._directories else ():
            client = self._client(name)
            if client is None:
                continue
            for recipe in client.recipes.values():
                self._must_own(client, recipe)
            if not client.requests.sent and not client.requests.waiting:
                for path in self._sequence.tree.ephemerals.get(client.session_id, ()):
                    self._must_be_used(client, path)

    def _client(self, name: str) -> Client | None:
        machine = client_of(self._world, name, self._service)
        return machine.state if machine is not None else None

    def _must_own(self, client: Client, recipe: Recipe) -> None:
        tree = self._sequence.tree
        if recipe.state not in HOLDING or client.session_id not in tree.sessions or recipe.path in self._by_hand:
            return
        znode = tree.get(recipe.znode)
        if znode is None or znode.ephemeral_owner != client.session_id:
            what = f"{client.name} relies on {recipe.znode} for the {recipe.name} {recipe.path}"
            self._add(HOLDING[recipe.state], client, f"{what}, but its live session does not own that znode")
        elif isinstance(recipe, LockRecipe) and recipe.token != znode.czxid.number:
            what = f"{client.name} has the fencing token {zxid_of(recipe.token)} for {recipe.path}"
            self._add(FENCING, client, f"{what}, but took its place in line at {znode.czxid}")

    def _must_be_used(self, client: Client, path: str) -> None:
        """A lock without a guid is known to leave znodes behind, and an ACL may forbid the client to remove one."""
        above = parent_of(path)
        name = name_of(path)
        recipe = self._directories.get(above)
        directory = self._sequence.tree.get(above)
        if recipe is None or above in self._by_hand or directory is None or directory.acl != OPEN_ACL:
            return
        if name == client.name:
            if not any(recipe.path == above for recipe in client.recipes.values()):
                what = f"{client.name} owns {path}, but is not in the {recipe} and does not try to join or leave it"
                self._add(BARRIERS if recipe == "barrier" else GROUPS, client, what)
        elif name.startswith(f"{client.name}.") and not any(recipe.znode == path for recipe in client.recipes.values()):
            what = f"{client.name} owns {path} but neither holds the lock nor waits for it, so it blocks all others"
            self._add(MOVES_ON, client, what)

    def _listed(self, client: Client, path: str, names: list[str], since: int) -> None:
        """The list has everybody who was a member all the time, and nobody who never was one in that time."""
        sequence = self._sequence
        until = client.last_zxid.number
        history = sequence.histories.get(path)
        moments = [since, *(zxid for zxid in (history.zxids if history else ()) if since < zxid <= until)]
        groups = [self._members(path, zxid) for zxid in moments]
        for name in dict.fromkeys((*groups[0], *names)):
            if not any((name in group) == (name in names) for group in groups):
                told = "is" if name in names else "is not"
                self._add(GROUPS, client, f"{client.name} was wrongly told that {name} {told} a member of {path}")

    def _members(self, path: str, zxid: int) -> list[str]:
        names = self._sequence.children(path, zxid)
        found = ((name, self._sequence.held(child_of(path, name), zxid)) for name in names)
        return [name for name, held in found if held and held.stat.ephemeral_owner and not NAME.fullmatch(name)]

    def _add(self, check: str, client: Client, sentence: str) -> None:
        if sentence not in self._reported:
            self._reported[sentence] = None
            self._findings.add(check, sentence, (client.name,))

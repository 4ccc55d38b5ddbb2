"""What all servers and clients of one cluster have in common: its members, its setting up, and the referee of rules."""

from functools import partial

from algorithms.machine import Record
from playground.usercode.hosts.maelstrom.relays import Relays
from playground.usercode.hosts.maelstrom.rules.declared import declared_in
from playground.usercode.hosts.maelstrom.rules.referee import Referee
from playground.usercode.hosts.maelstrom.rules.rulebook import rulebook
from playground.usercode.hosts.maelstrom.setting_up import SettingUp
from playground.usercode.hosts.maelstrom.settings import MaelstromSettings


class MembersChanged(Record, frozen=True):
    """Tells a server that there is a new epoch. Its class hears of that a little later."""


class Shared:
    """It is part of the world, and is copied with it."""

    def __init__(self, settings: MaelstromSettings, nodes: tuple[str, ...]) -> None:
        self.epochs = [nodes]
        """The members of each epoch so far."""
        self.referee = Referee(declared_in(settings), partial(rulebook, settings), self.epochs)
        self.relays = Relays()
        self.setting_up = SettingUp(settings, nodes)

    @property
    def members(self) -> tuple[str, ...]:
        return self.epochs[-1]

    def toggle(self, node: str) -> None:
        """Begin an epoch in which the node has joined, or has left if it was a member. The caller tells the servers."""
        others = tuple(member for member in self.members if member != node)
        self.epochs.append(others if node in self.members else (*others, node))
        self.referee.after_new_members()

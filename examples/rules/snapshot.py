"""Chandy and Lamport's snapshots of a bank, whose servers pay each other meanwhile."""

import random

from playground import Node, always, in_the_end, sometimes

OPENING_BALANCE = 100


class Bank(Node):
    workload = {}  # There are no clients.
    faults = "pause"  # The algorithm needs links that lose nothing and keep their order.

    def on_start(self):
        self.balance = OPENING_BALANCE
        self.recorded, self.under_way = None, 0  # This server's part of the snapshot.
        self.open = set()  # The peers whose marker has yet to come.
        self.set_timer("pay", 0.001, 0.01)
        if self.name == self.nodes[0]:
            self.set_timer("snapshot", 0.001, 0.02)

    def on_timer(self, name):
        if name == "snapshot":
            self.record()
            return
        amount = random.randint(1, 9)
        self.balance -= amount
        self.send(random.choice(self.peers), "money", amount=amount)
        if not self.is_done():
            self.set_timer("pay", 0.001, 0.01)

    def record(self):
        self.recorded, self.open = self.balance, set(self.peers)
        for peer in self.peers:
            self.send(peer, "marker")

    def on_money(self, message):
        self.balance += message["amount"]
        if message["src"] in self.open:
            self.record_under_way(message["amount"])

    def record_under_way(self, amount):
        self.under_way += amount

    def on_marker(self, message):
        if self.recorded is None:
            self.record()
        self.open.discard(message["src"])

    def is_done(self):
        return self.recorded is not None and not self.open

    @always
    def a_snapshot_has_all_the_money(servers):
        if all(server.is_done() for server in servers):
            total = sum(server.recorded + server.under_way for server in servers)
            assert total == OPENING_BALANCE * len(servers), f"it has {total}"

    @in_the_end
    def every_server_is_done(self):
        return self.is_done()

    @sometimes
    def money_is_under_way(self):
        return self.under_way > 0

"""Compares what the dashboard says of the default cluster with the world.

It reads only machines, nodes and links. It must not use `playground.health` or any system's state, which it checks.
"""

import re
from collections import Counter

from algorithms.broker.topics import INTERNAL
from helpers.screen.pictures import TILE, grid_of, health_of, outcome_of, text_of
from nodes.observation import Turn, Watch
from tui.dashboard.layout import tile_id

NAMES = r"((?:[nc]\d+(?:, | and )?)+)"
WIDE = (150, 30)


def crowned(text):
    """The brokers that wear a crown in a partition's logs, each with the partition's number."""
    found = re.findall(r"\bp(\d+) +(?:\d|is empty)[^\n]*\n[^\n]*?♛(n\d+)", text)
    return [(name, int(number)) for number, name in found]


class Truth:
    """Attach it before the first fault. `claims` counts the statements that it has compared, by kind."""

    def __init__(self, session):
        self.session, self.world = session, session.world
        self.claims, self.wrong = Counter(), []
        self.committed = max((state.commit_index for state in self.states("raft").values()), default=0)
        self.leaders = {state.current_term: name for name, state in self.states("raft").items() if state.leading}
        self.world.add_observer(Watch(self._observe, "raft"))
        self.watermarks = Counter()
        for state in self.states("broker").values():
            self._note_watermarks(state)
        self.world.add_observer(Watch(self._observe_broker, "broker"))

    def _observe(self, seen):
        if type(seen) is Turn and seen.node in self.servers:
            state = self.world.machine(seen.node, "raft").state
            self.committed = max(self.committed, state.commit_index)
            if state.role == "leader":
                self.leaders[state.current_term] = seen.node

    def _observe_broker(self, seen):
        if type(seen) is Turn and seen.node in self.servers and (machine := self.world.machine(seen.node, "broker")):
            self._note_watermarks(machine.state)

    def _note_watermarks(self, state):
        for key, replica in state.replicas.items():
            self.watermarks[key] = max(self.watermarks[key], replica.high_watermark)

    # ------------------------------------------------------------ the world

    @property
    def servers(self):
        return [name for name in self.world.names if name not in self.session.spec.clients]

    def states(self, service):
        return {name: each.state for name in self.servers if (each := self.world.machine(name, service))}

    def runs(self, name, service=""):
        node = self.world.node(name)
        return node.up and not node.paused and (not service or service in node.machines)

    def linked(self, one, other):
        return self.world.network.carries(one, other) and self.world.network.carries(other, one)

    def reach(self, name, among, service=""):
        running = [each for each in among if self.runs(name, service) and self.runs(each, service)]
        return [each for each in running if self.linked(name, each)]

    def voters(self):
        """Raft's, by the newest log."""
        logs = [state.log for state in self.states("raft").values()]
        newest = max(logs, key=lambda log: (log.last_term, log.last_index), default=None)
        return newest.configuration.voters if newest is not None else self.session.spec.nodes

    def waits_for_disk(self, name):
        return bool(self.world.node(name).disk.peek("broker").blocked)

    def sides(self):
        blocked, groups = self.world.network.blocked, []
        for name in self.servers:
            near = [group for group in groups if any(not (blocked(name, n) and blocked(n, name)) for n in group)]
            groups = [group for group in groups if group not in near] + [{name}.union(*near)]
        return groups

    def working_leaders(self):
        states, voters = self.states("raft"), self.voters()
        leading = (name for name, state in states.items() if state.role == "leader")
        return [
            name
            for name in leading
            if 2 * sum(states[n].current_term <= states[name].current_term for n in self.reach(name, voters, "raft"))
            > len(voters)
        ]

    def metadata(self):
        return max((state.image for state in self.states("broker").values()), key=lambda each: each.offset)

    def partitions(self):
        return [each for key, each in self.metadata().partitions.items() if key.topic not in INTERNAL]

    def has_restarted(self, record):
        """Whether the partition's leader has lost its leadership with its last life."""
        broker = self.states("broker")[record.leader]
        return broker.is_fenced and not getattr(broker.replicas.get(record.partition), "leading", None)

    def groups(self):
        """The group at each broker that thinks that it coordinates it."""
        coordinated = (each for state in self.states("broker").values() for each in state.groups.coordinated.values())
        return [each["billing"] for each in coordinated if "billing" in each]

    def is_leaderless(self, record):
        return not record.leader or not self.runs(record.leader, "broker") or self.has_restarted(record)

    def takes_no_writes(self, record):
        """With acks=all, a write needs every in-sync replica, and `min.insync.replicas` of them."""
        if self.is_leaderless(record):
            return True
        in_sync = record.in_sync_replicas
        least = self.states("broker")[record.leader].topic_setting(record.partition.topic, "min_insync_replicas")
        if len(in_sync) < min(int(least), len(record.replicas)) or any(map(self.waits_for_disk, in_sync)):
            return True
        return len(self.reach(record.leader, in_sync, "broker")) < len(in_sync)

    def lag_bounds(self, group):
        """Records beyond the furthest reader, and beyond the committed offsets.

        A leader may die before its followers learn its high watermark. The records below it are still to be read.
        """
        least = most = 0
        clients = (self.world.view(name, "broker") for name in self.session.spec.clients)
        read = [each for view in clients for each in getattr(view, "consumed", ())]
        for record in self.partitions():
            key = record.partition
            end = max(
                (s.replicas[key].high_watermark for s in self.states("broker").values() if key in s.replicas), default=0
            )
            committed = group.offsets[key].offset if key in group.offsets else 0
            least += max(0, end - max([committed, *(each.position for each in read if each.partition == key)]))
            most += max(0, end - committed, self.watermarks[key] - committed)
        return least, most

    # ------------------------------------------------------------ the screen

    def claim(self, kind, holds, words):
        self.claims[kind] += 1
        if not holds:
            self.wrong.append(f"{self.world.now / 1e6:.3f} s, {kind}: {words}")

    def check(self, board):
        """Compare the parts of this `Watched` board. What is false is added to `wrong`."""
        tiles = {name: board.text(name, WIDE) for name in ("ring", "raft", "broker")}
        for text in tiles.values():
            self.check_absences(text)
        self.check_raft(tiles["raft"])
        self.check_votes(board.text("raft", (100, 30)))
        self.check_logs(text_of(board, "raft", TILE))
        self.check_ring(tiles["ring"])
        self.check_broker(tiles["broker"])
        self.check_broker(board.text("broker"))
        self.check_machines(board.text("machines", (230, 4)))
        self.check_tabs(board.text("tabs", (230, 1)), tiles)
        for name, term in re.findall(r"(n\d+) wins term (\d+)", board.text("story", WIDE)):
            self.claim("winner", self.leaders.get(int(term), name) == name, f"{name} wins term {term}")

    def check_screen(self, app):
        """Compare the tiles that the application shows now, whatever their size."""
        view, checks = app.main.view, {"ring": self.check_ring, "raft": self.check_raft, "broker": self.check_broker}
        for place, service in enumerate(view.viewpoint.tiles):
            part = view.parts[tile_id(place)]
            if service in checks and part.display and part.size.area:
                self.check_absences(part.plain)
                checks[service](part.plain)

    def check_absences(self, text):
        said = " ".join(text.splitlines()[-4:-1]) if len(text.splitlines()[0]) > 72 else outcome_of(text)
        for names, trouble in re.findall(rf"{NAMES} (?:is|are) (down|paused|cut off)", said):
            for name in re.findall(r"[nc]\d+", names):
                node = self.world.node(name)
                is_cut = self.runs(name) and not all(self.linked(name, each) for each in self.servers)
                holds = {"down": not node.up, "paused": node.paused, "cut off": is_cut}[trouble]
                self.claim("absence", holds, f"{name} is {trouble}")

    def check_raft(self, text):
        states, working, voters = self.states("raft"), self.working_leaders(), self.voters()
        said = outcome_of(text)
        self.check_votes(text)
        for name, term in re.findall(r"(n\d+) leads term (\d+)", text):
            self.claim("leader", name in working and states[name].current_term == int(term), f"{name} leads {term}")
        if re.search("no leader|no majority|electing", said):
            self.claim("leader", not working, said)
        if health_of(text) == "✓":
            self.claim("health", working, said)
        if "can reach all" in text:
            self.claim("health", working and len(self.reach(working[0], voters, "raft")) == len(voters), said)
        for count in re.findall(r", with (\d+) of \d+", said):
            self.claim("count", working and int(count) == len(self.reach(working[0], voters, "raft")), said)
        for count, whole in re.findall(r"(\d+) of (\d+) available", said):
            most = max(len(self.reach(name, voters, "raft")) for name in voters)
            self.claim("count", (int(count), int(whole)) == (most, len(voters)), f"only {count} of {whole}")

    def check_votes(self, text):
        """A candidate's count includes each vote that is drawn beside a voter, and no label is cut short."""
        self.claim("label", not re.search(r"\d(/| of )\d [a-z-]*…", text), "a count is cut short")
        for name, drawn in Counter(re.findall(r"votes for (n\d+)", text)).items():
            counted = self.states("raft")[name].votes
            self.claim(
                "votes", drawn <= sum(yes for each, yes in counted.items() if each != name), f"{drawn} for {name}"
            )

    def check_logs(self, text):
        """Each cell has the term of its server's entry, a bar only at the commit index, and `≠` only in a conflict."""
        states = self.states("raft")
        grid = (
            grid_of(text) if re.search(r"(index|timer) +\d", text) and "no-op" not in text and "=" not in text else {}
        )
        for name, log in ((name, states[name].log) for name in grid if name in states):
            for index, cell in grid[name].items():
                self.claim("term", int(cell.strip("≠┃")) == log.entry(index).term, f"{name} has {cell} at {index}")
                self.claim(
                    "commit", ("┃" in cell) == (index == states[name].commit_index), f"{name}: {cell} at {index}"
                )
        for index in {index for row in grid.values() for index in row} if len(grid) == len(self.servers) else ():
            cells = [row[index] for row in grid.values() if index in row]
            is_disputed = len({cell.strip("≠┃") for cell in cells}) > 1
            self.claim("conflict", is_disputed == any("≠" in cell for cell in cells), f"{cells} at {index}")

    def check_copies(self, text, total):
        """The picture and the sentence have one count of the copies that have arrived."""
        counts = {int(each) for each in re.findall(rf"(\d+) of {total}\b", text)}
        counts |= {total} if re.search(r"All (\d+ )?replicas", text) else set()
        if counts:
            self.claim("copies", len(counts) == 1, f"{counts} of {total}")

    def check_ring(self, text):
        states = self.states("ring")
        said = outcome_of(text)
        if re.search(r"(all \d+|both) keys have|of each key|replicas? per key", said):
            members = max((state.ring for state in states.values()), key=lambda ring: ring.epoch).names
            self.claim("health", all(len(self.reach(name, members)) == len(members) for name in members), "ring")
        if found := re.search(r"(\d+) keys?(?: ha(?:s|ve) [\d-]+ of |: [\d-]+/)\d+ replicas", said):
            keys = {key for state in states.values() for key in state.storage.keys}
            self.claim("count", int(found[1]) <= len(keys), found[0])

    def check_broker(self, text):
        said = outcome_of(text)
        self.claim("topic", not re.search("[Nn]o topic", text), "no topic")
        for name, partition in crowned(text):
            replicas = self.states("broker")[name].replicas.items() if name in self.states("broker") else ()
            leads = any(
                key.partition == partition and key.topic not in INTERNAL and own.leading for key, own in replicas
            )
            self.claim("crown", leads, f"{name} leads p{partition}")
        if not self.states("broker") or not self.partitions():
            return
        partitions = self.partitions()
        for each in partitions:
            no_lane = r"(?!c\d[─~▒░╳┊])"
            row = re.search(rf"\bp{each.partition.partition} +{no_lane}[-✕‖]?{each.leader}\b[^\n]*", text)
            reached = self.reach(each.leader, each.in_sync_replicas) if each.leader else ()
            if row and len(reached) < len(each.in_sync_replicas):
                self.claim("stuck", re.search("wait|needs|leader|no controller|in sync|disk", row[0]), row[0])
        stuck = sum(map(self.takes_no_writes, partitions))
        counts = re.findall(r"(?:(\d+) of|all) (\d+) (?:partitions )?(?:wait|(?:is|are) (?:stuck|below)|ha[sv])", said)
        for count, whole in counts:
            self.claim("count", (int(count or whole), int(whole)) == (stuck, len(partitions)), said)
        if health_of(text) == "✓":
            self.claim("health", not stuck, said)
        if re.search(r"all \d+ partitions work", said):
            in_sync = all(
                len(self.reach(each.leader, each.in_sync_replicas)) == len(each.replicas) for each in partitions
            )
            self.claim("health", in_sync, said)
        groups = self.groups()
        if health_of(text) == "✓" and groups and not any(each.members for each in groups):
            self.claim("lag", self.lag_bounds(groups[0])[0] <= 5, "healthy without consumers")
        if groups and "audit" not in text:  # The lag would be that of the other group.
            for count in re.findall(r"billing: (\d+) consumers?", text):
                self.claim("consumers", int(count) in [len(each.members) for each in groups], f"{count} consumers")
            lags = re.findall(r"(?:, lag (\d+)|(\d+) records? behind)", text)
            lags = [int(one or other) for one, other in lags]
            bounds = [self.lag_bounds(each) for each in groups]
            for lag in lags:
                self.claim("lag", len(set(lags)) == 1 and any(a <= lag <= b for a, b in bounds), f"{lags}, {bounds}")

    def check_machines(self, text):
        top, names, captions, _ = text.splitlines()
        sides, voters = self.sides(), self.session.spec.nodes
        if len(sides) > 1:
            counts = [sum(name in voters and self.runs(name) for name in side) for side in sides]
            true = sorted(("majority" if 2 * count > len(voters) else "minority", str(count)) for count in counts)
            said = re.findall(rf"(majority|minority)(?:: (\d+) of {len(voters)})?", top)
            holds = all((word, count) in true for word, count in said if count)
            self.claim("side", holds and sorted(word for word, _ in said) == [word for word, _ in true], top)
        if "nothing crosses" in captions:
            blocked = self.world.network.blocked
            for client in re.findall(r"c\d+|app\d+", names):
                reached = [side for side in sides if any(not (blocked(client, n) and blocked(n, client)) for n in side)]
                self.claim("side", len(reached) < 2, f"{client} crosses")
        for caption in re.finditer("leads Raft", captions):
            name = re.search(r"n\d+", names[caption.start() : caption.end()])[0]
            self.claim("leader", name in self.working_leaders(), f"{name} leads Raft")

    def check_tabs(self, text, tiles):
        """They speak for the tiles that a zoom hides."""
        for sign, name in re.findall("([✓!✕…]) (ring|Raft|broker)", text):
            self.claim("tab", sign == health_of(tiles[name.lower()]), text)

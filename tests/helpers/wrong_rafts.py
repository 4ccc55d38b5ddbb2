"""Solutions of the Raft lab that differ from the reference in a few words: wrong ones, and other right ones."""

from __future__ import annotations

from pathlib import Path

from helpers.wrong_plain_rafts import CHANGES

SOLUTIONS = Path(__file__).with_name("solutions")
REFERENCE = (SOLUTIONS / "raft.py").read_text(encoding="utf-8")

_SAVE = '        if message["entries"]:\n            self.persist_log()  # Before the acknowledgement.\n'
_ACKNOWLEDGE = '        self.send(message["src"], "progress", term=self.term, ok=True, index=index)\n'
_APPEND = "self.log.append([self.term, request])"
_LOCAL_READ = 'if request["type"] == "read": return self.reply(request, **self.apply(request))\n        '
_LEASE = """    heard, append = {}, on_request

    def on_request(self, request):
        fresh = sum(self.now < at + 0.1 for at in self.heard.values())
        is_current = self.role == "leader" and self.term_at(self.last_applied) == self.term
        if request["type"] == "read" and is_current and fresh >= len(self.nodes) // 2:
            return self.reply(request, **self.apply(request))
        self.append(request)

"""
_RENEW = '        self.heard = self.heard | {message["src"]: self.now}\n'

WRONG = {
    "drops its log for a late snapshot": (
        "4-snapshot/4-unreliable",
        "                self.compact(snapshot)\n",
        "                self.log = []\n                self.compact(snapshot)\n",
    ),
    "has a fixed timeout": ("1-election/1-first-leader", "0.15, 0.3", "0.2"),
    "sends too few heartbeats": ("1-election/1-first-leader", '"heartbeat", 0.05', '"heartbeat", 5'),
    "ignores heartbeats": ("1-election/1-first-leader", "self.wait()\n        return True", "return True"),
    "never steps down": (
        "1-election/2-new-leader",
        'if message["term"] > self.term:',
        'if message["term"] > self.term and self.role == "leader": return\n        if message["term"] > self.term:',
    ),
    "votes for a rival as a candidate": (
        "1-election/1-first-leader",
        "self.term + 1, self.name",
        "self.term + 1, None",
    ),
    "never goes back in the log": ("2-log/4-figure-8", "self.next[peer] = min", "    self.next[peer] = min"),
    "counts a vote twice": ("1-election/3-no-majority", "len(set(self.votes))", "len(self.votes)"),
    "wins with a minority": ("1-election/3-no-majority", "> len(self.nodes) // 2", ">= len(self.nodes) // 2"),
    "wins with half": ("1-election/3-no-majority", "> len(self.nodes) // 2", ">= len(self.nodes) / 2"),
    "has no timer after leading": (
        "1-election/2-new-leader",
        "def heartbeat(self):\n        self.wait()",
        'def heartbeat(self):\n        self.cancel_timer("election")',
    ),
    "counts votes of old terms": (
        "1-election/4-late-votes",
        '"candidate" and message["term"] == self.term',
        '"candidate"',
    ),
    "votes twice in a term": ("1-election/5-rivals", "and is_free ", ""),
    "reads without the log": ("2-log/2-deposed-leader", _APPEND, _LOCAL_READ + _APPEND),
    "reads under a lease": (
        "2-log/2-deposed-leader",
        "    def on_progress(self, message):\n",
        _LEASE + "    def on_progress(self, message):\n" + _RENEW,
    ),
    "keeps its store to itself": ("2-log/1-agreement", 'self.commit(min(message["commit"], index))', "pass"),
    "sends too much": ("2-log/1-agreement", "self.replicate(peer)", "for _ in range(4): self.replicate(peer)"),
    "answers late": (
        "2-log/1-agreement",
        "answer = self.apply(request)",
        """if self.role == "leader" and self.now < request.setdefault("due", self.now + 0.16):
                return
            answer = self.apply(request)""",
    ),
    "does not refuse as a follower": ("2-log/1-agreement", "self.fail(request, ErrorCode.TEMP", "# "),
    "commits with a minority": ("2-log/2-deposed-leader", "[(len(self.nodes) - 1) // 2]", "[-2]"),
    "ignores the previous term": ("2-log/3-stale-candidate", "self.term_at(index) != term", "False"),
    "votes for any log": ("2-log/3-stale-candidate", " and is_up_to_date", ""),
    "votes for the longer log": (
        "2-log/3-stale-candidate",
        " >= [self.term_at(self.last), self.last]",
        "[1] >= self.last",
    ),
    "commits entries of old terms": ("2-log/4-figure-8", "self.term_at(stored) == self.term", "True"),
    "forgets its log": ("3-persistence/1-restart", "[self.snapshot, self.log])", "[self.snapshot, []])"),
    "forgets its term": ("3-persistence/1-restart", "[self.term, self.voted_for])", "[0, None])"),
    "forgets its vote": ("3-persistence/2-vote", "[self.term, self.voted_for])", "[self.term, None])"),
    "does not save as the leader": ("3-persistence/3-leader-saves", "self.persist_log()  # Before the leader", "#"),
    "acknowledges before it saves": ("3-persistence/4-power-loss", _SAVE + _ACKNOWLEDGE, _ACKNOWLEDGE + _SAVE),
    "never compacts": ("4-snapshot/1-compaction", '"max_log"', '"other"'),
    "shares the store with its snapshot": ("4-snapshot/2-restart", '"store": {**self.store}', '"store": self.store'),
    "sends no snapshot": ("4-snapshot/3-install", 'self.send(peer, "install"', "#"),
    "installs without the store": ("4-snapshot/3-install", "self.restore()  #", "self.last_applied = self.base  #"),
}
"""By mistake: a test that catches it, and the change."""

_TIMED_LEASE = """    lease, acks, append, time_out = False, frozenset(), on_request, on_timer

    def on_timer(self, name):
        if name == "lease":
            self.lease = False
        else:
            self.time_out(name)

    def on_request(self, request):
        is_current = self.role == "leader" and self.term_at(self.last_applied) == self.term
        if request["type"] == "read" and is_current and self.lease:
            return self.reply(request, **self.apply(request))
        self.append(request)

    def on_progress(self, message):
        self.acks |= {message["src"]}
        if len(self.acks) >= len(self.nodes) // 2:
            self.lease, self.acks = True, frozenset()
            self.set_timer("lease", 0.1)
"""
_GIVES_UP = """\
            for term, request in self.log[self.last_applied - self.base :] if self.role == "leader" else ():
                if term == self.term:
                    self.fail(request, ErrorCode.TEMPORARILY_UNAVAILABLE, "deposed")
"""
_HIGHER_TERM = '        if message["term"] > self.term:\n'
_REPLACE = "                self.log[index - self.base - 1 :] = [entry]\n"

SUBTLE = {
    "reads until a timer ends its lease": ("log", "    def on_progress(self, message):\n", _TIMED_LEASE),
    "refuses what is open when it is deposed": ("log", _HIGHER_TERM, _HIGHER_TERM + _GIVES_UP),
    "cuts its log after a late append": (
        "log",
        _REPLACE,
        _REPLACE + "        del self.log[max(index, self.last_applied) - self.base :]\n",
    ),
    "counts replies of old terms": ("log", ' or message["term"] != self.term', ""),
    "takes a reply for its whole log": ("log", 'max(self.match[peer], message["index"])\n', "self.last\n"),
    "forgets its vote when it follows": (
        "election",
        '        self.role = "follower"\n        self.wait()',
        '        self.role, self.voted_for = "follower", None\n        self.wait()',
    ),
    "saves no vote for itself": (
        "persistence",
        "self.persist_vote()\n            self.votes",
        'self.save("vote", [self.term, None])\n            self.votes',
    ),
    "saves its log before its snapshot": (
        "snapshot",
        'self.save("log", [self.snapshot, self.log])',
        'self.save("log", [self.load("log", [self.snapshot])[0], self.log])\n'
        '        self.save("log", [self.snapshot, self.log])',
    ),
    "saves its snapshot before its log": (
        "snapshot",
        'self.save("log", [self.snapshot, self.log])',
        'self.save("log", [self.snapshot, self.load("log", [None, []])[1]])\n'
        '        self.save("log", [self.snapshot, self.log])',
    ),
    "installs an old snapshot": ("snapshot", 'snapshot["index"] > self.last_applied', "True"),
}
"""By mistake: the part that must be unsafe, and the change. No test is aimed at these."""

RIGHT = {
    # On four servers, two copies still meet every three voters.
    "commits with half": (("[(len(self.nodes) - 1) // 2]", "[len(self.nodes) // 2]"),),
    "saves its snapshot, and then its log with its first index": (
        (
            'self.snapshot, self.log = self.load("log", [{"index": 0, "term": 0, "store": {}}, []])',
            """self.snapshot, self.log = self.load("log", [{"index": 0, "term": 0, "store": {}}, []])
        self.compact(self.load("snapshot", self.snapshot))""",
        ),
        (
            'self.save("log", [self.snapshot, self.log])',
            """self.save("snapshot", self.snapshot)
        self.save("log", [self.snapshot | {"store": {}}, self.log])""",
        ),
    ),
    "slow timers": (("0.15, 0.3", "0.5, 1.0"), ('"heartbeat", 0.05', '"heartbeat", 0.1')),
    "a no-op in every term": (
        ("0)\n                self.heartbeat()", '0)\n                self.on_request({"type": "read", "key": 0})'),
        ('if self.role == "leader" and', 'if "src" in request and self.role == "leader" and'),
    ),
    "entries only with heartbeats": (("itself.\n        self.heartbeat()", "itself."),),
    "batches": (
        ("itself.\n        self.heartbeat()", 'itself.\n        self.set_timer("batch", 0.005)'),
        ("self.log[previous - self.base :],", "self.log[previous - self.base :][:16],"),
    ),
    "pre-vote": (
        (
            """        elif name == "election":
""",
            """        elif name == "election":
            self.wait()
            self.willing = {self.name}
            for peer in self.peers:
                self.send(peer, "poll", term=self.term, last=[self.term_at(self.last), self.last])

    def on_poll(self, message):
        granted = self.role != "leader" and message["last"] >= [self.term_at(self.last), self.last]
        self.reply(message, term=self.term, asked=message["term"], granted=granted)

    def on_poll_ok(self, message):
        if self.willing and self.role != "leader" and message["granted"] and message["asked"] == self.term:
            self.willing.add(message["src"])
            if len(self.willing) <= len(self.nodes) // 2:
                return
""",
        ),
        ("    def wait(self):\n", "    def wait(self):\n        self.willing = set()\n"),
    ),
    "deadlines, a sticky leader and a check of the quorum": (
        (
            'self.set_timer("election", 0.15, 0.3)\n',
            """self.deadline = self.now + __import__("random").uniform(0.3, 0.6)
        if not hasattr(self, "heard"):
            self.heard, self.led_at = {}, self.now
            self.set_timer("tick", 0.02)
""",
        ),
        (
            "    def on_timer(self, name):\n",
            """    def on_timer(self, name):
        if name == "tick":
            self.set_timer("tick", 0.02)
            if self.role == "leader" or self.now < self.deadline:
                return
            name = "election"
        if self.role == "leader" and sum(self.now < at + 0.6 for at in self.heard.values()) < len(self.nodes) // 2:
            self.role = "follower"
            return
""",
        ),
        (
            '        if message["term"] > self.term:\n',
            """        if message["type"] == "vote" and self.role == "follower" and self.now < self.led_at + 0.3:
            return None
        self.heard[message["src"]] = self.now
        if message["term"] > self.term:
""",
        ),
        (
            'self.role = "follower"\n        self.wait()',
            'self.role, self.led_at = "follower", self.now\n        self.wait()',
        ),
    ),
    "fast backtracking": (
        (
            'self.send(message["src"], "progress", term=self.term, ok=False, index=self.last_applied)',
            """back = min(index, self.last)
            while index <= self.last and back > self.last_applied and self.term_at(back) == self.term_at(index):
                back -= 1
            self.send(message["src"], "progress", term=self.term, ok=False, index=back)""",
        ),
    ),
}


def _mistakes() -> dict[str, dict[str, dict[str, tuple[str, ...]]]]:
    found = {}
    for mistake, (place, *change) in (WRONG | SUBTLE).items():
        part = place.partition("/")[0].lstrip("1234-")
        plain = {"raft_plain": CHANGES[mistake]} if mistake in CHANGES else {}
        found.setdefault(part, {})[mistake] = {"raft": tuple(change), **plain}
    return found


MISTAKES = _mistakes()
"""By part, mistake and solution. Those that the lab names come in two styles."""


def changed(*changes: tuple[str, ...], source: str = REFERENCE) -> str:
    """The source with each old text replaced by its new one."""
    for old, new in changes:
        assert source.count(old) == 1, old
        source = source.replace(old, new)
    return source

"""The mistakes of `wrong_rafts` in a Raft of another style, `solutions/raft_plain.py`: old and new texts in turn."""

_APPEND = 'self.log.append({"term": self.term, "request": request})'
_STATE = "[self.term, self.voted_for, self.log, self.base, self.snapshot])"
_READ = 'if request["type"] == "read"{}:return self.reply(request, value=self.store.get(str(request["key"])))\n        '
_LEASE = " and sum(self.now < at + 0.1 for at in self.heard.values()) >= len(self.nodes) // 2"
_ACKNOWLEDGE = "self.reply(m, term=self.term, ok=True, index=last)"
_DEPOSED = '"leader":\n                self.set_timer("election", 0.15, 0.3)'
_REFUSE = '; [self.fail(e["request"], 11) for e in self.log[self.commit + 1 - self.base:] if e["term"] == self.term]'
_FIXED = "def set_timer(self, name, least, most=0): super().set_timer(name, least)\n\n    def persist"

CHANGES = {
    "has a fixed timeout": ("def persist", _FIXED),
    "sends too few heartbeats": ('"heartbeat", 0.05', '"heartbeat", 5'),
    "ignores heartbeats": ('self.set_timer("election", 0.15, 0.3)\n        prev', "prev"),
    "never steps down": (_DEPOSED, '"leader": return'),
    "counts a vote twice": ('self.votes.add(m["src"])', "self.votes.add(len(self.votes))"),
    "wins with a minority": ("> len(self.nodes) / 2", ">= len(self.nodes) // 2"),
    "wins with half": ("> len(self.nodes) / 2", ">= len(self.nodes) / 2"),
    "has no timer after leading": (_DEPOSED, '"leader": pass'),
    "counts votes of old terms": ('"candidate" and m["term"] == self.term', '"candidate"'),
    "votes twice in a term": (' and self.voted_for in (None, m["src"])', ""),
    "votes for a rival as a candidate": ('"candidate", self.name,', '"candidate", None,'),
    "reads without the log": (_APPEND, _READ.format("") + _APPEND),
    "reads under a lease": (
        *(_APPEND, _READ.format(_LEASE) + _APPEND, 'faults = "partition"', "heard = {}"),
        *('p = m["src"]', 'p = m["src"]; self.heard = self.heard | {p: self.now}'),
    ),
    "refuses what is open when it is deposed": (_DEPOSED, _DEPOSED + _REFUSE),
    "keeps its store to itself": ('max(self.commit, min(m["commit"], last))', "self.commit"),
    "commits with a minority": ("[(len(self.nodes) - 1) // 2]", "[-2]"),
    "ignores the previous term": (' or self.entry(prev)["term"] != m["prev_term"]', ""),
    "never goes back in the log": ("self.next[p] = max(1, self.next[p] - 1)", "return"),
    "votes for any log": ('and m["last"] >= [self.log[-1]["term"], self.last()]', ""),
    "votes for the longer log": (' >= [self.log[-1]["term"], self.last()]', "[1] >= self.last()"),
    "commits entries of old terms": (' and self.entry(n)["term"] == self.term', ""),
    "cuts its log after a late append": ('self.entry(i)["term"] != e["term"]', "i > self.commit"),
    "counts replies of old terms": (' or m["term"] != self.term', ""),
    "forgets its log": (_STATE, _STATE.replace("self.log", "self.log[:1]")),
    "forgets its term": (_STATE, _STATE.replace("self.term", "0")),
    "forgets its vote": (_STATE, _STATE.replace("self.voted_for", "None")),
    "does not save as the leader": (f"{_APPEND}\n        self.persist()", _APPEND),
    "acknowledges before it saves": (
        *('if m["entries"]:', "if False:"),
        *(_ACKNOWLEDGE, f'{_ACKNOWLEDGE}\n        if m["entries"]: self.persist()'),
    ),
    "never compacts": ('"max_log"', '"other"'),
    "shares the store with its snapshot": ("dict(self.store)", "self.store"),
    "sends no snapshot": ('self.send(p, "install_snapshot", ', "dict("),
    "installs without the store": ('dict(m["store"])', "self.store"),
    "installs an old snapshot": ('m["index"] > self.commit', "True", "keep = ", "keep = self.base <= "),
    "drops its log for a late snapshot": ("if keep else", "if False else"),
    "saves its log before its snapshot": (
        'self.save("state", ',
        'self.save("state", [self.term, self.voted_for, self.log, *self.load("state", [0, {}])[-2:]])\n'
        '        self.save("state", ',
    ),
}

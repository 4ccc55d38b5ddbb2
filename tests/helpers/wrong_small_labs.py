"""For each rule in the handouts of the six small labs, a solution that breaks only that rule.

Each is a subclass of the reference solution. The tables are by part and mistake, and have the body of that class.
"""

_CHATTY = """
def on_message(self, message):
    if message["type"] == "hello":
        return
    for _ in range({} if message["src"].startswith("c") else 0):
        self.send(self.peers[0] if self.peers else self.name, "hello")
    super().on_message(message)
"""
_SLOW = """
def reply(self, request, **fields):
    name = f"reply {{request['src']}} {{request.get('msg_id')}}"
    vars(self).setdefault("later", {{}})[name] = request, fields
    self.set_timer(name, {})

def on_timer(self, name):
    if not name.startswith("reply"):
        return super().on_timer(name)
    request, fields = self.later.pop(name)
    super().reply(request, **fields)
"""
_REFUSES = """
def on_message(self, message):
    if message["src"].startswith("c") and message["msg_id"] % 10 == 9:
        return self.fail(message, 11)
    super().on_message(message)
"""

ECHO = {
    "correct": {"changes the text": "def on_echo(self, m): self.reply(m, echo=m['echo'].lower())"},
    "cheap": {"talks to a peer": _CHATTY.format(1), "answers late": _SLOW.format(0.025)},
}

UNIQUE_IDS = {
    "correct": {
        "leaves out its name": "def on_generate(self, m): self.count += 1; self.reply(m, id=self.count)",
        "takes the time for a counter": "def on_generate(self, m): self.reply(m, id=[self.name, round(self.now, 2)])",
        "needs another server": """
            def on_generate(self, m):
                super().on_generate(m) if self.name == "n0" else self.forward(m, "n0")
        """,
        "refuses some requests": _REFUSES,
    },
    "cheap": {"talks to a peer": _CHATTY.format(1), "answers late": _SLOW.format(0.025)},
}

BROADCAST = {
    "correct": {
        "passes nothing on": "def on_batch(self, m): self.seen |= set(m['values']); super().on_batch(m)",
        "sends only once": """
            def on_timer(self, name):
                super().on_timer(name)
                self.owed = {peer: set() for peer in self.owed}
        """,
        "invents a number": "def on_read(self, m): self.reply(m, messages=self.seen | {-1})",
    },
    "cheap": {
        "sends too much": _CHATTY.format(21),
        "spreads slowly": "def set_timer(self, name, time): super().set_timer(name, 0.6)",
        "has one slow server": """
            def set_timer(self, name, time):
                super().set_timer(name, 2 if self.name == "n1" else time)
        """,
    },
}

_DELTAS = """
def on_timer(self, name): pass
def on_delta(self, m): {}
def on_add(self, m):
    super().on_add(m)
    for peer in self.peers:
        self.send(peer, "delta", delta=m["delta"], id=f"{{self.name}} {{len(self.values[self.name])}}")
"""
COUNTER = {
    "correct": {
        "counts only its own": "def on_gossip(self, m): pass",
        "sends each delta once": _DELTAS.format("self.values[m['id']] = [m['delta']]"),
        "counts a copy twice": """
            def send(self, peer, type, **fields): super().send(peer, type, at=self.now, **fields)
            def on_gossip(self, m):
                heard = vars(self).setdefault("heard", [])
                if [m["src"], m["at"]] in heard:
                    self.values["copy"] = m["values"][m["src"]]
                heard.append([m["src"], m["at"]])
                super().on_gossip(m)
        """,
        "lets old gossip overwrite its count": "def on_gossip(self, m): self.values |= m['values']",
        "uses a shared service": """
            def on_add(self, m): self.call("lin-tso", "ts", lambda _: self.accept(m, "delta"))
        """,
        "refuses some requests": _REFUSES,
    },
    "cheap": {"sends too much": _CHATTY.format(1), "answers late": _SLOW.format(0.025)},
}

_POLL = """
def on_poll(self, m):
    logs = {{key: self.state.get(f"log {{key}}", []) for key in m["offsets"]}}
    self.reply(m, msgs={{key: logs[key][{}] for key, offset in m["offsets"].items()}})
"""
LOG = {
    "correct": {
        "gives out an offset twice": """
            def on_send(self, m):
                log = self.state.setdefault(f"log {m['key']}", [])
                log.append([len(log) // 2, m["msg"]])
                self.commit(m, offset=log[-1][0])
        """,
        "keeps a log on each server": "def forward(self, m, server): getattr(self, 'on_' + m['type'])(m)",
        "polls from after the offset": _POLL.format("offset + 1 :"),
        "polls from the beginning": _POLL.format(":"),
        "skips messages": _POLL.format("offset::2"),
        "polls nothing": _POLL.format(":0"),
        "forgets commits": "def on_commit_offsets(self, m): self.reply(m)",
        "invents commits": """
            def on_list_committed_offsets(self, m): self.reply(m, offsets=dict.fromkeys(m["keys"], 999))
        """,
    },
    "cheap": {"sends too much": _CHATTY.format(5), "answers late": _SLOW.format(0.035)},
}

_RELEASE = """
def decide(self, request, lock):
    if request["type"] == "release" and {}:
        return {}
    super().decide(request, lock)
"""
LOCK = {
    "correct": {
        "grants a held lock": """
            def decide(self, m, lock):
                self.swap(m, lock, [m["src"], lock[1] + 1]) if m["type"] == "acquire" else super().decide(m, lock)
        """,
        "writes without comparing": """
            def swap(self, m, old, new):
                self.call("lin-kv", "write", lambda _: self.reply(m, token=new[1]), key="lock", value=new)
        """,
        "repeats a token": "def swap(self, m, old, new): super().swap(m, old, [new[0], 1])",
        "resets the token in a release": """
            def swap(self, m, old, new): super().swap(m, old, new if new[0] else [None, 0])
        """,
        "refuses with another error": "def fail(self, m, code): super().fail(m, 11)",
        "never releases": _RELEASE.format("True", "self.reply(request)"),
        "lets anybody release": _RELEASE.format("lock[0]", "self.swap(request, lock, [None, lock[1]])"),
        "lets a former holder release": """
            def decide(self, m, lock):
                holders = vars(self).setdefault("holders", set())
                holders.add(lock[0])
                if m["type"] == "release" and m["src"] in holders:
                    return self.swap(m, lock, [None, lock[1]])
                super().decide(m, lock)
        """,
        "refuses a stranger's release": _RELEASE.format(
            "lock[0] not in (None, request['src'])", "self.fail(request, 22)"
        ),
    },
    "cheap": {"sends too much": _CHATTY.format(3), "answers late": _SLOW.format(0.04)},
}

BREAKS = {
    "echo-lab": ECHO,
    "unique-ids-lab": UNIQUE_IDS,
    "broadcast-lab": BROADCAST,
    "counter-lab": COUNTER,
    "log-lab": LOG,
    "lock-lab": LOCK,
}

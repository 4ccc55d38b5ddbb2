"""The mistakes that the ring lab names: by part, mistake and solution, each old text followed by its new one."""

_HOME = 'ring[bisect_left(ring, (position(key), "")) % len(ring)][1]'
_CIRCLE = 'self.points[bisect(self.points, (position(key), "~")) % len(self.points)][1]'
_RECEIVED = 'self.send(message["src"], "received", epoch=message["epoch"])'
_THANKS = 'self.send(m["src"], "thanks", epoch=m["epoch"])'

MISTAKES = {
    "place": {
        "has one home for all keys": {"ring": (_HOME, "members[0]"), "ring_by_pulling": (_CIRCLE, "self.members[0]")},
        "has one point for each server": {"ring": ("POINTS = 100", "POINTS = 1"), "ring_by_pulling": ("128", "1")},
        "does not wrap around": {"ring": (" % len(ring)", ""), "ring_by_pulling": (" % len(self.points)", "")},
        "serves any key itself": {
            "ring": ("home(key, self.epochs[self.epoch])", "self.name"),
            "ring_by_pulling": ("self.circles[self.epoch].home(key)", "self.name"),
        },
        "forwards by a detour": {
            "ring": (
                'if owner != self.name and not request.get("forwarded"):',
                """if request.get("hops", 0) < 2:
            self.forward({**request, "hops": request.get("hops", 0) + 1}, self.peers[0])
        elif owner != self.name and not request.get("forwarded"):""",
            )
        },
        "lets cas create a key": {
            "ring": ("get(key) != ", 'get(key, request["from"]) != '),
            "ring_by_pulling": ("get(key) != ", 'get(key, request["from"]) != '),
        },
    },
    "move": {
        "takes the hash modulo n": {
            "ring": (_HOME, "members[position(key) % len(members)]"),
            "ring_by_pulling": (_CIRCLE, "self.members[position(key) % len(self.members)]"),
        },
        "serves before its keys have come": {
            "ring": ("owner != self.name or self.awaited", "owner != self.name"),
            "ring_by_pulling": ("        if self.sources:", "        if False:"),
        },
        "keeps the keys that it hands over": {
            "ring": ("self.store.pop(key)", "self.store[key]"),
            "ring_by_pulling": (" if new.home(key) == self.name", ""),
        },
        "takes a parcel twice": {
            "ring": ('if message["epoch"] == ', 'self.store |= message["keys"]\n        if message["epoch"] == '),
            "ring_with_outbox": (
                'if m["epoch"] == ',
                'if m["epoch"] == self.at: self.store |= m["keys"]\n        if m["epoch"] == ',
            ),
        },
        "takes a parcel of another epoch": {
            "ring": ('message["epoch"] == self.epoch and ', ""),
            "ring_by_pulling": ("epoch == self.epoch and ", ""),
        },
        "skips ahead": {
            "ring": ("while not self.awaited and ", "while "),
            "ring_by_pulling": ("while not self.sources and ", "while "),
        },
        "sends only once": {
            "ring": ('self.set_timer("resend", 0.03)', "pass"),
            "ring_by_pulling": ('            self.set_timer("fetch", 0.02)\n', ""),
        },
        "sends no empty parcel": {
            "ring": ("self.parcels.append(", "if keys: self.parcels.append("),
            "ring_by_pulling": ("str(epoch) in self.given_up", "self.given_up.get(str(epoch))"),
        },
        "acknowledges an early parcel": {
            "ring": ('message["epoch"] > self.epoch', "False"),
            "ring_with_outbox": ('m["epoch"] > self.at', "False"),
        },
        # This only wastes messages, unless a server waits for its acknowledgements.
        "acknowledges no duplicate": {
            "ring": (
                *(_RECEIVED, f"    {_RECEIVED}", "while not", "while not self.parcels and not"),
                *("!= done]", "!= done]; self.advance()"),
            ),
            "ring_with_outbox": (
                *(_THANKS, f"    {_THANKS}", "while not", "while not self.outbox and not"),
                *("self.persist()\n", "self.persist(); self.advance()\n"),
            ),
        },
        "ignores the epoch of an acknowledgement": {
            "ring": ('(parcel["to"], parcel["epoch"]) != done', 'parcel["to"] != done[0]'),
            "ring_with_outbox": (
                """f"{m['epoch']} {m['src']}\"""",
                'next((x for x in self.outbox if m["src"] in x), 0)',
            ),
        },
        "refuses too often": {"ring": ("or self.awaited:", "or self.awaited or (self.epoch and self.now % 1 < 0.7):")},
        "refuses a write that it passes on": {
            "ring": (
                "self.fail(request, 11)",
                'self.fail(request, 11)\n            self.forward({**request, "forwarded": False}, self.peers[0])',
            )
        },
        "forwards for ever": {
            "ring": (' and not request.get("forwarded")', ""),
            "ring_with_outbox": ('m.get("hop")', "False"),
        },
    },
    "crash": {
        "does not save a write": {
            "ring": ("self.persist()  # The write.", ""),
            "ring_by_pulling": ("                self.write_down()\n", ""),
        },
        "answers before it saves": {
            "ring": ("self.persist()  # The write.", "self.reply(request); self.persist(); return"),
            "ring_by_pulling": ('"value"]\n', '"value"]; self.reply(request); self.write_down(); return\n'),
        },
        "does not save its epoch": {
            "ring": ("[self.epoch, self.store", "[0, self.store"),
            "ring_by_pulling": ("(self.epoch, self.store", "(0, self.store"),
        },
        "does not save new keys": {
            "ring": ("self.persist()  # The new keys.", ""),
            "ring_with_outbox": ("self.persist()  # parcel", ""),
        },
        "acknowledges before it saves": {
            "ring": ("self.persist()  # The new keys.", f"{_RECEIVED}; self.persist()"),
            "ring_with_outbox": ("self.persist()  # parcel", f"{_THANKS}; self.persist()"),
        },
        "does not save its parcels": {
            "ring": ("self.awaited, self.parcels])", "self.awaited, []])"),
            "ring_by_pulling": ("self.given_up))", "{}))"),
        },
        "keeps its keys as numbers": {
            "ring": ('str(request["key"])', 'request["key"]'),
            "ring_with_outbox": ('str(m["key"])', 'm["key"]'),
        },
        "saves in several steps": {
            "ring_by_pulling": (
                'self.load("all", (0, {}, [], {}))',
                'map(self.load, ("epoch", "store", "sources", "given_up"), (0, {}, [], {}))',
                'self.save("all", (self.epoch, self.store, self.sources, self.given_up))',
                'for name in ("epoch", "store", "sources", "given_up"): self.save(name, getattr(self, name))',
            ),
            "ring_with_outbox": (
                'self.load("all", [0, {}, [], {}])',
                'map(self.load, ("at", "store", "awaited", "outbox"), (0, {}, [], {}))',
                'self.save("all", [self.at, self.store, self.awaited, self.outbox])',
                'for name in ("store", "outbox", "awaited", "at"): self.save(name, getattr(self, name))',
            ),
        },
    },
}

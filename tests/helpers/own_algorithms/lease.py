"""A store in the service lin-kv. The server that holds a lease on it answers reads from its own copy."""

from algorithms.maelstrom import ErrorCode, Node

LEASE = 0.5


class Holder(Node):
    def on_start(self):
        self.record, self.until, self.is_busy = None, 0.0, False
        self.seen, self.seen_at = None, 0.0
        self.set_timer("tick", 0.05, 0.2)

    def on_timer(self, name):
        self.set_timer("tick", 0.1, 0.2)
        if self.record is None:
            self.call("lin-kv", "read", self.consider, key="state")
        elif not self.is_busy:
            self.swap(self.record, self.record["store"], lambda: None)

    def consider(self, reply):
        found = reply.get("value", {"version": 0, "store": {}})
        if found != self.seen:
            self.seen, self.seen_at = found, self.now
        is_free = not found["version"] or self.now > self.seen_at + LEASE
        if is_free and self.record is None and not self.is_busy:
            self.swap(found, found["store"], lambda: None)

    def swap(self, old, store, then):
        new, asked_at = {"version": old["version"] + 1, "holder": self.name, "store": store}, self.now
        self.is_busy = True

        def done(reply):
            self.is_busy, self.record = False, new if reply["type"] == "cas_ok" else None
            if self.record is not None:
                self.until = asked_at + LEASE
                then()

        self.call("lin-kv", "cas", done, key="state", from_=old, to=new, create_if_not_exists=True)

    def on_read(self, request):
        if self.record is not None and self.now < self.until:
            self.reply(request, value=self.record["store"].get(str(request["key"])))
        else:
            self.fail(request, ErrorCode.TEMPORARILY_UNAVAILABLE)

    def on_write(self, request):
        if self.record is None or self.is_busy:
            self.fail(request, ErrorCode.TEMPORARILY_UNAVAILABLE)
        else:
            store = self.record["store"] | {str(request["key"]): request["value"]}
            self.swap(self.record, store, lambda: self.reply(request))

"""Lab 7: Raft. README.md has the task."""

from playground import ErrorCode, Node


class Raft(Node):
    workload = "lin-kv"
    faults = "partition"

    def on_start(self):
        # The tests read these four attributes.
        self.role = "follower"
        self.term = 0
        self.last_applied = 0
        self.store = {}
        # Part 1: add the rest of the state in Figure 2. Parts 3 and 4: load what you have saved.
        self.set_timer("election", 0.15, 0.3)

    def on_message(self, message):
        if message["type"] in ("read", "write", "cas"):
            self.on_request(message)
            return
        # Part 1: what must any server do with a message of a higher term?
        super().on_message(message)  # A message of type "request_vote" goes to on_request_vote, and so on.

    def on_timer(self, name):
        """Part 1: start an election, with self.send(peer, "request_vote", term=...), or send heartbeats."""

    def on_request_vote(self, message):
        """Part 1: vote or refuse, with self.reply(message, term=..., granted=...). Part 2: compare the logs."""

    def on_request_vote_ok(self, message):
        """Part 1: count the vote of message["src"]."""

    def on_append_entries(self, message):
        """Part 1: follow the leader. Part 2: check and store its entries, and apply what is committed."""

    def on_append_entries_ok(self, message):
        """Part 2: note how far the follower is, and commit what a majority has."""

    def on_install_snapshot(self, message):
        """Part 4: take over the leader's snapshot, if it has anything new."""

    def on_request(self, request):
        """Part 2: a leader appends the request to its log."""
        self.fail(request, ErrorCode.TEMPORARILY_UNAVAILABLE, "not the leader")

    def apply(self, request):
        """Carry out the next committed request. The leader then calls self.reply(request, **result)."""
        self.last_applied += 1
        key = str(request["key"])  # A snapshot is JSON, whose keys are strings.
        if request["type"] == "read":
            return {"value": self.store.get(key)}
        if request["type"] == "cas" and self.store.get(key) != request["from"]:
            return {"type": "error", "code": ErrorCode.PRECONDITION_FAILED}
        self.store[key] = request["to" if request["type"] == "cas" else "value"]
        return {}

"""A lock on the first server. The others pass requests on to it, and a link may deliver those twice."""

from algorithms.maelstrom import ErrorCode, Node


class Lock(Node):
    workload = "lock"

    def on_start(self):
        self.holder, self.token, self.seen = self.load("lock", [None, 0, {}])

    def on_message(self, message):
        if message["type"] == "passed_on":
            self.serve(message["request"])
        else:
            self.send(self.nodes[0], "passed_on", request=message)

    def serve(self, request):
        client = request["src"]
        if request["msg_id"] <= self.seen.get(client, 0):
            return
        self.seen[client] = request["msg_id"]
        is_refused = request["type"] == "acquire" and self.holder is not None
        if request["type"] == "acquire" and not is_refused:
            self.holder, self.token = client, self.token + 1
        elif request["type"] == "release" and self.holder == client:
            self.holder = None
        self.save("lock", [self.holder, self.token, self.seen])
        if is_refused:
            self.fail(request, ErrorCode.PRECONDITION_FAILED)
        else:
            self.reply(request, token=self.token)

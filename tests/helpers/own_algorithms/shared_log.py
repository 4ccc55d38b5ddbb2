"""Logs in the service lin-kv, one list for each key."""

from algorithms.maelstrom import Node

CREATE = {"create_if_not_exists": True}


class Logs(Node):
    workload = "kafka"

    def update(self, key, empty, change, then):
        def swap(reply):
            old = reply.get("value", empty)
            self.call("lin-kv", "cas", lambda each: done(each, old), key=key, from_=old, to=change(old), **CREATE)

        def done(reply, old):
            if reply["type"] == "cas_ok":
                then(old)
            else:
                self.update(key, empty, change, then)

        self.call("lin-kv", "read", swap, key=key)

    def on_send(self, request):
        def append(logs):
            return logs | {request["key"]: [*logs.get(request["key"], []), request["msg"]]}

        self.update("logs", {}, append, lambda old: self.reply(request, offset=len(old.get(request["key"], []))))

    def on_poll(self, request):
        def answer(reply):
            logs = {key: [*enumerate(log)] for key, log in reply.get("value", {}).items()}
            self.reply(request, msgs={key: logs.get(key, [])[at:] for key, at in request["offsets"].items()})

        self.call("lin-kv", "read", answer, key="logs")

    def on_commit_offsets(self, request):
        def raised(old):
            return old | {key: max(at, old.get(key, 0)) for key, at in request["offsets"].items()}

        self.update("committed", {}, raised, lambda old: self.reply(request))

    def on_list_committed_offsets(self, request):
        def answer(reply):
            self.reply(request, offsets={k: at for k, at in reply.get("value", {}).items() if k in request["keys"]})

        self.call("lin-kv", "read", answer, key="committed")

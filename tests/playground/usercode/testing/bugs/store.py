"""A store on one server, which forgets its values in a restart."""

from playground import ErrorCode, Node


class Store(Node):
    workload, faults = "lin-kv", "kill"

    def on_start(self):
        self.values = {}

    def on_read(self, request):
        self.send("n0", "serve", request=dict(request))

    on_write = on_read

    def on_serve(self, message):
        request, key = message["request"], str(message["request"]["key"])
        if "value" in request:
            self.values[key] = request["value"]
            self.save("values", self.values)
        self.send(message["src"], "served", request=request, value=self.values.get(key))

    def on_served(self, message):
        if message["value"] is None:
            self.fail(message["request"], ErrorCode.KEY_DOES_NOT_EXIST)
        else:
            self.reply(message["request"], value=message["value"])

"""A class. n0 has the data, and the others pass requests on to it."""

import flaws

from playground import Node


class Server(Node):
    def on_start(self):
        self.store_ = flaws.Store(self.now)
        self.set_timer("housekeeping", 0.5)

    def on_timer(self, name):
        flaws.housekeeping()

    def on_message(self, request):
        if self.name != "n0":
            if flaws.connects():
                self.forward(request, "n0")
        elif request["type"] in ("read", "write") and (fields := self.store_.answer(request, self.now)) is not None:
            self.reply(request, **fields)

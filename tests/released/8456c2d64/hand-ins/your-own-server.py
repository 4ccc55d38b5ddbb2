from algorithms.maelstrom import Node


class Ids(Node):
    def on_start(self):
        self.count = self.load("count", 0)

    def on_generate(self, request):
        self.count += 1
        self.save("count", self.count)
        name = f"{self.name}-{self.count}"
        self.reply(request, id=name)

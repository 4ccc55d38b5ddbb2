from algorithms.maelstrom import Node


class Echo(Node):
    def on_echo(self, message):
        self.reply(message, echo=message["echo"])

"""Brokers and clients over TCP, with Kafka's connections, timeouts and reconnects.

TCP repeats what is lost, so nobody repeats a request on an open connection. One that stays unanswered ends its
connection instead. After a cut, work therefore resumes with TCP's next retransmission or the next attempt to connect.

Start with `channels`, which lists the connections. `broker` and `client` are the machines.
"""

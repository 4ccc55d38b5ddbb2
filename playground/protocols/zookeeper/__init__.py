"""ZooKeeper's protocol in front of the keeper.

Start with `gateway`, which gives each real connection a channel to a server. `protocol` translates requests and
replies, and `jute` is their encoding. The gateway has no sockets and no tree: the servers decide.
"""

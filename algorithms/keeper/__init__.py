"""A keeper in ZooKeeper's way: a tree of znodes with sessions and watches, replicated by an atomic broadcast.

`zab` is the broadcast, `tree` the state that it replicates, `client` a client, and `recipes` what clients build.

To follow a write: `requests` at the client's server forwards it, `leader` and `request_processor` make a transaction of
it, `zab` has a quorum agree, and `delivery` applies it on every server, fires the watches and answers the client.

The production cluster runs `zookeeper` and `client/java`, which add TCP and the real system's timing.

Start with `machine`. Nothing here knows ZooKeeper's bytes, which the playground's gateway translates.
"""

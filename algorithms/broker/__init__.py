"""A Kafka-like broker cluster: partitioned logs, in-sync replicas, a controller on Raft, groups, transactions.

Names, guarantees and ways to lose data are Kafka's. Most default timeouts are Kafka's divided by ten, so that a person
need not wait for them.

Start with `machine`, which passes each event to a rule, and `state`, on which the rules act. A record comes from
`client` to `replication`, which appends it to a `log`; `controller` decides who leads. Nothing here knows Kafka's
bytes: the messages are records, and the playground's gateway translates them. `tcp` has the brokers and
clients of the production cluster.
"""

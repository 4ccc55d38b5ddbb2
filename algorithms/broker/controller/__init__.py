"""The controller: who leads which partition, decided on committed metadata alone (KIP-500, KIP-631).

Start with `active`, which collects the decisions on waiting requests in a `draft` and proposes them to the metadata
quorum. `brokers`, `topics` and `partitions` have the rule for each request, and `elections` picks leaders for them. The
controller never reads a partition's log.
"""

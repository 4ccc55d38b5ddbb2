"""Transactions and producer ids: the coordinator's side (KIP-98, KIP-360, KIP-890).

Start with `transaction`, the state of one transactional id, then read `requests`. Each change is written to the
coordinator's log (`changes`), and `markers` carries a commit or an abort to the partitions. The producer's side is in
`algorithms.broker.client.transactions`, which nothing here knows.
"""

"""Consumer groups: the coordinator's side (KIP-62, KIP-345, KIP-429, KIP-848) and the assignors.

Start with `group`, the state of one group, and `coordinator`, which passes each request to its rule. The classic
protocol is in `membership`; the consumer protocol (KIP-848) is in `heartbeats` and `reconciliation`. Both share
`offsets`. Nothing here knows the state of a client or of the controller.
"""

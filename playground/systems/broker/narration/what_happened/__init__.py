"""The brokers' lines under "what happened".

Start with `narrator`, which tells of fail-overs and replicas; `groups` tells of rebalances.
"""

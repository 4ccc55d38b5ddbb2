"""Runs chaos scripts on real Kafka, etcd and Cassandra, and stores what their own clients have seen.

Start with `running`, which plays one script on a `cluster`. The scripts are in `experiments/`, the client programs in
`clients/`, and the results in `measured.json`. `simulated` plays the same scripts in the simulator, and `comparison`
holds one against the other.
"""

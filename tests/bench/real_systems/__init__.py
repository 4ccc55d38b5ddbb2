"""Runs chaos scripts on real Kafka, etcd, Cassandra and ZooKeeper, and stores what their own clients have seen.

Start with `running`, which plays one script on a `cluster`; `measuring` repeats that. The client programs are in
`clients/`. `simulated` plays the same scripts in the simulator, and `comparison` holds one against the other.

The chosen scripts are in `experiments/`, and their results in `measured.json`. `drawing` makes others from a seed, and
`prediction` stores what the simulator says of them before they are measured. The published draws are in `blind/`
and `blind_zookeeper/`.
"""

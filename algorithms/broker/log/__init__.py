"""A partition's log: batches, epochs, segments, retention, compaction, and what it knows of producers.

Start with `partition_log`. A log lives in memory, and each change returns the effect that repeats it on the disk;
`algorithms.broker.storage` passes that effect on. Nothing here knows a broker's role, or sends a message.
"""

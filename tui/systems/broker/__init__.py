"""The brokers on the screen.

Start with `display`, which is all that the rest of the screen knows, then read `tile`, which shares out the room.

| to                  | modules                                                                                     |
| ------------------- | ------------------------------------------------------------------------------------------- |
| read the machines   | `partitions`, `readers`, and `hand_overs` for who has just taken over                       |
| draw at every size  | the `table` with a `row` for each partition, and the `replica_signs` in it                  |
| add to large tiles  | the `notes` on groups and transactions, and the `replica_logs` of one partition             |
| spell out records   | `lesson_topic` and `lesson_partition`, for lessons that hide the brokers or the table       |
| label messages      | `messages` has their signs, and `words` their texts                                         |
"""

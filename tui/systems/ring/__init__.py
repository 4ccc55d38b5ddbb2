"""The ring store on the screen. Start with `display`, which is all that the rest of the screen knows, then read `tile`.

| job | modules |
| --- | --- |
| read the machines | `spread` (all keys), `key_on_disks` (one key), `move` (a rebalance), into `values` |
| share the room | `tile`, and `ring_and_bars` for the part that every size has |
| draw the ring | `circle`, on the band of `tui.tiles.band`; `token_names`, `key_labels`, `key_walk` and `live_writes` |
| write inside it | `middle`, `stale_read` |
| draw beside it | `bars`, `key_panel`, `move_steps`, `file_strip`, `lesson_boxes` |
| show a dozen keys one by one | `named_keys`, with `travelling_keys` and `key_table` |
| replace it for hash mod n | `buckets` |
| put things into words | `messages`, `lecture`, `words`, `what_if` |
"""

"""The ring store on the screen.

`spread` and `keys` read the machines and their disks: where all keys belong, and what has become of one. `tile` shares
the room among the parts that draw this. The `wheel` is the ring with its tokens, its keys and one key's walk, on the
line that `tui.tiles.band` draws; `buckets` replaces it for hash mod n. `middle` has the words inside it. Of a
rebalance, `transfer` knows who sends to whom and draws the bars, and `routes` draws the lines. `shares`, `replicas`,
`change` and `chunks` are the tables and sentences beside the ring.

Start with `display`, which is all that the rest of the screen knows, then read `tile`.
"""

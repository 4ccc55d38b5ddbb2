"""The picture of an election: each server is a card with its term, its election timer and its part in the vote.

`card` says what a card shows and draws one, and `layout` places the cards so that none touches another. `circle` draws
them with the messages between them, and `rows` as a list where a circle has no room. Raft and Multi-Paxos use them
(`tui.systems.log_picture`); `tui.tiles.graph` is the plainer picture of systems without timers to watch.
"""

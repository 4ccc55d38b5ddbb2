"""Channels: reliable FIFO links, as TCP provides them, for protocols that need them (Zab, a client of the keeper).

The simulated network loses, repeats and reorders packets, so a machine that needs an ordered stream keeps one
`Channels` object and passes it its packets and timers. Start with `channels`; `connection` is one end of one stream.
Nothing here knows what the payloads mean.
"""

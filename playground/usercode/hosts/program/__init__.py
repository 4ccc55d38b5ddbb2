"""Runs users' Python programs, as they are, on the nodes of a simulated cluster: asyncio, Trio or plain threads.

The design is that of an operating system. Each life of a program is a real process, in which `runtime` has replaced
Python's clocks, threads, sockets and files. The node's `machine` is its kernel, and lives in the world. The two take
turns: the machine sends news, the program runs until all its threads wait, and it answers with its `calls`.

    program | runtime  <- calls ->  machine | network -> transport -> a link -> another program
                                            |         -> switchboard -> a gateway -> Kafka, ZooKeeper or Redis
                                            | disk

Start with `calls`, then read `machine`. Nothing here knows another system, except through its gateway.
"""

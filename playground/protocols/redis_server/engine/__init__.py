"""The process in which a server's commands and scripts run. Only `calls` may be imported from outside it.

fakeredis reads the real clock and the global random generator, iterates over sets, and cannot be pickled. In a process
of its own all of that is under our control, a user's own tests with fakeredis stay untouched, and a script that got out
of its sandbox would find neither the playground nor the network.

Start with `calls`, then read `main`. `changes` works out what a write has done, and `commands` replaces those of
fakeredis that differ from Redis. The engine knows nothing of the world, its network or its disks.
"""

"""A system for users' programs that have real files, and that may run inside the playground's own process.

Start with `system`, which chooses the runtime. By default, each program gets a process, and keeps its `real_files`.
The shared runtime runs Trio programs in the playground's process, where they can start subprocesses: `machine` presents
one to the world, `process` runs it in step with virtual time, and `surroundings` is what it sees of its computer.
Sockets, TCP, settings and checks come from `playground.usercode.hosts.program`; nothing here knows any other system.
"""

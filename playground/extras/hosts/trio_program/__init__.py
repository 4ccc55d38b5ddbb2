"""The system for users' programs under its first released name, which scenarios and stored runs may still use.

Start with `system`, which chooses the runtime. A scenario's programs get a process each, and keep their `real_files`.
Stored runs need the first runtime, which runs Trio programs in the playground's own process: `machine` presents one to
the world, `process` runs it in step with virtual time, and `surroundings` is what it sees of its computer. Sockets,
TCP, settings and checks come from `playground.extras.hosts.program`; nothing here knows any other system.
"""

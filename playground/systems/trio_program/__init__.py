"""The system `program` under its first name, `trio_program`, with what that has promised.

A scenario's programs get a process each, and keep their `real_files`. Stored runs need the first runtime, which runs
Trio programs in the playground's own process: `machine` presents one to the world, `process` runs it in step with
virtual time, and `surroundings` is what it sees of its computer. Sockets, TCP, settings and checks are `program`'s.
"""

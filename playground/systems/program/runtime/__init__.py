"""What runs in a program's own process: Python's standard library, with the operating system replaced.

The stand-ins sit as low as Python allows (in the modules _socket, _thread, os, time and select), so asyncio, Trio,
queues and every library on top of them run their own code. They are installed once, before any library is imported, and
never removed. So nothing outside a program's process may import this package's modules, and they know no world.

`start` is the entry point, and `scheduler` is the heart: it decides which thread runs, and talks to the machine.
`pipes` is for programs that speak on their standard streams. `uncaught`, `waits`, `variables` and `breakpoints` let the
machine see into a program, and change nothing in its run. `edition` explains why old behaviour stays beside the new.
"""

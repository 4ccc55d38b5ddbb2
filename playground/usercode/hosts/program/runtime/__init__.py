"""What runs in a program's own process: Python's standard library, with the operating system replaced.

The stand-ins sit as low as Python allows (in the modules _socket, _thread, os, time and select), so asyncio, Trio,
queues and every library on top of them run their own code. They are installed once, before any library is imported, and
never removed. So nothing outside a program's process may import this package's modules, and they know no world.

`start` is the entry point, and `scheduler` is the heart: it decides which thread runs, and talks to the machine.
`pipes` is for programs that speak on their standard streams. `uncaught`, `caught`, `levels`, `waits`, `variables` and
`breakpoints` let the machine see into a program, and change nothing in its run.

These parts rely on the interpreter's internals. With a new version of Python, first run their tests in
`tests/playground/usercode/hosts/program`, with `-m ""`.

- `guards.py`, `stand_ins.py`, `grpc/finder.py`: Three finders refuse, adapt or replace libraries, and an audit hook
  stops real I/O. See `test_program_guards.py`, `test_program_libraries.py`, and the folder grpc_suite.
- `threads.py`, `scheduler.py`: They use private members of threading and _thread. See `test_program_threads.py`.
- `spinning.py`: It replaces `SourceFileLoader.get_code`, and adds a call to the syntax tree of idle loops. See
  `tests/playground/usercode/testing/test_terminals.py`.
- `event_loop.py`: It replaces three methods of asyncio's loop, up to `NEWEST_PYTHON`. See `test_program_event_loop.py`.
- `uncaught.py`: It reads private fields of tasks and futures, and replaces private methods of `Future` and
  traceback. See `test_what_programs_tell.py`.
- `levels.py`: It knows the functions in which logging, warnings, loguru and structlog write. See `test_rejections.py`.
- `clocks.py`, `sockets.py`, `files.py`: They patch datetime through ctypes, replace `_socket.socket`, and build on
  _pyio. See the folder against_linux.
- `sqlite.py`: It finds SQLite's C functions through ctypes. See `test_program_files.py`.
"""

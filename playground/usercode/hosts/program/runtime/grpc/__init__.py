"""A stand-in for the modules grpc and grpc.aio, under the program's real protobuf and generated stubs.

The real library does its I/O in C, beyond the runtime's reach. This one sends frames of its own over the simulated TCP
connections, in place of HTTP/2, so it can talk only to itself. It has unary calls, and refuses the rest by name.

From the bottom up: `status` has the codes and errors, `poller` is the thread that does all I/O, and `wire` has a
connection and its frames. `subchannel` connects and backs off, and `listener` accepts calls. `calling` and `handling`
are what the two APIs share, and `blocking` and `aio` are those APIs. `modules` gives them grpcio's names, and `finder`
lets a program import them. `stubs` helps a program whose generated modules are missing.
"""

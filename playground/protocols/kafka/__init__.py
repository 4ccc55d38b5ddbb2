"""Kafka's own protocol in front of the brokers, for real clients.

Start with `adapter`, the gateway machine, and `call`, the life of one request. `data`, `groups`, `topics` and others
have a subclass of `Call` for each API, and `codec` and `batches` turn them into bytes. The gateway has no sockets and
elects nobody: it translates, and the brokers decide.
"""

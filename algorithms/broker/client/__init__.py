"""A broker client: producer, consumer and administrator in one machine.

Start with `machine`, which passes each event to a part, and `session`, through which the parts reach brokers. A record
leaves through `producer`, `accumulator` and `sender`, and comes back through `fetcher`, `delivery` and `consumer`. A
client knows the brokers only by their messages, never by their state.
"""

"""A client of the keeper: one session, its requests and watches, and the recipes that it follows.

Start with `machine`, which passes each event to a rule, and `state`, on which the rules act. `session` keeps the client
connected, and `commands` carries out what it is asked for. A client knows neither Zab nor a server's tree.
"""

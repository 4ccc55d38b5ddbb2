"""A rule about the variables of `raft.py`, for `playground test ... --rules rules.py`."""

from playground import always


@always
def no_entry_is_from_the_future(servers):
    return all(entry.term <= server.current_term for server in servers for entry in server.log)

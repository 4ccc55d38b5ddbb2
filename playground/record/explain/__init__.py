"""Explains measured outages by what the servers lacked at the time. It returns records, and changes no interval.

Start with `causes`, which has the rules for one outage. `periods` groups the shards that one fault has taken down.
"""

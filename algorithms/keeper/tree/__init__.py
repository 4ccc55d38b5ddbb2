"""The tree of znodes, as transactions change it (Hunt, Konar, Junqueira, Reed 2010).

Start with `znode`, then read `data_tree`, which applies a transaction. `paths` and `acl` say which paths are valid and
who may do what. The tree knows neither Zab nor connections, and sends nothing.
"""

"""What primary-backup replication adds to the command language.

`forms` declares the selectors that name its servers, and imports no algorithm. The commands and questions are those of
every store, in `playground.systems.store.language`.
"""

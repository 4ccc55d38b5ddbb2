"""Books the orders of `orders.py` in SQLite, by an integer key and with a write-ahead log.

`ledger.py FULL` is correct. `ledger.py NORMAL` removes an order from Redis before its commit is on disk.
"""

import json
import sqlite3
import sys
import time

import redis

db = sqlite3.connect("ledger.db")
db.execute("PRAGMA journal_mode = WAL")
db.execute(f"PRAGMA synchronous = {sys.argv[1]}")
db.execute("CREATE TABLE IF NOT EXISTS booked (number INTEGER PRIMARY KEY, cents)")
db.execute("CREATE TABLE IF NOT EXISTS latest (id INTEGER PRIMARY KEY, document BLOB)")
queue = redis.Redis(socket_timeout=2)
while True:
    try:
        document = queue.lindex("taken", 0) or queue.blmove("orders", "taken", 1, "RIGHT", "LEFT")
        if document:
            order = json.loads(document)
            with db:
                db.execute("INSERT OR IGNORE INTO booked VALUES (:number, :cents)", order)
                db.execute("REPLACE INTO latest VALUES (1, ?)", (document,))
            print("booked", order["number"])
            queue.lrem("taken", 1, document)
    except redis.RedisError:
        time.sleep(0.5)

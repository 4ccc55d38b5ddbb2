"""A state machine for lin-kv whose servers do not replicate."""
from algorithms import kv
from algorithms.machine import Answer, Asked, Ok


class Register:
    workload = "lin-kv"

    def __init__(self):
        self.store = {}

    def handle(self, event, now):
        match event:
            case Asked(request_id, kv.Get(key)):
                return [Answer(request_id, Ok(self.store.get(key)))]
            case Asked(request_id, kv.Put(key, value)):
                self.store[key] = value
                return [Answer(request_id, Ok(None))]
        return []

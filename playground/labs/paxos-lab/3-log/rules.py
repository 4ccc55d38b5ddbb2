"""In this part the clients append to a log. The rules of the whole lab still apply."""


def init():
    return -1


def step(last, op):
    """An append gets a higher slot than all before it."""
    if op.unknown:
        return True, last
    return type(op.result) is int and op.result > last, op.result


workload = {"append": {"value": int}}
model = init, step

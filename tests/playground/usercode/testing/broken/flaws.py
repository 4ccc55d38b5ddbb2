"""The store of every server and program in this folder, with one way of being broken. A test replaces `FLAW`."""

FLAW = "none"
EARLY = 3
"""Requests."""
LATE = 8.0
"""Seconds."""


class Store:
    def __init__(self, now):
        self.data, self.count, self.began = {}, 0, now

    def is_silent(self, kind, now):
        self.count += 1
        return {
            "mute": True,
            "half-mute": kind == "write",
            "stalls-early": self.count > EARLY,
            "stalls-late": now - self.began > LATE,
        }.get(FLAW, False)

    def answer(self, request, now):
        """The fields of the reply; None if there is none."""
        if self.is_silent(request["type"], now):
            return None
        if request["type"] == "write":
            self.data[str(request["key"])] = request["value"]
            return {}
        return {"value": self.data.get(str(request["key"]))}


def housekeeping():
    """What runs beside the requests."""
    if FLAW == "crashes-in-the-background":
        raise KeyError("housekeeping")


def connects():
    return FLAW != "never-connected"

"""What the steps of a followed request claim, in the form of `claims`. `w` is a `Write`."""

from algorithms.machine import Failed, Send, Unknown
from helpers.screen.patterns import anything


class Write:
    """The facts of one followed request, whose key is a `token` that no other request has."""

    def __init__(self, facts, token, request_id):
        self.f, self.token, self._request_id = facts, token, request_id
        self._outcome = None
        self.subject = ""
        """The first server that the present step names, which its "it" refers to."""

    @property
    def outcome(self):
        if self._outcome is None:
            self._outcome = self.f.session.outcome(self._request_id)  # The session forgets it.
        return self._outcome

    @property
    def has_succeeded(self):
        return self.outcome is not None and not isinstance(self.outcome, Failed | Unknown)

    def has(self, *names):
        return all(self.f.stores(name, self.token) for name in names)

    def holds(self, *names):
        """As `has`, or in a write that a full disk has not taken."""
        disks = {name: self.f.world.node(name).disk.files.get(self.f.service) for name in names}
        return all(self.has(name) or (file and self.token in repr(file.blocked)) for name, file in disks.items())

    def lacks(self, *names):
        return not any(self.has(name) for name in names)

    def hint(self, *names):
        return all(self.f.stores(name, self.token, as_hint=True) for name in names)

    @property
    def copies(self):
        return sum(self.has(name) or self.hint(name) for name in self.f.servers)

    def replica(self, name):
        """The broker's replica that has the record."""
        replicas = self.f.state(name).replicas.values() if name in self.f.up else ()
        return next((each for each in replicas if self.token in repr(each.log.batches)), None)

    def leaders(self):
        """Those that think that they lead where the write belongs."""
        f = self.f
        if f.service != "broker":
            return [name for name in f.up if f.service != "ring" and f.leads(name)]
        keys = {replica.log.journal for name in f.up if (replica := self.replica(name))}
        return [
            name for name in f.up for it in f.state(name).replicas.values() if it.leading and it.log.journal in keys
        ]

    @property
    def is_lost(self):
        """No server has it, or a leader that lacks it has replaced all that had it."""
        f, leaders = self.f, self.leaders()
        if f.service in ("primary_backup", "redis_server", "broker") and leaders and self.lacks(*leaders):
            return True
        return not self.copies

    @property
    def deserves_a_tick(self):
        """Whether it would outlive any one server."""
        if self.f.service in ("raft", "paxos", "keeper"):
            return self.has_majority
        if self.f.service == "synod":  # The tick is for the chosen value, which may be another request's.
            values = {self.f.machine(name).view().accepted_value for name in self.f.up} - {None}
            return any(sum(self.f.stores(name, value) for name in self.f.servers) >= 3 for value in values)
        return self.copies >= (len(self.f.voters) if self.f.service == "primary_backup" else 2)

    @property
    def has_majority(self):
        """Whether the disks of a majority have it, by the voters that one of them knows."""
        holders = list(filter(self.has, self.f.servers))
        return any(self.f.is_quorum(name, holders) for name in holders)


def acts(w, name, *_):
    return w.f.runs(name)


def has(w, name, *_):
    return w.has(name)


def may_lose(f, source, target, why):
    link = f.world.network.link(source, target)
    return link.loss if "loses packets" in why else link.limit if "queue" in why else not f.hears(target, source)


def sent_to(w):
    return {each.target for each in w.f.turn.effects if type(each) is Send and w.token in repr(each.message)}


def logs_it(w, name, targets):
    is_sent = w.f.turn.node != name or {*(targets or ())} <= sent_to(w)
    return is_sent and ((w.holds(name) and w.f.leads(name)) or not w.f.world.node(name).up)


def are_majorities(w, *counts):
    """For the old and the new half of a joint configuration; None if a count is wrong."""
    said = [tuple(map(int, each.split(" of "))) for each in counts]
    halves = zip(said, reversed(w.f.halves(w.f.turn.node)), strict=True)
    if all(count <= sum(map(w.has, half)) and total == len(half) for (count, total), half in halves):
        return all(2 * count > total for count, total in said)
    return None


def commits(w, name, index, _):
    """Raft counts the copies of no entry of an older term."""
    return w.has_majority and (w.f.service != "raft" or w.f.state(name).log.term_at(index) == w.f.term(name))


STEPS = {
    # The client and the network.
    "<n> gets its response( after <t>)?: <*>": lambda w, *_: w.has_succeeded,
    "<n> takes the write for sent": lambda w, _: w.has_succeeded,
    "The request fails( after <t>)?, and has changed nothing: <*>": lambda w, *_: (
        type(w.outcome) is Failed and not w.copies
    ),
    "<n> gives up( after <t>)?, and cannot know the outcome: <*>": lambda w, *_: type(w.outcome) is Unknown,
    "<n> is down, and does not know the outcome": lambda w, name: (
        type(w.outcome) is Unknown and not w.f.world.node(name).up
    ),
    "<n> has restarted, and does not know the outcome": lambda w, name: (
        type(w.outcome) is Unknown and w.f.world.node(name).life > 1
    ),
    "<n> (was told ok, and the write|takes the write for sent, and it) is lost: <*>": lambda w, _, why: (
        w.has_succeeded and (w.lacks(why.split()[2]) if why.startswith("the") else not w.copies)
    ),
    "The message from <n> was sent before it went down": lambda w, name: not w.f.world.node(name).up,
    'The message "<*>" from <ns> does not reach <ns>: <*>': lambda w, _, sources, targets, why: (
        "went down" in why
        or all(any(may_lose(w.f, source, it, why) for source in sources if source != it) for it in targets)
    ),
    "<n> sends (the (write|read)|it) to (the (leader|primary), )?<n>(, which hosts its session)?": acts,
    "<n> (has no response from <n> after <t>|has had no success for <t>), so it sends the same <*>": lambda w, *_: (
        w.outcome is None
    ),
    "<n> is (not the (leader|primary)|a replica),? and (points to <*>|knows of none)": lambda w, name, _: (
        w.f.heard[w.f.turn.node].get(name) == w.f.world.now or (w.f.turn.node == name and not w.f.leads(name))
    ),
    "<n> has rejected the (write|read)": lambda w, name: w.f.heard[w.f.turn.node].get(name) == w.f.world.now,
    "From here on, repeated steps are omitted": anything,
    "So <n> asks <n>": lambda w, client, name: w.f.turn.node == client and name in sent_to(w),
    "<n> waits briefly and retries|<n> has no connection, so the <*>": lambda w, *_: w.outcome is None,
    # Replicated logs.
    "<n> appends the write to its log as {entry}(, and sends it to <ns> with AppendEntries)?": logs_it,
    "<n> logs the write as {entry}(, and sends it to <ns> as a PROPOSAL)?": logs_it,
    "<n> proposes the write for {entry}(, and sends it to <ns> with Accept)?": logs_it,
    "It is not safe yet": lambda w: not w.has_succeeded,
    "With client sessions, only one copy takes effect": lambda w: w.has(w.subject),
    "<n> (gets {entry}, and writes it to its disk before it confirms|logs the retry too, as {entry})": has,
    "<n> gets {entry}, and writes it to its disk before it confirms with an ACK": has,
    "It sends COMMIT to its followers": lambda w: w.f.service == "keeper" and w.has_majority,
    "<n> gets {entry}, but cannot store it on disk": lambda w, name: w.lacks(name),
    "<n> confirms (that ({entry}|<*>) is on its disk|the (write|hint))": lambda w, name, _: w.has(name) or w.hint(name),
    "(With <n> itself, that|That) makes <#> of <#>, and <#> are needed": lambda w, _, count, total, needed: (
        count <= w.copies and count < needed == total // 2 + 1 and total == len(w.f.voters_of(w.f.turn.node))
    ),
    "(<ns> confirms? it:|<n>'s own disk has it:) <#> of <#>, a majority": (
        lambda w, names, _, count, total: w.has(*names or ()) and total / 2 < count <= w.copies
    ),
    "(With <n> itself, that|That) makes <*> old members and <*> new ones, and a majority of each is needed": (
        lambda w, _, old, new: are_majorities(w, old, new) is False
    ),
    "(<ns> confirms? it:|<n>'s own disk has it:) <*> old members and <*> new ones, a <*>": (
        lambda w, names, _, old, new, __: w.has(*names or ()) and are_majorities(w, old, new)
    ),
    "So <n> commits (entry <#>|{entry})(, and with it {entry},)? and <*>": commits,
    "<n> learns that {entry} is committed, and <*>": lambda w, *_: w.has_majority,
    "Now the write is safe|Enough servers have confirmed it": lambda w: w.has_majority,
    "The write survives the loss of any <#> of the <#> servers": lambda w, spare, total: (
        spare < w.copies and 2 * spare < total
    ),
    "A power loss can still take it from <ns>, whose disks? lies?": lambda w, names: all(
        w.f.world.node(name).disk.lying for name in names
    ),
    "<n> wins the election, and leads in <*>": lambda w, name, _: w.f.leads(name),
    "It has ({entry}, (and can still commit it|but may .*|so the write survives)|the (write|record))": lambda w: w.has(
        w.subject
    ),
    "(It|Its log) does not have the (write|record)": lambda w: w.lacks(w.subject),
    "<n> (drops {entry}, <*> committed.*|is back without <*>|no longer has the write)": (
        lambda w, name, *_: w.lacks(name) or w.f.service != "ring"  # A retry may have brought another copy.
    ),
    "No (server|broker) has (the write|it) now": lambda w: not w.copies,
    "<ns> {has} learned of the commit, and applied the write too": lambda w, names: w.holds(*names),
    "<n> (has caught up, and applies {entry} too|learns of the commit, applies the write, and only then responds)": has,
    "<ns> {has} the write, uncommitted": lambda w, names: w.holds(*names),
    "Only servers that are down may have the write, uncommitted": lambda w: w.lacks(*w.f.up),
    "<n> learns of the commit, applies the write, but cannot write to its disk": lambda w, name: w.holds(name),
    "<ns> {has} not applied the write yet": lambda w, names: all(
        name not in w.f.up or w.token not in repr(w.f.machine(name).view()) or w.f.service == "paxos" for name in names
    ),
    """<n>'s watch on <*> fires: <n> tells it "<*>\"""": lambda w, _, path, name, event: (
        path in ("/", f"/{w.token}") and w.has(name)
    ),
    "The event carries no data": anything,
    "Only the leader orders writes, so <n> forwards it to <n>": acts,
    # Requests that are told by their messages.
    "<n> ((gets .* from .*|has waited) and )?cannot write to its disk": lambda w, name: (
        w.f.world.node(name).disk.full or not w.f.world.node(name).up
    ),
    "<n> ((gets <*> from <n>|has waited)(,| and) )?(writes to its disk|sends <*> to <ns>)(( and|,) sends .*)?": acts,
}

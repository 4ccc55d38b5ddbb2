"""What the steps of a followed request claim, in the form of `claims`. `w` is a `Write`."""

from algorithms.machine import Failed, Unknown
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
        self._outcome = self._outcome or self.f.session.outcome(self._request_id)  # The session forgets it.
        return self._outcome

    @property
    def has_succeeded(self):
        return self.outcome is not None and not isinstance(self.outcome, Failed | Unknown)

    def has(self, *names):
        return all(self.f.stores(name, self.token) for name in names)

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
        return self.copies >= {"raft": 3, "paxos": 3, "keeper": 3, "primary_backup": len(self.f.voters)}.get(
            self.f.service, 2
        )


def acts(w, name, *_):
    return w.f.runs(name)


def has(w, name, *_):
    return w.has(name)


def waits_for(w, names):
    """A leader that runs has the record, and these replicas do not."""
    return any(w.f.runs(name) and w.has(name) for name in w.leaders()) and w.lacks(*names)


def commits(w, name, index, _):
    """Raft counts the copies of no entry of an older term."""
    return w.copies >= 3 and (w.f.service != "raft" or w.f.state(name).log.term_at(index) == w.f.term(name))


def ring_waits(w, name, names):
    operations = [each for each in w.f.state(name).operations.values() if each.key == w.token]
    return any(not set(names) & set(each.responses) for each in operations)


STEPS = {
    # The client and the network.
    "<n> gets its answer( after <t>)?: <*>": lambda w, *_: w.has_succeeded,
    "The request fails( after <t>)?, and has changed nothing: <*>": lambda w, *_: (
        type(w.outcome) is Failed and not w.copies
    ),
    "<n> gives up( after <t>)?, and cannot know the outcome: <*>": lambda w, *_: type(w.outcome) is Unknown,
    "<n> (was told ok, and the write|takes the write for sent, and it) is lost: <*>": lambda w, _, why: (
        w.has_succeeded and (w.lacks(why.split()[2]) if why.startswith("the") else not w.copies)
    ),
    "That message had left <n> before it went down": lambda w, name: not w.f.world.node(name).up,
    'The message "<*>" from <ns> does not reach <ns>: <*>': lambda w, _, sources, targets, why: (
        "went down" in why or all(any(not w.f.hears(it, source) for source in sources) for it in targets)
    ),
    "<n> sends (the (write|read)|it) to (the (leader|primary), )?<n>(, the server of its session)?": acts,
    "<n> (has no answer from <n> after <t>|has had no success for <t>), so it sends the same <*>": lambda w, *_: (
        w.outcome is None
    ),
    "<n> is (not the (leader|primary)|a replica),? and (points to <*>|knows of none)": lambda w, name, _: (
        w.f.heard[w.f.turn.node].get(name) == w.f.world.now or (w.f.turn.node == name and not w.f.leads(name))
    ),
    "<n> waits a little, and keeps trying|<n> has no connection, so the <*>": lambda w, *_: w.outcome is None,
    # Replicated logs.
    "<n> (appends the write to its log as|logs the write as|proposes the write for) {entry}(, and sends it to <ns>)?": (
        lambda w, name, _: w.has(name) and w.f.leads(name)
    ),
    "It is not safe yet|It knows the client's number, so it applies only one": anything,
    "<n> (gets {entry}, and writes it to its disk before it confirms|logs the retry too, as {entry})": has,
    "<n> confirms that ({entry}|<*>) is on its disk": lambda w, name, _: w.has(name) or w.hint(name),
    "(With <n> itself, that|That) makes <#> of 5, and 3 are needed": lambda w, _, count: count <= min(2, w.copies),
    "(<ns> confirms? it:|<n>'s own disk has it:|It is on the disks of) <#> of 5, a majority": (
        lambda w, names, _, count: w.has(*names or ()) and 3 <= count <= w.copies
    ),
    "So <n> commits (entry <#>|{entry})(, and with it {entry},)? and <*>": commits,
    "<n> learns that {entry} is committed, and <*>": lambda w, *_: w.copies >= 3,
    "Now the write is safe|The write survives the loss of any 2 of the 5 servers": lambda w: w.copies >= 3,
    "<n> wins the election, and leads in <*>": lambda w, name, _: w.f.leads(name),
    "It has ({entry}, (and can still commit it|but may .*|so the write survives)|the (write|record))": lambda w: w.has(
        w.subject
    ),
    "(It|Its log) does not have the (write|record)": lambda w: w.lacks(w.subject),
    "<n> (drops {entry}, which was never committed: <*>|is back without <*>|no longer has the write)": (
        lambda w, name, *_: w.lacks(name) or w.f.service != "ring"  # A retry may have brought another copy.
    ),
    "No (server|broker) has (the write|it) now": lambda w: not w.copies,
    "<ns> {has} heard of the commit from the leader, and applied the write too": lambda w, names: w.has(*names),
    "<n> (has caught up, and applies {entry} too|hears of the commit, applies the write, and only then answers)": has,
    "<ns> {has} the write, uncommitted": lambda w, names: w.has(*names),
    "A leader may yet commit or drop it|A server catches up once a leader reaches it": anything,
    "<ns> {has} not applied the write": lambda w, names: all(
        name not in w.f.up or w.token not in repr(w.f.machine(name).view()) or w.f.service == "paxos" for name in names
    ),
    """<n>'s watch on <*> fires: <n> tells it "<*>\"""": lambda w, _, path, name, event: (
        path in ("/", f"/{w.token}") and w.has(name)
    ),
    "It must read to see the data": anything,
    "Only the leader orders writes, so <n> forwards it to <n>": acts,
    # The ring.
    "<n> has (nothing|1)|<n> takes the newest of these versions, and answers <*>": anything,
    "There is no leader: any machine can coordinate": anything,
    "<n> hashes <*>": acts,
    "(Walking clockwise from there, it meets|Bucket .* leads to) <ns>: <*>": lambda w, names, _: any(
        tuple(names) == w.f.state(each).hash_ring.homes(w.token, w.f.settings.n) for each in w.f.up
    ),
    "<n> (sends the write to|asks) <ns>, and waits for [WR]=2 of <*> to answer": acts,
    "That is <#> of [WR]=2": lambda w, count: count <= 2,
    "<ns> {has} confirmed it: W=2 is reached, so <n> answers( without waiting for <ns>)?": lambda w, names, _, rest: (
        len(names) >= 2 and all(w.has(name) or w.hint(name) for name in names) and not set(names) & set(rest or ())
    ),
    "The write is on 2 disks or more, so it survives the loss of 1": lambda w: w.copies >= 2,
    "<n> lacks the write, so <n> keeps it for <n> as a hint": lambda w, name, holder, _: (
        w.lacks(name) and w.hint(holder)
    ),
    "<n> keeps a hint for <n>, and does not know that <n> has the write": lambda w, holder, name, _: (
        w.hint(holder) and w.has(name)
    ),
    "<n> delivers its hint, so <n> has the write": lambda w, _, name: w.has(name),
    "<n> (gets the write (a little later|from <n>, as a repair)|(compares its|takes over) keys <*>)": has,
    "<n> sees too few replicas alive for a quorum, and refuses the (write|read)": acts,
    "<n> stops waiting: too few of the replicas that it needs have answered": acts,
    "<ns> lacks? the write": lambda w, names: w.lacks(*names),
    "<ns> keeps? a hint": lambda w, names: w.hint(*names),
    "Only a repair can bring it": lambda w: (
        not any(w.hint(each) and w.f.hints([each], [w.subject]) for each in w.f.running)
    ),
    "<n> still waits for <ns>, to repair what is behind": ring_waits,
    # The broker.
    "<n> holds the record until <*>": anything,
    "<n> (sends it|has no acknowledgement, so it sends the record) to <n>(, <*>| again)": lambda w, _, name, role: (
        not (role or "").startswith("the leader") or any(each.leading for each in w.f.state(name).replicas.values())
    ),
    "<n> appends the (record at offset <#>|retry as well, <*>)": has,
    "With acks=all, it answers only when in-sync <ns> {has} it too": lambda w, names: w.outcome is None,
    "Nobody else has it": lambda w: w.copies == 1,
    "With acks=1, it answers at once, without waiting for a follower": anything,
    "No other replica is in sync|With acks=0 it waits for nothing, and will never hear of a loss": anything,
    "Follower <n> gets the record that it has fetched from <n>, and appends it": has,
    "The (leader|high watermark) still waits for <ns>": waits_for,
    "Its next fetch tells the leader so": lambda w: any(w.f.talk(name, w.subject) for name in w.leaders()),
    "(Every in-sync replica has it|Only <n> is in sync), so the high watermark moves past the record: <*>": (
        lambda w, alone, _: w.copies >= (1 if alone else 2)
    ),
    "<ns> {is} no longer in sync, so <n> stops waiting for <ns>": lambda w, names, leader, _: (
        not (set(names) & set(w.replica(leader).leading.in_sync_replicas))
    ),
    "It is in <#> copies, <*>": lambda w, count, _: count <= w.copies,
    "(If <n> fails now, the|The) record may be lost": lambda w, name: not name or name in w.f.up,
    "The controller makes <n> the leader of <*>": acts,
    "<n> answers: <*>": anything,
    "<n> drops the (record|write): <*>": lambda w, name, _: w.lacks(name),
    "Consumer <n>( of the group billing)? fetches the record, and processes it": acts,
    "<n> (commits offset <*>|gets the record a second time <*>)": acts,
    "The record is above the high watermark": lambda w: all(
        it.high_watermark <= it.log.end_offset for name in w.f.up if (it := w.replica(name))
    ),
    "Only <ns> {has} (it|the record, and must drop it to follow the new leader)": lambda w, names: (
        w.has(*names) and len(names) == w.copies
    ),
    "No broker has got the record": lambda w: not w.copies,
    "The record is readable, but no consumer has fetched it yet": lambda w: w.copies,
    "billing has not committed the offset, and may read the record again": anything,
    # Primaries.
    "<n> (sets <*> at once, and saves its state|gets the primary's state with the write, and saves it)": has,
    "<n> carries out the write, and answers without waiting for a replica": has,
    "Replica <n> gets the write": has,
    "Redis does not promise that the write outlives its primary": anything,
    "<n> hears no primary, and takes over|The replicas promote <n> to primary": lambda w, *names: w.f.leads(
        names[0] or names[1]
    ),
    "<ns> {has} saved the write too, so <n> answers": lambda w, names, _: w.has(*names),
    "<n> answers without waiting for <ns>": lambda w, name, names: w.has(name) and w.lacks(*names),
    "<n> answers although no backup has the write": has,
    "If <n> fails now, the write is lost": has,
    "The write is lost if (<n>|a backup that lacks it) takes over now": lambda w, name: (
        w.lacks(name) if name else w.copies < len(w.f.voters)
    ),
    "Every server has the write": lambda w: w.has(*w.f.voters),
    "<n> adopts the new primary's state, and drops the write": lambda w, name: w.lacks(name),
    # Requests that are told by their messages.
    "<n> ((gets <*> from <n>|has waited)(,| and) )?(writes to its disk|sends <*> to <ns>)(( and|,) sends .*)?": acts,
}

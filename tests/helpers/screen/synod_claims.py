"""What the steps of a followed proposal claim, in the form of `step_claims`.

These hold a step against the servers' state. `test_synod_walk` holds it against their messages.
"""

from helpers.screen.patterns import anything
from helpers.screen.small_claims import accepted


def views(w, *names):
    """A step may be told just after one of its nodes has crashed or restarted, and that node has forgotten it."""
    world = w.f.world
    return [w.f.machine(name).view() for name in names if name in w.f.up and world.node(name).booted_at < world.now]


def order(ballot):
    number, _, proposer = str(ballot).partition(".")
    return (int(number), proposer) if proposer else (0, "")


def have_promised(w, names, ballot):
    return all(order(each.promised) >= order(ballot) for each in views(w, *names))


def have_accepted(w, names, value, ballot):
    return all(
        (each.accepted_value, str(each.accepted)) == (value, ballot) or order(each.accepted) > order(ballot)
        for each in views(w, *names)
    )


def proposes(w, name, promisers, value):
    return len(promisers) >= 3 and all(each.proposing == value for each in views(w, name))


def know(w, names, value):
    return all(each.chosen == value for each in views(w, *names))


def is_chosen(w, value):
    return len(accepted(w.f, value)) >= 3


STEPS = {
    "<n>( has no response yet, so it)? asks <n> (to propose <*>|what is chosen)": lambda w, client, *_: (
        client in w.f.session.spec.clients
    ),
    "Phase 1a: <n> begins ballot <*> and sends Prepare, since it needs promises from 3 of the 5 acceptors": (
        lambda w, name, ballot: all(order(each.ballot) >= order(ballot) for each in views(w, name))
    ),
    "Phase 1b: <ns> had promised no higher ballot, so (they|it) promises? <*>, and reports? no accepted value .*": (
        have_promised
    ),
    "Phase 1b: <ns> had promised no higher ballot, so (they|it) promises? <*>, and reports? <*>, accepted in <*> .*": (
        lambda w, names, ballot, value, earlier: (
            have_promised(w, names, ballot) and have_accepted(w, names, value, earlier)
        )
    ),
    "Phase 2a: <n> has promises from <ns>, and none reports a value, so it sends Accept with its own, <*>": proposes,
    "Phase 2a: <n> has promises from <ns>, and the highest report is <*> in .*, so it must send Accept .*": proposes,
    "Phase 2b: <ns> had promised no higher ballot, so (they|it) accepts? <*> in <*>, and tells? all learners .*": (
        have_accepted
    ),
    "<ns> had promised the higher ballot <*>, so (they|it) refuses? (Prepare|Accept) <*> .Nack.": (
        lambda w, names, promised, refused: have_promised(w, names, promised) and order(refused) < order(promised)
    ),
    "<n> learns of the higher ballot <*>, so it gives up <*> and (waits for a random time .*|tries again at once)": (
        lambda w, name, higher, own: order(own) < order(higher) and name == own.partition(".")[2]
    ),
    "<ns> learns? that <*> is chosen: (each|it) has Accepted for ballot .* from 3 of the 5 acceptors": know,
    "<n> has already learned that <*> is chosen, so it responds without a ballot": lambda w, name, value: know(
        w, [name], value
    ),
    "<ns> knows? of no chosen value, so (they ask|it asks) the acceptors what they have accepted .Inquire.": (
        lambda w, names: know(w, names, None)
    ),
    "<n> waits for (acceptances|promises): it reaches only <#> of the 5 acceptors, and 3 are needed": (
        lambda w, name, count: len(w.f.reach(name)) == count < 3
    ),
    "<ns> {has} not learned yet that <*> is chosen": lambda w, names, value: (
        know(w, names, None) and is_chosen(w, value)
    ),
    "<n> is told that <*> is chosen": lambda w, _, value: is_chosen(w, value),
    "<n> cannot write to its disk, which it must do before it sends <*>": lambda w, name, _: (
        w.f.world.node(name).disk.full or not w.f.world.node(name).up
    ),
    "That value is chosen(, and not <*>)?": lambda w, own: (w.outcome.value != w.token) == (own == w.token),
    "There have been <#> ballots; later ones are omitted": anything,
}

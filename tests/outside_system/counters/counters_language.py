"""What the counters add to the command language: a command, a selector and a question."""

from counters_machines import Increment

from playground.plugin import Form, Forms, GrammarError, Question, Request, Words, its_value, quote

FORMS = Forms(
    verbs=__name__,
    answers=__name__,
    commands=(
        Form(
            "increment",
            "[SERVICE:] increment COUNTER [by NUMBER] [on CLIENT]",
            "add to a counter; the answer is its new value",
            "increment visits by 5",
            grammar='"increment" key ["by" INTEGER] -> increment',
        ),
    ),
    names={"increment": ("COUNTER",)},
    places=("home",),
    selectors=(Form("home", "home(COUNTER)", "the server that has this counter", "kill home(visits)"),),
    questions=(Question("total", 1, 1, "total(COUNTER)", "the value of this counter", "total(visits) == 5"),),
)


class Verbs(Words):
    def increment(self, key, amount):
        if amount is not None and int(amount) < 1:
            raise GrammarError(amount, f"a counter grows by at least 1, not by {amount}")
        return Increment(key, int(amount or 1))


REQUESTS = {
    Increment: Request("increment", lambda it: f"increment {quote(it.key)} by {it.amount}", answer=its_value),
}


def counts(world, service):
    """The counters of all servers that are up."""
    views = (world.view(name, service) for name in world.names)
    return {key: value for view in views for key, value in getattr(view, "counts", ())}


def total(inquiry, key):
    found = (counts(inquiry.world, service).get(key) for service in inquiry.services())
    return next((value for value in found if value is not None), None)


ANSWERS = {"total": total}

"""Puts conditions into words: what they demand, which parts do not hold, and what is the case instead."""

from playground.language import write_condition, write_term
from playground.model import Both, Call, Condition, Constant, Either, Negation, Sum, Term, ValueComparison, Word
from playground.narration import Naming, condition_clause
from playground.teaching.lessons.catalogue import Phrases
from playground.teaching.lessons.lesson import Goal, Need
from playground.teaching.lessons.prediction import rounded
from playground.teaching.lessons.scene import Scene, breach

OPPOSITE = {"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}


def demands(goal: Goal, say: Phrases) -> dict[str, list[Need]]:
    """The conditions of a goal in words, each with its needs. The checks that code must pass share one line."""
    found: dict[str, list[Need]] = {}
    for need in goal.needs:
        match need:
            case Need("", Negation(Call("broken"))) if goal.exercise is not None:
                text = say("all-checks")
            case _:
                text = need.text or _demanded(need.condition, say)
        found.setdefault(text, []).append(need)
    return found


def _demanded(condition: Condition, say: Phrases) -> str:
    """A condition as a clause. Only the simplest have a translation."""
    match condition:
        case Call(function, arguments) if f"yes-{function}" in say and not any(map(_is_question, arguments)):
            return say(f"yes-{function}", *map(_name, arguments))
        case Negation(Call(function, arguments)) if f"no-{function}" in say and not any(map(_is_question, arguments)):
            return say(f"no-{function}", *map(_name, arguments))
        case Negation(ValueComparison(operator, left, right)):
            return _demanded(ValueComparison(OPPOSITE[operator], left, right), say)
        case _:
            return condition_clause(condition, Naming())


def _is_question(term: Term) -> bool:
    return isinstance(term, Call | Sum)


def _name(term: Term) -> str:
    return term.value if isinstance(term, Constant) and isinstance(term.value, str) else write_term(term)


def unmet(condition: Condition, scene: Scene, say: Phrases, wanted: bool = True) -> list[str]:
    """A clause for each part that keeps the condition from being as `wanted`; none if it is."""
    if scene.holds(condition) == wanted:
        return []
    match condition:
        case Both(parts) | Either(parts):
            found = [clause for part in parts for clause in unmet(part, scene, say, wanted)]
        case Negation(part):
            found = unmet(part, scene, say, not wanted)
        case _ if down := out_of_sight(condition, scene):
            found = [say("no-up", down)]
        case ValueComparison(operator, left, right):
            relation = say(f"must{operator if wanted else OPPOSITE[operator]}", rounded(scene.value(right)))
            found = [say("but", _state(left, scene, say), relation)]
        case Call(function, arguments) if (id := f"{'no' if wanted else 'yes'}-{function}") in say:
            found = [say(id, *(rounded(scene.value(argument)) for argument in arguments))]
        case _:
            found = [_state(condition, scene, say)]
    return list(dict.fromkeys(found)) or [say("untrue", write_condition(condition))]


def _state(term: Term, scene: Scene, say: Phrases) -> str:
    value = scene.value(term)
    return say("has-no-value", write_term(term)) if value is None else say("is", write_term(term), rounded(value))


def is_about_a_number(need: Need) -> bool:
    """Whether its number explains its words. "No other log has them" compares two numbers, and names neither."""
    condition = need.condition
    return not need.text or (isinstance(condition, ValueComparison) and isinstance(condition.right, Constant))


def number_of(need: Need, scene: Scene) -> str:
    """The current value of the number that a need wants reached; empty if it is not about one."""
    if not isinstance(need.condition, ValueComparison) or not isinstance(need.condition.left, Call | Sum):
        return ""
    value = scene.value(need.condition.left)
    wanted = scene.value(need.condition.right)
    return rounded(value) if type(value) in (int, float) and not isinstance(wanted, str) else ""


def out_of_sight(condition: Condition, scene: Scene) -> str:
    """A node that leaves a question of the condition without an answer because it is down; empty if there is none."""
    nodes = scene.session.world.nodes
    return next((name for name in _unanswered(condition, scene) if name in nodes and not nodes[name].up), "")


def _unanswered(condition: Condition, scene: Scene) -> list[str]:
    """The words in the questions without an answer. Under `not` or `or`, a condition can hold without one."""
    match condition:
        case Both(parts):
            return [word for part in parts for word in _unanswered(part, scene)]
        case ValueComparison(_, left, right) | Sum(left, _, right):
            return _unanswered(left, scene) + _unanswered(right, scene)
        case Call(_, arguments) if scene.value(condition) is None:
            words = [argument.text for argument in arguments if isinstance(argument, Word)]
            return words + [word for argument in arguments for word in _unanswered(argument, scene)]
        case _:
            return []


def lacking(needs: tuple[Need, ...], scene: Scene, say: Phrases) -> list[str]:
    """What a goal still lacks: in the lesson's words where it has any."""
    missing = (need for need in needs if not scene.fulfils(need))
    return [
        sentence for need in missing for sentence in ([need.text] if need.text else unmet(need.condition, scene, say))
    ]


def unmet_demands(goal: Goal, scene: Scene, say: Phrases) -> list[str]:
    """Return a sentence for each condition of the goal that is not yet met. Its bare text would read like a success."""
    sentences = []
    for text, needs in demands(goal, say).items():
        missing = [need for need in needs if not scene.fulfils(need)]
        if not missing:
            continue
        condition = text.removesuffix(".")
        facts = lacking(tuple(need for need in missing if not need.text), scene, say)
        if facts:
            sentences.append(say("not-yet-met-because", condition, "; ".join(facts)))
        else:
            sentences.append(say("not-yet-met", condition))
    return sentences


def why_lost(goal: Goal, scene: Scene, say: Phrases) -> str:
    """Why the watched goal can no longer be reached; empty if nothing says so."""
    if broken := breach(goal, scene.commands):
        rule, value = broken
        return say(f"lost-{rule}", value)
    return scene.dead_end.text if scene.dead_end is not None else ""


def why_not_yet(goal: Goal, scene: Scene, say: Phrases) -> str:
    """One sentence on what the watched goal lacks: the author's for this case, or else about its first unmet need."""
    for obstacle in goal.obstacles:
        if scene.holds(obstacle.condition):
            return obstacle.text
    for text, needs in demands(goal, say).items():
        if not all(map(scene.fulfils, needs)):
            is_early = all(scene.holds(need.condition) for need in needs)
            return say("too-early" if is_early else "still-needs", text.removesuffix("."))
    return ""


def why_refused(goal: Goal, scene: Scene, say: Phrases) -> str:
    """Why the watched goal is not reached: it is lost, or else what it lacks."""
    if reason := why_lost(goal, scene, say):
        return f"{say('lost')} {reason}"
    return f"{say('not-yet')} {why_not_yet(goal, scene, say)}"

"""Practice as a dialogue of lines, without a screen: for screen readers, braille displays and pipes."""

from collections.abc import Callable, Iterable

from algorithms.machine import counted
from playground.io import BadInput
from playground.teaching.practice.quiz import DO_NOT_KNOW, Quiz
from playground.teaching.practice.text import explanation, paragraph, question_text, verdict, where_taught

HELP = f"Type your answer, {DO_NOT_KNOW} if you do not know, skip for another kind of question, or quit."


def converse(quiz: Quiz, lines: Iterable[str], say: Callable[[str], None]) -> None:
    """Ask until the learner's `lines` end."""
    told_trouble = quiz.trouble
    say("\n".join(filter(None, (told_trouble, HELP))))
    say(_question(quiz))
    for line in map(str.strip, lines):
        if line.lower() in ("quit", "exit", "q"):
            break
        if line.lower() in ("", "help"):
            say(HELP)
        elif line.lower() == "skip":
            quiz.skip()
            say(_question(quiz))
        else:
            _answer(quiz, line, say)
        if quiz.trouble not in ("", told_trouble):
            told_trouble = quiz.trouble
            say(told_trouble)
    say(f"\nYou have finished {quiz.finished} of {counted(len(quiz.kinds), 'kind')}.")


def _answer(quiz: Quiz, line: str, say: Callable[[str], None]) -> None:
    try:
        quiz.answer(line)
    except BadInput as mistake:
        say(str(mistake))
        return
    marked = f"{verdict(quiz.case, bool(quiz.was_right))} {quiz.outlook}"
    say("\n".join(map(paragraph, (marked, *explanation(quiz.case)))))
    quiz.go_on()
    say(_question(quiz))


def _question(quiz: Quiz) -> str:
    heading = f"{quiz.kind.title} ({quiz.standing.summary})"
    return f"\n{heading}\n{where_taught(quiz.kind)}\n\n{question_text(quiz.case)}\nType {quiz.case.answer.form}."

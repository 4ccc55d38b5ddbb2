"""Lessons: texts with a cluster and questions that the cluster answers.

A lesson is a Markdown file in this folder; docs/reference/lesson-files.md describes the format. `parser` makes a
`Lesson` of it, `LessonPlayer` plays that sans-IO on a `Scene`, and `sheet` says what the reader sees, which `slides`
divides into captions. The screen, `plain`, `check` and `grading` all drive the same player. `reaction` and
`timing` say how time passes after a reader's command, and `replay` has the rules by which records are graded.

Start with `lesson`, then read `player`. Nothing here knows the screen.
"""

# mypy: implicit-reexport
lazy from .attempt import GOAL_POINTS
lazy from .blocks import EDGE, Block, Written, front_matter, split_into_blocks
lazy from .catalogue import HOME, Phrases, drift, template, translated_labels
lazy from .check import Flaw, Proof, prove, prove_questions
lazy from .experiment import Experiment
lazy from .glossary import general_terms, terms_in, terms_of
lazy from .grading import LARGEST, Grade, grade, named_edition
lazy from .guessing import NO, YES, advice_on_options, choices_in
lazy from .lesson import ENGLISH, Cover, Demonstration, Focus, Lesson, LowerPane, Page, Predict, RunExcerpt, Setup
lazy from .library import Course, names, not_covered
lazy from .mentions import mentions_in
lazy from .onward import GO_DEEPER, HUNT, Offer, offers_after
lazy from .parser import SEEDS
lazy from .passage import Passage, Tone, split_at_code
lazy from .plain import converse
lazy from .player import LessonPlayer, Stage, is_step
lazy from .prediction import rounded
lazy from .progress import LessonSession, ProgressStore, as_csv, rows
lazy from .sheet import diagram_of, free_play, in_english, moment_of, question, sheet_of, steps_of
lazy from .showing import PRESSABLE, first_command
lazy from .slides import Slide, in_one_paragraph, last_scenes, slides_of, text_slides
lazy from .tasks import Place, predict
lazy from .text import list_text, opening, table_text, text_of
lazy from .vocabulary import forms_in
lazy from .walk import step_passage, walked_service
lazy from .web import web_page

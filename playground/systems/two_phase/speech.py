"""What a coordinator and its participants say."""

from algorithms.two_phase.messages import Book, Decision, Done, Inquiry, Prepare, Prepared, Refused
from playground.system_api import Saying, Sayings, shortened_name

SAYINGS: Sayings = {
    Prepare: Saying(lambda it: f"Prepare {shortened_name(it.booking.key)}.", asks=True),
    Prepared: Saying("Yes.", answers=True),
    Refused: Saying(lambda it: "No: it is held." if it.is_held else "No: it is taken.", answers=True),
    Decision: Saying(lambda it: "Commit." if it.commits else "Abort.", asks=True),
    Done: Saying("Done.", answers=True),
    Inquiry: Saying("Any news?", asks=True),
    Book: Saying(lambda it: f"Book {shortened_name(it.booking.key)}.", asks=True),
}

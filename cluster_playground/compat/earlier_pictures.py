"""The pictures of checked histories, by the names that they and their parameter had in release 0.1.0."""

from playground.checks.picture import results_html, results_svg
from playground.io.keywords import old_keywords

rulings_svg = old_keywords(rulings="results")(results_svg)
rulings_html = old_keywords(rulings="results")(results_html)

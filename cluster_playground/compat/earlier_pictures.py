"""The pictures of checked histories, by the names that they and their parameter had in release 0.1.0."""

from cluster_playground.keywords import old_keywords
from playground.checks.picture import results_html, results_svg

rulings_svg = old_keywords(rulings="results")(results_svg)
rulings_html = old_keywords(rulings="results")(results_html)

"""Puts figures and their causes into words, alike in reports and on the screen.

Start with `sentences`, which says what a service went through. `outages` has the sentence for one period, `impact`
those of a headline, and `labels` the name and the format of each number.
"""

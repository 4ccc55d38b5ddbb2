"""How servers that people write themselves are shown.

Start with `display`. `tile` draws what the nodes report and what their attributes reveal, and knows no algorithm.
`film` feeds the same picture from a step of a found run.
"""

"""Lessons, which a reader plays, and labs, in which a learner writes the server.

Start with `lessons`: texts with questions that a cluster answers. `labs` has the graded exercises, `practice` asks
about fresh cases, and `first_steps` says what a newcomer is offered first. Nothing here knows the screen.
"""

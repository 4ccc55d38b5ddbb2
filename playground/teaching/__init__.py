"""Lessons, which a reader plays, and labs, in which a learner writes the server."""

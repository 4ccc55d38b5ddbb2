"""Follows one request through a running cluster, and tells its way in steps.

All of it is in `follower`. A system tells the steps of its own requests (see `playground.session.plugin.following`); if
it does not, the steps are the messages that the request causes. Following only observes, and changes no run.
"""

"""Follows a request or an action through a running cluster, and tells what happens in steps.

`follower` follows a request, `action` a service's reaction to an action such as a kill, and `base` has what they share.
Each system words its own steps (see `playground.session.plugin.following`). Following changes no run.
"""

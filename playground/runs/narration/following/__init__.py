"""Follows a request or an action through a running cluster, and tells what happens in steps.

Start with `walk`, which waits for what is to be followed. `follower` follows a request, `action` a service's reaction
to an action such as a kill, and `base` has what they share. `ending` ends a reaction with its outcome.
Each system words its own steps (see `playground.session.plugin.following`). Following changes no run.
"""

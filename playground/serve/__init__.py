"""Real clients on a simulated cluster: ports in front of its servers, and the machines at which connections end.

Start with `ports`, which passes bytes between real sockets and the session. In the cluster they reach a `gateway`.
`server` ties both to a run, and `real_time` keeps that in step with the wall clock. `control` is the HTTP API.

Only the thread that serves touches the world; other threads go through `remote`.
"""

"""Load balancers and their workers as a system of the playground.

Start with `system`, which builds the machines of `algorithms.balancer` and names the other parts. `state` and `story`
say what a person sees, and `report` counts the load on each worker. Nothing here knows another system or the screen.
"""

"""Tools that explain a run after it has happened.

`travel` goes back in time and compares runs, `causes` answers why, `stored` compares a saved run with its replay, and
`reports` and `export` write pages.

Start with `travel`, whose keyframes the others use. Nothing here imports a system.
"""

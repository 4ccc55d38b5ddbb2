"""The dashboard: the nodes, a tile for each service, a pane with tabs, the last action, and one prompt.

Start with `picture`, which is all that a part is drawn from, then read `board`, which takes that picture and calls the
painters. `regions` divides the screen, and most other modules draw one part on a canvas.

None of them needs a running application, so the HTML export and the README's animation are drawn by the same code.

To add a part:

1. Write a function of a `Canvas` and a `Picture`, and add it to `PAINTERS` in `board`. Take health and leaders from the
   service's state. The function keeps nothing, so it can be tested without an application.
2. Give it a region in `tui/dashboard/regions.py`. What the user selects in it belongs in the `Viewpoint`.
3. Never use colour alone to convey a meaning. Draw symbols with `canvas.sign`, so that they appear in the legend.
4. `make pictures` updates the snapshots, and `make animation` the README's picture. Look at the results.
"""

"""The dashboard: a strip of the machines, a tile for each service, what happened, and a timeline.

Start with `picture`, which is all that a part is drawn from, then read `board`, which takes that picture and calls the
painters. `regions` divides the screen, and most other modules draw one part on a canvas.

None of them needs a running application, so the HTML export and the README's animation are drawn by the same code.
"""

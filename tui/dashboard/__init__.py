"""The dashboard: a strip of the machines, a tile for each service, what happened, and a timeline.

`board` takes a picture of a run, `layout` divides the screen, and each other module draws one part on a canvas. None of
them needs a running application, so the HTML export and the README's animation are drawn by the same code.
"""

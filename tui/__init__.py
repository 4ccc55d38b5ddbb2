"""The screen. It draws the latest frame and keeps no state of the cluster. Only this package imports Textual.

`live` runs a cluster, `capture` observes it and builds a `frame`, and `dashboard` draws that. `input` maps a key to an
action, which a controller in `control` carries out. What is special about one system is in `systems`.

Start with `app`, then read the main screen in `screens`.
"""

from cluster_playground import prepare_imports

prepare_imports()

"""The screen. It draws the latest frame and keeps no state of the cluster. Only this package imports Textual."""

from cluster_playground import prepare_imports

prepare_imports()

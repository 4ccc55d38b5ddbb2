"""What led to what in a run: the graph of causes, the answer to "why?", blame, and space-time diagrams."""

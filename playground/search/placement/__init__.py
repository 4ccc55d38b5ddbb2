"""`playground placement`: ways to place keys on nodes, compared."""

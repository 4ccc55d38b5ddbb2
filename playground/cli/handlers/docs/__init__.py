"""The body of `playground docs`: the parts of the reference that are generated from the code."""

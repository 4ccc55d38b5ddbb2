"""Shrinking: from a long run that breaks a check to a small scenario that does, whatever its seed."""

"""Shrinking: from a storm that breaks a check to a small scenario that does, whatever its seed."""

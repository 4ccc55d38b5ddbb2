"""Stored runs know what they were: `saving` writes that down, and `comparing` holds a replay against it."""

"""Menus, lists and other small windows that know nothing of the cluster."""

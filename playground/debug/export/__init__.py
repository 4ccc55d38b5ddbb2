"""Runs in a browser: a page that plays a run by itself, and a server for the live screen."""

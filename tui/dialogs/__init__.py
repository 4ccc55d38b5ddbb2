"""Menus, lists and other small windows over the main screen.

Start with `modal`, their base, then read `menu`. A dialog gets what it shows and hands back what the user chose. It
never changes the cluster itself; the controller that opened it does.
"""

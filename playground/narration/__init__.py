"""A live run in words, for the screen and the lessons.

    live        how each service is doing, and what has happened
    captions    commands, conditions and steps as English sentences
    follow      the steps of a walkthrough, for a request or a fault
    console     carries out a typed line, and says what happened
    opening     the moment at which a scenario is first shown

Start with `live`. Nothing here draws, and only `console` changes the cluster.
"""

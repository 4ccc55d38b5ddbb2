"""Users' code, served protocols and labs. Skip them until you want one of these commands.

    own_code    `playground test`: plans the faults for a user's code, searches for a failure, and reports it
    hosts       runs a user's class or program as one more machine of the simulation
    protocols   the wire protocols of Kafka, ZooKeeper and Redis, for real clients
    labs        `playground lab`: programming exercises and their marks
    serving     `playground serve`: real ports and the control API

The core does not import these. It finds a host or a protocol by its name, when a scenario asks for it.
"""

"""The races of Multi-Paxos.

`races` waits for the hard moments of the protocol, and strikes then. It acts through commands, so that they are
recorded, and checks nothing. The single faults of a log are in `playground.systems.replicated.faults`.
"""

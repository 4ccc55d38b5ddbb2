"""The races of single-decree Paxos.

`races` waits for the hard moments of a ballot, and strikes then. It acts through commands, so that they are recorded,
and checks nothing.
"""

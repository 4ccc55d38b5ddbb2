"""The parts from which systems draw their tiles: a graph of the servers, and a row for each."""

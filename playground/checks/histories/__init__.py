"""The workloads of clients, their recorded histories, and digests."""

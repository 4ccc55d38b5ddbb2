"""The bodies of the commands: they call the lower layers and print the results."""

"""Random faults: a seed gives a fault schedule, in the language of scenarios."""

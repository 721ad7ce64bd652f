"""The other conditions of a live migration: the speed of its network, and the memory writes of its guest."""

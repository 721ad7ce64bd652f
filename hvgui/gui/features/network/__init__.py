"""Networks: the network map, links, partitions, heartbeat loss and virtual switches."""

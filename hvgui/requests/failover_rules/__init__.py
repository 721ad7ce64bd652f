"""The failover's own decisions: placement and preemption, and what they lead to after nodes have failed."""

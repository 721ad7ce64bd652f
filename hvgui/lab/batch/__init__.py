"""Work without a window: rehearsals, runbooks, load balancing, verification and comparisons with measurements."""

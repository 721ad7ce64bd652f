"""Requests on load balancing and power optimization, and the rating of nodes as hosts."""

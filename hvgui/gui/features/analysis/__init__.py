"""The commands that save reports and runbooks, and the comparison of one failure across releases."""

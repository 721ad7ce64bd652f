"""What a confirmation shows: the rows of `requests/difference`, and what happens between rehearsed steps."""

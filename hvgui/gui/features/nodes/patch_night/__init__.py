"""A patch night as it happens on a followed cluster. `begin` is the question that starts it, and `dialog` shows it."""

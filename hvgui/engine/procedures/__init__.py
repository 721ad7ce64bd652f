"""Carries out requests: `requests/<subject>/<name>.py` has its handlers in `<subject>/<name>.py` here."""

"""The one trial of a failure. What if, confirmations, Health, maintenance plans and replays are views of it."""
